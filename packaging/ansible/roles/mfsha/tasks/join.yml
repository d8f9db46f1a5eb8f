---
# The join token contains the cluster key. It is passed on standard input, and every task that handles it has no_log.
- name: Create a join token
  ansible.builtin.command:
    argv: "{{ ['mfsha', 'invite', '--for'] + mfsha_member_arguments }}"
  delegate_to: "{{ mfsha_source.host }}"
  # All nodes use the same ssh connection for this task, and Dropbear 2022.83 sometimes closes a concurrent session.
  throttle: 1
  register: mfsha_invite
  changed_when: false
  failed_when: false  # Reported below, because no_log would hide the reason.
  no_log: true

- name: Write the configuration and the cluster key
  ansible.builtin.command:
    argv: "{{ ['mfsha', 'join', mfsha_node_name] + mfsha_set_options }}"
    stdin: "{{ mfsha_invite.stdout }}"
  register: mfsha_join
  changed_when: mfsha_join.rc | default(1) == 0
  failed_when: false
  no_log: true
  when: mfsha_invite.rc | default(1) == 0

- name: Remove the join token from the variables
  vars:
    mfsha_last: "{{ mfsha_invite if mfsha_join.skipped | default(false) else mfsha_join }}"
  ansible.builtin.set_fact:
    mfsha_join_error: "{{ '' if mfsha_last.rc | default(1) == 0 else mfsha_last.stderr | default('could not run mfsha', true) }}"
    mfsha_invite: {}
    mfsha_join: {}
  no_log: true

- name: Require a successful join
  ansible.builtin.assert:
    that: not mfsha_join_error
    fail_msg: "{{ mfsha_join_error }}"
    quiet: true
