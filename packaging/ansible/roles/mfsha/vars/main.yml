---
mfsha_config_file: /etc/mfs/mfsha.cfg
# Lists the names of all current and former nodes, which mfsha itself does not record.
mfsha_names_file: /etc/mfs/mfsha.used-names
mfsha_package_copy: /var/cache/mfsha{{ mfsha_package | splitext | last }}
mfsha_lost_disk_guide: '"Replace a host" in /usr/share/doc/mfsha/docs/guide/nodes.md'
mfsha_used_names: "{{ mfsha_recorded_names + mfsha_member_names }}"
# Once the running cluster has removed a node, its replacement may have the same name.
mfsha_is_old_voter: "{{ mfsha_node_name in mfsha_used_names and mfsha_node.entry in mfsha_members }}"
mfsha_hosts: "{{ mfsha_candidates + mfsha_witnesses }}"
mfsha_awaits_adoption: "{{ true in mfsha_hosts | map('extract', hostvars) | map(attribute='mfsha_postponed', default=false) | list }}"

# The keys that a rolling restart cannot change safely, with their defaults.
mfsha_fixed_settings:
  AGENT_PORT: "9430"
  CONTROL_SOCKET: ""
  DATA_PATH: /var/lib/mfsha
  KEY_FILE: /etc/mfs/mfsha.key
  LEASE_MILLIS: "500"
  VIRTUAL_IP: ""

# The result of the latest `mfsha reload --json`. A change of a fixed key or of mfsmaster's ports is unsafe, and so is
# any change about which the agent has not reported these facts.
mfsha_reload_facts: "{{ mfsha_reload.stdout | default('{}', true) | from_json }}"
mfsha_restart_keys: "{{ mfsha_reload_facts.restartRequired | default([]) }}"
mfsha_restart_is_safe: >-
  {{ not mfsha_reload_facts.portsChanged | default(true)
     and mfsha_restart_keys | select('in', mfsha_fixed_settings) | list == [] }}

# The requested settings as strings. An empty string unsets a key. YAML parses on and off as booleans.
mfsha_wanted: >-
  {%- set wanted = {'VIRTUAL_IP': mfsha_virtual_ip} if inventory_hostname in mfsha_candidates else {} -%}
  {%- for key, value in mfsha_settings.items() -%}
  {%- set _ = wanted.update({key: '' if value is none else value | ternary('on', 'off') if value is boolean
                                  else value | string | trim}) -%}
  {%- endfor -%}
  {{ wanted }}
mfsha_member_arguments: "{{ [mfsha_node_name ~ '=' ~ mfsha_address] + (['--witness'] if inventory_hostname in mfsha_witnesses else []) }}"
mfsha_set_options: "{{ mfsha_wanted.items() | selectattr(1) | map('join', '=') | map('regex_replace', '^', '--set=') | list }}"

# The result of the latest `mfsha status` on this host. Exit status 5 means that the cluster has no leader.
mfsha_status: "{{ mfsha_status_result.stdout | from_json if mfsha_status_result.rc in [0, 5] else {'nodes': [], 'problems': []} }}"
mfsha_problem_ids: "{{ mfsha_status.problems | map(attribute='id') | list }}"
# A remote standby is never a hot standby, and no restart depends on it.
mfsha_unready_nodes: >-
  {{ mfsha_status.nodes | rejectattr('kind', 'eq', 'remote') | map(attribute='name') | reject('in', mfsha_ready_nodes) | list }}
mfsha_ready_nodes: >-
  {%- set reachable = mfsha_status.nodes | selectattr('reachable') | list -%}
  {{ (reachable | selectattr('hot') | list + reachable | selectattr('role', 'in', ['leader', 'witness', 'maintenance']) | list)
     | map(attribute='name') | list }}
