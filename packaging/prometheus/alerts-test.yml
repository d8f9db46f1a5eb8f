# Unit tests for alerts.yml. Run them with: promtool test rules alerts-test.yml
rule_files:
- alerts.yml
evaluation_interval: 5s
tests:

- name: no alert fires in a healthy cluster
  interval: 15s
  input_series:
  - series: 'mfsha_info{job="mfsha", instance="m1"}'
    values: '1x60'
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '1x60'
  - series: 'mfsha_leader{job="mfsha", instance="m2"}'
    values: '0x60'
  - series: 'mfsha_takeovers_total{job="mfsha", instance="m1", reason="lease-lost"}'
    values: '3x60'
  alert_rule_test:
  - { eval_time: 14m, alertname: MfshaNoLeader }
  - { eval_time: 14m, alertname: MfshaMultipleLeaders }
  - { eval_time: 14m, alertname: MfshaAllAgentsUnreachable }
  - { eval_time: 14m, alertname: MfshaNoFailover }
  - { eval_time: 14m, alertname: MfshaUnplannedTakeover }

- name: m1 fails, and m2 takes over within seconds and has no standby
  interval: 15s
  input_series:
  - series: 'mfsha_info{job="mfsha", instance="m2"}'
    values: '1x60'
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '1x8 _x52'
  - series: 'mfsha_leader{job="mfsha", instance="m2"}'
    values: '0x8 1x51'
  - series: 'mfsha_problems{job="mfsha", instance="m2", id="no-hot-standby", severity="critical", impact="no-failover"}'
    values: '0x8 1x51'
  - series: 'mfsha_takeovers_total{job="mfsha", instance="m2", reason="lease-lost"}'
    values: '0x8 1x51'
  - series: 'mfsha_peer_reachable{job="mfsha", instance="m2", peer="m1"}'
    values: '1x8 0x51'
  alert_rule_test:
  - { eval_time: 8m, alertname: MfshaNoLeader }
  - { eval_time: 12m, alertname: MfshaNoFailover }
  - eval_time: 8m
    alertname: MfshaUnplannedTakeover
    exp_alerts:
    - exp_labels: { severity: warning, job: mfsha }
      exp_annotations:
        summary: "A standby took over because the leader or its mfsmaster failed"
        command: "mfsha history"
  - eval_time: 8m
    alertname: MfshaNodeUnreachable
    exp_alerts:
    - exp_labels: { severity: warning, job: mfsha, peer: m1 }
      exp_annotations:
        summary: "No other node can reach m1"
        command: "systemctl status mfsha"
  - eval_time: 14m
    alertname: MfshaNoFailover
    exp_alerts:
    - exp_labels: { severity: critical, job: mfsha, id: no-hot-standby }
      exp_annotations:
        summary: "The service may not survive the next failure (no-hot-standby)"
        command: "mfsha status"

- name: two of three nodes fail
  interval: 15s
  input_series:
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '1x4 0x20'
  alert_rule_test:
  - { eval_time: 1m, alertname: MfshaNoLeader }
  - eval_time: 2m
    alertname: MfshaNoLeader
    exp_alerts:
    - exp_labels: { severity: critical, job: mfsha }
      exp_annotations:
        summary: "No MooseFS master is serving; clients are blocked"
        command: "mfsha status"

- name: mfsmaster is busy, then hangs, and is then killed, each too briefly for an alert
  interval: 5s
  input_series:
  - series: 'mfsha_problems{job="mfsha", instance="m1", id="master-busy", severity="critical", impact="outage"}'
    values: '0 1 0x8'
  - series: 'mfsha_problems{job="mfsha", instance="m1", id="master-hung", severity="critical", impact="outage"}'
    values: '0 0 1 1 0x6'
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '1 1 1 1 0 0 0 1x3'
  alert_rule_test:
  - eval_time: 25s
    alertname: MfshaOutage
    exp_alerts:
    - exp_labels: { severity: critical, job: mfsha }
      exp_annotations:
        summary: "Clients are not served"
        command: "mfsha status"
  - { eval_time: 35s, alertname: MfshaOutage }

- name: a cluster waits for the adoption of a running mfsmaster
  interval: 10s
  input_series:
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '0x30'
  - series: 'mfsha_epoch{job="mfsha", instance="m1"}'
    values: '0x30'
  alert_rule_test:
  - { eval_time: 4m, alertname: MfshaNoLeader }

