---
# Installs, configures and starts a node that does not take part in a running cluster.
- name: Install mfsha
  ansible.builtin.import_tasks: package.yml

- name: Report the setup in check mode
  ansible.builtin.debug:
    msg: >-
      Would {{ 'start the agent unless it is running' if mfsha_node.configured else
               'create a cluster with ' ~ mfsha_members | join(', ') if inventory_hostname == mfsha_source.host else
               'join the cluster of ' ~ mfsha_source.host }}
  changed_when: true
  when: ansible_check_mode

- name: Configure mfsha
  ansible.builtin.import_tasks: settings.yml
  when: mfsha_node.configured

# Both commands also prepare MooseFS on the host. When repeated, they complete what an interrupted run has left.
- name: Set up a new node
  when: not mfsha_node.started and not ansible_check_mode
  block:
    - name: Create the configuration and the cluster key
      ansible.builtin.command:
        argv: >-
          {{ ['mfsha', 'init', '--yes', '--name', mfsha_node_name, '--virtual-ip', mfsha_virtual_ip.split(',')[0]]
             + mfsha_members | map('regex_replace', '^', '--') | list + mfsha_set_options }}
      changed_when: true
      when: inventory_hostname == mfsha_source.host

    - name: Join the cluster
      ansible.builtin.import_tasks: join.yml
      when: inventory_hostname != mfsha_source.host

- name: Check the host before the first start
  ansible.builtin.import_tasks: doctor.yml
  when: not mfsha_node.started and not ansible_check_mode

- name: Start the agent
  ansible.builtin.systemd:
    name: mfsha
    state: started
    enabled: true
    no_block: true  # The unit has no start timeout, so wait.yml waits instead.
  when: not ansible_check_mode
