---
- name: Require all nodes in the play
  ansible.builtin.assert:
    that: ansible_play_batch | sort(case_sensitive=true) == mfsha_hosts | sort(case_sensitive=true)
    fail_msg: >-
      The role must run on exactly the nodes of the cluster ({{ mfsha_hosts | join(', ') }}), but it runs on
      {{ ansible_play_batch | join(', ') }}. A missing host could already belong to a cluster. Do not use --limit or
      serial, make every node reachable, and list each host in either mfsha_candidates or mfsha_witnesses.
    quiet: true

- name: Check the variables
  vars:
    mfsha_rules:
      - valid: "{{ mfsha_candidates | length >= 2 }}"
        rule: mfsha_candidates must list at least two hosts
      - valid: "{{ mfsha_package is search('[.](deb|rpm)$') }}"
        rule: mfsha_package must be a .deb or .rpm file
      - valid: "{{ mfsha_virtual_ip is match('[0-9.]+/[0-9]+') }}"
        rule: mfsha_virtual_ip must be an address with a prefix length, such as 10.77.0.100/24
      - valid: "{{ mfsha_wanted | reject('match', '[A-Z0-9_]+$') | list == [] and mfsha_wanted.values() | select('search', '[\\r\\n]') | list == [] }}"
        rule: mfsha_settings must have upper-case keys, and values of one line
      - valid: "{{ mfsha_settings | select('in', ['NODE_NAME', 'CANDIDATES', 'WITNESSES', 'VIRTUAL_IP']) | list == [] }}"
        rule: mfsha_settings must not contain NODE_NAME, CANDIDATES, WITNESSES or VIRTUAL_IP, which have their own variables
      - valid: "{{ 'REMOTE_STANDBYS' not in mfsha_settings }}"
        rule: mfsha_settings must not contain REMOTE_STANDBYS; add a remote standby with `mfsha member add`
      - valid: "{{ mfsha_wanted.ELECTION | default('') != 'external' }}"
        rule: mfsha_settings must not contain ELECTION = external, which the role does not support
  ansible.builtin.assert:
    that: mfsha_rules | rejectattr('valid') | list == []
    fail_msg: "{{ mfsha_rules | rejectattr('valid') | map(attribute='rule') | join('; ') }}"
    quiet: true

- name: Read the state of the host
  ansible.builtin.command:
    argv:
      - sh
      - -s
      - "{{ mfsha_config_file }}"
      - "{{ mfsha_names_file }}"
      - "{{ mfsha_wanted.DATA_PATH | default(mfsha_fixed_settings.DATA_PATH, true) }}"
      - "{{ mfsha_wanted.KEY_FILE | default(mfsha_fixed_settings.KEY_FILE, true) }}"
    stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/files/inspect') }}"
  register: mfsha_inspection
  check_mode: false
  changed_when: false

- name: Query the agent
  ansible.builtin.command: mfsha status --json
  register: mfsha_status_result
  check_mode: false
  changed_when: false
  failed_when: false  # mfsha may not be installed or running.

- name: Describe the node
  vars:
    mfsha_found: "{{ mfsha_inspection.stdout | from_yaml }}"
    mfsha_derived:
      host: "{{ inventory_hostname }}"
      name: "{{ mfsha_node_name }}"
      # The node as the inventory defines it, in the same form as the members below.
      entry: "{{ 'candidate' if inventory_hostname in mfsha_candidates else 'witness' }}={{ mfsha_node_name }}@{{ mfsha_address }}"
      members: >-
        {{ mfsha_found.settings.CANDIDATES | default('') | regex_findall('[^, \t]+') | map('regex_replace', '^', 'candidate=') | list
           + mfsha_found.settings.WITNESSES | default('') | regex_findall('[^, \t]+') | map('regex_replace', '^', 'witness=') | list }}
      wanted: "{{ mfsha_wanted }}"
      running: "{{ 'node' in mfsha_status }}"
      ready: "{{ 'leader' in mfsha_status and mfsha_node_name in mfsha_ready_nodes }}"
      leader: "{{ mfsha_status.leader | default('') == mfsha_node_name }}"
  ansible.builtin.set_fact:
    mfsha_node: "{{ mfsha_found | combine(mfsha_derived) }}"

- name: Collect the nodes
  ansible.builtin.set_fact:
    mfsha_nodes: "{{ mfsha_hosts | map('extract', hostvars, 'mfsha_node') | list }}"

- name: Describe the cluster
  vars:
    mfsha_voters: "{{ mfsha_nodes | selectattr('promised_epoch') | sort(attribute='promised_epoch', reverse=true) | list }}"
    mfsha_configured: "{{ mfsha_nodes | selectattr('configured') | list }}"
    mfsha_latest: "{{ (mfsha_voters | selectattr('leader') | list + mfsha_voters + mfsha_configured + mfsha_nodes) | first }}"
  ansible.builtin.set_fact:
    # Whether an election has started. The first election requires all nodes, so each of them has had a voter state.
    mfsha_established: "{{ mfsha_voters != [] }}"
    # The node that has the latest membership and issues the join tokens. In a new cluster, it is the first candidate.
    mfsha_source: "{{ mfsha_latest }}"
    mfsha_members: "{{ mfsha_latest.members or mfsha_nodes | map(attribute='entry') | list }}"
    # The role records a name only after that node has followed a leader.
    mfsha_recorded_names: "{{ (mfsha_nodes | map(attribute='used_names') | join(' ')).split() }}"
    mfsha_member_names: "{{ mfsha_voters | map(attribute='members') | flatten | map('regex_replace', '^[a-z]+=|@.*', '') | list }}"
