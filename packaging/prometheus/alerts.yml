# Prometheus alerting rules for mfsha. Add this file to `rule_files`. The rules assume one scrape job per cluster:
#
#   scrape_configs:
#   - job_name: mfsha
#     scrape_interval: 5s
#     static_configs:
#     - targets: [10.77.0.11:9431, 10.77.0.12:9431, 10.77.0.21:9431]
#
# With these intervals, an outage raises a critical alert within 35 s of its detection: 10 s for the scrape, 5 s until
# the next evaluation, and 20 s in which the alert is pending. A switchover is too short for that.
#
# The agents label each problem with its severity and impact; see docs/reference/problems.md.
#
# The annotation `command` fixes the problem or shows details. Run it as root on the node that the alert names, or on
# any node if it names none.
groups:
- name: mfsha
  interval: 5s
  rules:

  # The nodes whose agents are running, but whose metrics are missing.
  - record: mfsha:unscraped_nodes
    expr: >-
      max by (job, peer) (mfsha_peer_reachable) == 1
      unless on (job, peer) label_replace(mfsha_info, "peer", "$1", "node", "(.*)")

  # The clusters whose leader is such a node. A lag is reported only while a leader is reachable.
  - record: mfsha:unscraped_leader
    expr: >-
      max by (job) (mfsha:unscraped_nodes)
      and on (job) (mfsha_replication_lag_entries or mfsha_peer_replication_lag_entries)
      unless on (job) mfsha_lease_remaining_seconds > 0

  # ---------------------------------------------------------------- critical: clients are blocked or at risk

  - alert: MfshaNoLeader
    # Before the first election, an mfsmaster that waits for its adoption may be serving.
    expr: >-
      max by (job) (mfsha_leader) == 0 unless max by (job) (max_over_time(mfsha_epoch[1d])) == 0
      unless mfsha:unscraped_leader
    for: 20s
    labels:
      severity: critical
    annotations:
      summary: "No MooseFS master is serving; clients are blocked"
      command: "mfsha status"

  - alert: MfshaOutage
    # One alert for all causes, so that it stays pending if the cause changes or the leader is then lost.
    expr: >-
      max by (job) (mfsha_problems{severity="critical", impact="outage"}) > 0
      or (max by (job) (max_over_time(mfsha_problems{severity="critical", impact="outage"}[30s])) > 0
      and max by (job) (mfsha_leader) == 0 unless mfsha:unscraped_leader)
    for: 20s
    labels:
      severity: critical
    annotations:
      summary: "Clients are not served"
      command: "mfsha status"

  - alert: MfshaMultipleLeaders
    expr: sum by (job) (mfsha_leader) > 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "{{ $value }} nodes report that they are the leader; with ELECTION = external, their metadata may diverge"
      command: "mfsha status"

  - alert: MfshaAllAgentsUnreachable
    # The first part finds a cluster even if the agents of another one are reachable.
    expr: (max by (job) (up) == 0 and on (job) last_over_time(mfsha_info[1d])) or on () absent(mfsha_info)
    for: 20s
    labels:
      severity: critical
    annotations:
      summary: "Prometheus cannot reach any mfsha agent"
      command: "systemctl status mfsha"

  - alert: MfshaNoFailover
    # Long enough for a reboot. Increase it if a node takes longer to restart and to load the metadata.
    expr: max by (job, id) (mfsha_problems{severity="critical", impact="no-failover"}) > 0
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "The service may not survive the next failure ({{ $labels.id }})"
      command: "mfsha status"

  - alert: MfshaAgentStuck
    expr: mfsha_core_idle_seconds > 5
    for: 30s
    labels:
      severity: critical
    annotations:
      summary: "The core thread of the agent on {{ $labels.instance }} is stalled; its disk may be unresponsive"
      command: "systemctl restart mfsha"

  - alert: MfshaDataAtRisk
    expr: max by (job, instance, id) (mfsha_problems{severity="critical", impact="data-at-risk"}) > 0
    for: 20s
    labels:
      severity: critical
    annotations:
      summary: "{{ $labels.instance }} reports that data is at risk ({{ $labels.id }})"
      command: "mfsha status"

  # ---------------------------------------------------------------- warning: investigate within a day

  - alert: MfshaNodeUnreachable
    expr: max by (job, peer) (mfsha_peer_reachable) == 0
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "No other node can reach {{ $labels.peer }}"
      command: "systemctl status mfsha"

  - alert: MfshaNodeNotScraped
    expr: mfsha:unscraped_nodes
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "The agent on {{ $labels.peer }} is running, but Prometheus does not get its metrics; check the targets, HTTP_PORT and the firewall"
      command: "mfsha doctor"

  - alert: MfshaUnplannedTakeover
    expr: max by (job) (increase(mfsha_takeovers_total{reason=~"lease-lost|master-lost|cold-start"}[15m])) > 0
    for: 0s
    labels:
      severity: warning
    annotations:
      summary: "A standby took over because the leader or its mfsmaster failed"
      command: "mfsha history"

  - alert: MfshaChangesLost
    # Limited to seven days, after which MooseFS deletes the data of the lost changes.
    expr: max by (job) (mfsha_last_takeover_lost_changes and time() - mfsha_last_takeover_timestamp_seconds < 604800) > 0
    for: 0s
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} acknowledged changes were lost in the latest takeover"
      command: "mfsha history --lost EPOCH"

  - alert: MfshaReplicationLag
    expr: max by (job, peer) (mfsha_peer_replication_lag_entries) > 10000
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.peer }} is {{ $value }} changelog entries behind the leader"
      command: "mfsha status"

  - alert: MfshaNoSynchronousStandby
    expr: min by (job) (mfsha_synchronous_standbys) == 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "There is no synchronous standby; no node takes over if the leader's host fails"
      command: "mfsha status"

  - alert: MfshaOftenUnprotected
    expr: sum by (job) (increase(mfsha_synchronous_fallbacks_total[15m])) > 3.5 or sum by (job) (increase(mfsha_unprotected_seconds_total[1h])) > 600
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "Acknowledged changes often have no second copy; the leader's log names the cause of each fallback"
      command: "mfsha status"

  - alert: MfshaNodeDegraded
    expr: mfsha_degraded{severity!="critical"} == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} is degraded ({{ $labels.cause }}); a takeover would be slow or would harm clients"
      command: "mfsha status"

  - alert: MfshaUndecryptableMessages
    expr: increase(mfsha_messages_rejected_total{reason="undecryptable"}[5m]) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} is receiving messages that it cannot decrypt; a node has a different cluster key, or the sender is unknown"
      command: "mfsha status"

  - alert: MfshaArchiveStalled
    expr: time() - mfsha_archive_last_success_timestamp_seconds > 3600 and on (job, instance)
      (mfsha_hot_standby == 1 or mfsha_leader == 1 or mfsha_info{kind="remote"})
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "Archiving on {{ $labels.instance }} has not succeeded for an hour; check whether its disk is full"
      command: "mfsha status"

  - alert: MfshaPausedTooLong
    expr: max by (job) (mfsha_pause_remaining_seconds) > 0
    for: 4h
    labels:
      severity: warning
    annotations:
      summary: "Failover has been paused for more than 4 hours; no node will take over if the leader fails"
      command: "mfsha resume"

  - alert: MfshaProblem
    expr: max by (job, instance, id) (mfsha_problems{severity!="critical"}) > 0
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} reports the problem {{ $labels.id }}; mfsha status shows the remedy"
      command: "mfsha status"
