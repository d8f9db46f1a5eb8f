---
# Adds a host to a running cluster.
- name: Set up the node
  ansible.builtin.import_tasks: start.yml

# Until the leader has received a heartbeat from the new agent, the command fails and changes nothing.
- name: Run mfsha member add
  ansible.builtin.command:
    argv: "{{ ['mfsha', 'member', 'add', '--json'] + mfsha_member_arguments }}"
  delegate_to: "{{ mfsha_source.host }}"
  register: mfsha_member_add
  until: not (mfsha_member_add.stdout | default('{}', true) | from_json).awaitsHeartbeat | default(false)
  retries: "{{ mfsha_timeout_seconds | int // 2 + 1 }}"
  delay: 2
  changed_when: true
  when: not ansible_check_mode
