# Alerts for mfsha, for Prometheus's `rule_files`. One job of `scrape_configs` is taken for one cluster:
#
#   scrape_configs:
#   - job_name: mfsha
#     static_configs:
#     - targets: [10.77.0.11:9431, 10.77.0.12:9431, 10.77.0.21:9431]
#
# `command` is what mends it, or tells more; run it as root on a node of the cluster, or on the one named.
groups:
- name: mfsha
  rules:

  # ---------------------------------------------------------------- clients wait, or soon may

  - alert: MfshaNobodyServes
    expr: max by (job) (mfsha_leader) == 0
    for: 15s
    labels:
      severity: critical
    annotations:
      summary: "No MooseFS master serves: clients wait"
      command: "mfsha status"

  - alert: MfshaTwoMasters
    expr: sum by (job) (mfsha_leader) > 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "{{ $value }} nodes say that they serve: with ELECTION = external two masters may run apart"
      command: "mfsha status"

  - alert: MfshaNoAgentAnswers
    expr: absent(mfsha_info)
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "Prometheus reaches no agent of mfsha"
      command: "systemctl status mfsha"

  - alert: MfshaNoHotStandby
    expr: max by (job) (mfsha_hot) == 0
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "No standby is hot: if the leader fails now, nobody takes over"
      command: "mfsha status"

  - alert: MfshaAgentStuck
    expr: mfsha_core_silence_seconds > 5
    for: 30s
    labels:
      severity: critical
    annotations:
      summary: "The agent on {{ $labels.instance }} decides nothing any more: its disk may be stuck"
      command: "systemctl restart mfsha"

  - alert: MfshaImageDiffers
    expr: mfsha_verify_result{result="different"} == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "The metadata on {{ $labels.instance }} differed from the leader's: disk or memory may be faulty"
      command: "mfsha history"

  # ---------------------------------------------------------------- look at it today

  - alert: MfshaNodeUnreachable
    expr: max by (job, peer) (mfsha_peer_reachable) == 0
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "No other node hears {{ $labels.peer }}"
      command: "systemctl status mfsha"

  - alert: MfshaTookOver
    expr: sum by (job, instance) (increase(mfsha_takeovers_total{reason=~"lease-lost|master-lost"}[15m])) > 0
    for: 0s
    labels:
      severity: warning
    annotations:
      summary: "A standby took over because the leader or its mfsmaster was lost"
      command: "mfsha history"

  - alert: MfshaChangesLost
    # MooseFS deletes their data after seven days.
    expr: max by (job) (mfsha_last_takeover_lost_changes and time() - mfsha_last_takeover_timestamp_seconds < 604800) > 0
    for: 0s
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} acknowledged changes were lost with the latest takeover"
      command: "mfsha history --lost EPOCH"

  - alert: MfshaStandbyBehind
    expr: max by (job, peer) (mfsha_peer_lag_changes) > 10000
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.peer }} is {{ $value }} changes behind the leader"
      command: "mfsha status"

  - alert: MfshaNotSynchronous
    expr: min by (job) (mfsha_synchronous_standbys) == 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "No standby has what clients are told of: the last changes are lost with the leader's host, or clients wait (SYNCHRONOUS = strict)"
      command: "mfsha status"

  - alert: MfshaNodeDegraded
    expr: mfsha_degraded == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} is degraded ({{ $labels.cause }}): a takeover would be slow or would harm clients"
      command: "mfsha status"

  - alert: MfshaWrongKey
    expr: increase(mfsha_messages_rejected_total{reason="undecryptable"}[5m]) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} gets messages that it cannot decrypt: a node has another key, or a stranger knocks"
      command: "mfsha status"

  - alert: MfshaArchiveStandsStill
    expr: time() - mfsha_archive_kept_timestamp_seconds > 3600 and (mfsha_hot == 1 or mfsha_leader == 1)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "Nothing was archived on {{ $labels.instance }} for an hour: is its disk full?"
      command: "mfsha status"

  - alert: MfshaPausedForLong
    expr: max by (job) (mfsha_pause_remaining_seconds) > 0
    for: 4h
    labels:
      severity: warning
    annotations:
      summary: "mfsha is paused for hours: nobody takes over, whatever happens"
      command: "mfsha resume"

  - alert: MfshaProblem
    expr: mfsha_problems > 0
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.instance }} lists {{ $value }} problems, each with what to do"
      command: "mfsha status"
