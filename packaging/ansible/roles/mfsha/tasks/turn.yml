---
# All hosts include this file once for each node, so that the other hosts wait while that node is updated.
- name: Process the node {{ mfsha_turn }}
  when: inventory_hostname == mfsha_turn
  block:
    # start.yml has already updated a member that was not running.
    - name: Update a running member
      ansible.builtin.include_tasks: update.yml
      when: mfsha_node.entry in mfsha_members and mfsha_node.running

    - name: Add a new node
      ansible.builtin.include_tasks: add.yml
      when: mfsha_node.entry not in mfsha_members

    - name: Wait for the node
      ansible.builtin.include_tasks: wait.yml
      vars:
        mfsha_goal: "{{ mfsha_node_name }} is ready"
        mfsha_condition: "{{ 'leader' in mfsha_status and mfsha_node_name in mfsha_ready_nodes }}"
      when: not ansible_check_mode
