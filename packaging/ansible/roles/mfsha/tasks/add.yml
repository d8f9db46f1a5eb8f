---
# Adds a host to a running cluster.
- name: Set up the node
  ansible.builtin.import_tasks: start.yml

# Until the leader has received a heartbeat from the new agent, the command fails and changes nothing.
- name: Run mfsha member add
  ansible.builtin.command:
    argv: "{{ ['mfsha', 'member', 'add'] + mfsha_member_arguments }}"
  delegate_to: "{{ mfsha_source.host }}"
  register: mfsha_member_add
  until: mfsha_member_add.stderr is not search(mfsha_no_heartbeat)
  retries: "{{ mfsha_timeout_seconds | int // 2 + 1 }}"
  delay: 2
  changed_when: true
  when: not ansible_check_mode
