---
- name: Run mfsha doctor
  ansible.builtin.command: mfsha doctor
  register: mfsha_doctor
  changed_when: false
  failed_when: mfsha_doctor.rc not in [0, 9, 10]  # 9: warnings; 10: critical findings

- name: Require a host without critical findings
  ansible.builtin.assert:
    that: mfsha_doctor.rc != 10
    fail_msg: "{{ ['Fix the critical findings of `mfsha doctor`, and run the playbook again.'] + mfsha_doctor.stdout_lines }}"
    quiet: true
