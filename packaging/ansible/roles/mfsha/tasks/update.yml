---
# Upgrades and configures a member of a running cluster.
- name: Wait for the other nodes
  ansible.builtin.include_tasks: wait.yml
  vars:
    mfsha_goal: the cluster has a leader and all nodes other than {{ mfsha_node_name }} are ready
    mfsha_condition: >-
      {{ 'leader' in mfsha_status and mfsha_unready_nodes in [[], [mfsha_node_name]]
         and 'election-settings-mismatch' not in mfsha_problem_ids }}
  when: not ansible_check_mode

# An upgrade restarts the agent, which would apply such a change.
- name: Look for manual changes
  ansible.builtin.command: mfsha reload --json
  register: mfsha_reload
  changed_when: mfsha_reload.rc == 0 and mfsha_reload_facts.changed | default(false)
  failed_when: false
  when: not ansible_check_mode

- name: Refuse a manual change that a rolling restart cannot apply
  ansible.builtin.command: mfsha reload  # Fails with the agent's explanation.
  changed_when: false
  when: not ansible_check_mode and not mfsha_restart_is_safe | bool

- name: Upgrade mfsha
  ansible.builtin.import_tasks: package.yml

- name: Wait for the agent
  ansible.builtin.include_tasks: wait.yml
  vars:
    mfsha_goal: "{{ mfsha_node_name }} is in contact with the leader"
    mfsha_condition: "{{ 'leader' in mfsha_status }}"
  when: not ansible_check_mode and (mfsha_deb is changed or mfsha_rpm is changed)

- name: Configure mfsha
  ansible.builtin.import_tasks: settings.yml

# The agent compares the file with its settings, so this also finds the changes of an interrupted run.
- name: Reload the settings
  ansible.builtin.command: mfsha reload --json
  register: mfsha_reload
  changed_when: mfsha_reload.rc == 0 and mfsha_reload_facts.changed | default(false)
  failed_when: false
  when: not ansible_check_mode

- name: Refuse settings that a restart would not apply either
  ansible.builtin.command: mfsha reload  # Fails with the agent's explanation.
  changed_when: false
  when: mfsha_reload.rc | default(0) != 0 and not (mfsha_restart_keys != [] and mfsha_restart_is_safe | bool)

- name: Restart the agent if a setting requires it or if it runs an old version
  when: mfsha_restart_keys != [] or 'agent-outdated' in mfsha_problem_ids
  block:
    - name: Obtain a restart permit, and switch over if this node is the leader
      ansible.builtin.command:
        argv: "{{ ['mfsha', 'step-down', '--agent-only'] + (['--allow-outage'] if mfsha_allow_outage | bool else []) }}"
      changed_when: true

    - name: Restart the agent
      ansible.builtin.systemd:
        name: mfsha
        state: restarted
        daemon_reload: true
      timeout: "{{ mfsha_timeout_seconds | int + 60 }}"  # systemd allows the agent one minute to stop.

- name: Start the agent at boot
  ansible.builtin.systemd:
    name: mfsha
    enabled: true
