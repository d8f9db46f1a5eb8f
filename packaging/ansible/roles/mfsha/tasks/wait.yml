---
# Polls this node's agent until the expression mfsha_condition is true. mfsha_goal describes the condition.
- name: Wait until {{ mfsha_goal }}
  vars:
    mfsha_attempts: "{{ mfsha_timeout_seconds | int // 2 + 1 }}"
  ansible.builtin.command: mfsha status --json
  register: mfsha_status_result
  until: mfsha_condition | bool or mfsha_status_result.attempts >= mfsha_attempts | int
  retries: "{{ mfsha_attempts }}"
  delay: 2
  changed_when: false
  failed_when: false  # Reported below, with the reasons.

- name: Require that {{ mfsha_goal }}
  ansible.builtin.assert:
    that: mfsha_condition | bool
    fail_msg: >-
      {{ ['Timed out after ' ~ mfsha_timeout_seconds ~ ' seconds while waiting until ' ~ mfsha_goal ~ '. No further node is changed.',
          'See `mfsha status` and `journalctl -u mfsha` on ' ~ inventory_hostname ~ ', fix the cause, and run the playbook again.',
          mfsha_status_result.stderr | default(''), mfsha_status.noLeaderReason | default('')] | select | list
         + mfsha_status.problems | map(attribute='message') | list }}
    quiet: true
