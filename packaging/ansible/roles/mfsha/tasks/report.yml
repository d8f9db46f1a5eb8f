---
# The last output of a run. The doctor's findings include the problems of `mfsha status`.
- name: Collect the findings of mfsha doctor
  ansible.builtin.command: mfsha doctor --json
  register: mfsha_findings
  changed_when: false
  failed_when: mfsha_findings.rc not in [0, 9, 10]  # 9: warnings; 10: critical findings

- name: Show what is left to do
  ansible.builtin.debug:
    msg: "{{ lookup('ansible.builtin.template', 'report.j2').splitlines() }}"
  when: inventory_hostname == mfsha_hosts[0]