- name: Prometheus cannot scrape m2, which takes over after five minutes and fails after ten
  interval: 15s
  input_series:
  - series: 'mfsha_info{job="mfsha", instance="m1", node="m1"}'
    values: '1x60'
  - series: 'mfsha_info{job="mfsha", instance="w1", node="w1"}'
    values: '1x60'
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '1x19 0x40'
  - series: 'mfsha_lease_remaining_seconds{job="mfsha", instance="m1"}'
    values: '0.4x19 0x40'
  - series: 'mfsha_replication_lag_entries{job="mfsha", instance="m1"}'
    values: '0x39 stale'
  - series: 'mfsha_peer_reachable{job="mfsha", instance="m1", peer="m2"}'
    values: '1x60'
  - series: 'mfsha_peer_reachable{job="mfsha", instance="m1", peer="w1"}'
    values: '1x60'
  alert_rule_test:
  - eval_time: 4m
    alertname: MfshaNodeNotScraped
    exp_alerts:
    - exp_labels: { severity: warning, job: mfsha, peer: m2 }
      exp_annotations:
        summary: "The agent on m2 is running, but Prometheus does not get its metrics; check the targets, HTTP_PORT and the firewall"
        command: "mfsha doctor"
  - { eval_time: 9m, alertname: MfshaNoLeader }
  - eval_time: 11m
    alertname: MfshaNoLeader
    exp_alerts:
    - exp_labels: { severity: critical, job: mfsha }
      exp_annotations:
        summary: "No MooseFS master is serving; clients are blocked"
        command: "mfsha status"

- name: Prometheus cannot scrape m2, and the leader m1 does not serve
  interval: 15s
  input_series:
  - series: 'mfsha_leader{job="mfsha", instance="m1"}'
    values: '0x10'
  - series: 'mfsha_lease_remaining_seconds{job="mfsha", instance="m1"}'
    values: '0.4x10'
  - series: 'mfsha_replication_lag_entries{job="mfsha", instance="m1"}'
    values: '0x10'
  - series: 'mfsha_peer_reachable{job="mfsha", instance="m1", peer="m2"}'
    values: '1x10'
  alert_rule_test:
  - eval_time: 1m
    alertname: MfshaNoLeader
    exp_alerts:
    - exp_labels: { severity: critical, job: mfsha }
      exp_annotations:
        summary: "No MooseFS master is serving; clients are blocked"
        command: "mfsha status"

- name: all agents of one of two clusters become unreachable after a minute
  interval: 10s
  input_series:
  - series: 'up{job="mfsha", instance="m1"}'
    values: '1x5 0x20'
  - series: 'mfsha_info{job="mfsha", instance="m1"}'
    values: '1x5 stale'
  - series: 'mfsha_info{job="second", instance="n1"}'
    values: '1x25'
  - series: 'up{job="unrelated", instance="x"}'
    values: '0x25'
  alert_rule_test:
  - eval_time: 1m30s
    alertname: MfshaAllAgentsUnreachable
    exp_alerts:
    - exp_labels: { severity: critical, job: mfsha }
      exp_annotations:
        summary: "Prometheus cannot reach any mfsha agent"
        command: "systemctl status mfsha"

- name: the standby has a clock offset
  interval: 15s
  input_series:
  - series: 'mfsha_degraded{job="mfsha", instance="m2", cause="clock-offset"}'
    values: '0x8 1x51'
  - series: 'mfsha_degraded{job="mfsha", instance="m2", cause="slow-disk"}'
    values: '0x8 1x4 0x47'
  alert_rule_test:
  - { eval_time: 5m, alertname: MfshaNodeDegraded }
  - eval_time: 8m
    alertname: MfshaNodeDegraded
    exp_alerts:
    - exp_labels: { severity: warning, job: mfsha, instance: m2, cause: clock-offset }
      exp_annotations:
        summary: "m2 is degraded (clock-offset); a takeover would be slow or would harm clients"
        command: "mfsha status"

- name: a hook keeps failing
  interval: 1m
  input_series:
  - series: 'mfsha_problems{job="mfsha", instance="m1", id="hook-failed"}'
    values: '1x40'
  - series: 'mfsha_problems{job="mfsha", instance="m1", id="disk-failed"}'
    values: '0x40'
  alert_rule_test:
  - { eval_time: 20m, alertname: MfshaProblem }
  - eval_time: 35m
    alertname: MfshaProblem
    exp_alerts:
    - exp_labels: { severity: warning, job: mfsha, instance: m1, id: hook-failed }
      exp_annotations:
        summary: "m1 reports the problem hook-failed; mfsha status shows the remedy"
        command: "mfsha status"

- name: a standby keeps falling behind, but never for five minutes
  interval: 1m
  input_series:
  - series: 'mfsha_synchronous_fallbacks_total{job="mfsha", instance="m1"}'
    values: '0x20 1x20 1+1x20'
  - series: 'mfsha_unprotected_seconds_total{job="mfsha", instance="m1"}'
    values: '0x20 2x20 2+2x20'
  alert_rule_test:
  - { eval_time: 30m, alertname: MfshaOftenUnprotected }
  - eval_time: 55m
    alertname: MfshaOftenUnprotected
    exp_alerts:
    - exp_labels: { severity: warning, job: mfsha }
      exp_annotations:
        summary: "Acknowledged changes often have no second copy; the leader's log names the cause of each fallback"
        command: "mfsha status"
