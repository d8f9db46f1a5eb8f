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

- name: Adopt the running mfsmaster
  when: "'leader' not in mfsha_status"
  block:
    - name: Compare the candidates
      ansible.builtin.import_tasks: doctor.yml

    - name: Run mfsha adopt
      ansible.builtin.command: mfsha adopt
      changed_when: true
