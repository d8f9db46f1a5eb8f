---
# Runs on the first candidate, which is the only node that can adopt an mfsmaster.
- name: Wait for the election
  ansible.builtin.include_tasks: wait.yml
  vars:
    mfsha_goal: the cluster has a leader or can adopt the running mfsmaster
    mfsha_condition: >-
      {{ 'leader' in mfsha_status
         or (mfsha_status.nodes | rejectattr('reachable') | list == []
             and 'awaiting-adoption' in mfsha_status.nodes | map(attribute='notReadyId', default='') | list) }}

- name: Decide whether to postpone the adoption
  ansible.builtin.set_fact:
    mfsha_postponed: "{{ 'leader' not in mfsha_status and not mfsha_adopt | bool }}"

- name: Adopt the running mfsmaster
  when: "'leader' not in mfsha_status and mfsha_adopt | bool"
  block:
    - name: Check the connection
      ansible.builtin.import_tasks: connection.yml

    - name: Compare the candidates
      ansible.builtin.import_tasks: doctor.yml

    - name: Run mfsha adopt
      ansible.builtin.command: mfsha adopt
      register: mfsha_adoption
      changed_when: mfsha_adoption.rc == 0
      failed_when: false  # Reported below, without the other members of the result.

    - name: Require a successful adoption
      ansible.builtin.assert:
        that: mfsha_adoption.rc == 0
        fail_msg: "{{ mfsha_adoption.stderr_lines + ['Fix the cause, and run the playbook again.'] }}"
        quiet: true
