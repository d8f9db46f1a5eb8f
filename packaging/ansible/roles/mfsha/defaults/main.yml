---
# meta/argument_specs.yml describes these variables, and those that have no default.
mfsha_candidates: "{{ groups['mfsha_candidates'] | default([]) }}"
mfsha_witnesses: "{{ groups['mfsha_witnesses'] | default([]) }}"
mfsha_node_name: "{{ inventory_hostname_short }}"
mfsha_settings: {}
mfsha_adopt: true
mfsha_allow_downgrade: false
mfsha_allow_outage: false
mfsha_start_cluster: false
mfsha_timeout_seconds: 900
