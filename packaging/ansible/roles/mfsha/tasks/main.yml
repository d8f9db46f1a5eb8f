---
# Every step is derived from the state of the hosts, so a run continues where an interrupted run has stopped.
- name: Manage the cluster, and stop on all hosts at the first failure
  any_errors_fatal: true
  block:
    - name: Inspect the hosts
      ansible.builtin.import_tasks: inspect.yml

    - name: Check that it is safe to continue
      ansible.builtin.import_tasks: check.yml

    - name: Set up the nodes of a new cluster, and start stopped members
      ansible.builtin.include_tasks: start.yml
      when: not mfsha_established or (mfsha_node.entry in mfsha_members and not mfsha_node.running)

    - name: Wait for a leader, and adopt a running mfsmaster
      ansible.builtin.include_tasks: elect.yml
      when:
        - not ansible_check_mode
        - mfsha_nodes | selectattr('leader') | list == []
        - mfsha_node.entry == mfsha_members[0]

    # A node that is not ready is first, because the update may repair it and no other node may restart before that.
    # The leader is the last member, and new nodes follow it.
    - name: Order the nodes
      ansible.builtin.set_fact:
        mfsha_order: >-
          {%- set members = mfsha_nodes | selectattr('entry', 'in', mfsha_members) | list -%}
          {%- set followers = members | rejectattr('leader') | list -%}
          {{ (followers | rejectattr('ready') | list + followers + members + mfsha_nodes) | map(attribute='host') | unique(case_sensitive=true) | list }}

    - name: Update one node at a time
      ansible.builtin.include_tasks: turn.yml
      loop: "{{ mfsha_order }}"
      loop_control:
        loop_var: mfsha_turn
      when:
        - mfsha_established or not ansible_check_mode
        - not mfsha_awaits_adoption | bool

    - name: Record the node names
      ansible.builtin.copy:
        dest: "{{ mfsha_names_file }}"
        content: |
          # The Ansible role mfsha recognizes a wiped member by these names.
          {{ (mfsha_used_names + mfsha_nodes | map(attribute='name') | list) | unique(case_sensitive=true) | sort | join(' ') }}
        owner: root
        group: root
        mode: "0644"
      when:
        - mfsha_node.configured or not ansible_check_mode
        - not mfsha_awaits_adoption | bool

    - name: Report the findings of the doctor
      ansible.builtin.include_tasks: report.yml
      when: not ansible_check_mode
