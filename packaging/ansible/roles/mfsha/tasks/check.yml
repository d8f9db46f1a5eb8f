---
# These checks run before any host is changed.
- name: Require the configuration and the key on a host that has mfsha data
  ansible.builtin.assert:
    that: not mfsha_node.has_data or (mfsha_node.configured and mfsha_node.key_digest != '')
    fail_msg: >-
      {{ mfsha_node.data_path }} belongs to a cluster, but {{ mfsha_config_file }} or the key is missing. That directory
      may contain the only copy of the metadata. Restore both files, or see {{ mfsha_lost_disk_guide }}.
    quiet: true

- name: Require a single cluster key
  ansible.builtin.assert:
    that: mfsha_node.key_digest in ['', mfsha_source.key_digest]
    fail_msg: >-
      {{ inventory_hostname }} has a cluster key that {{ mfsha_source.host }} does not have, so the hosts may belong to
      different clusters. Correct the inventory, or move the unused key and its {{ mfsha_config_file }} elsewhere.
    quiet: true

- name: Require the configured node name
  ansible.builtin.assert:
    that: not mfsha_node.configured or mfsha_node.settings.NODE_NAME | default('') == mfsha_node_name
    fail_msg: >-
      {{ inventory_hostname }} is configured as the node {{ mfsha_node.settings.NODE_NAME | default('without a name') }},
      but mfsha_node_name is {{ mfsha_node_name }}. A node cannot be renamed. Correct mfsha_node_name, or see
      {{ mfsha_lost_disk_guide }}.
    quiet: true

- name: Refuse a node that has lost its voter state
  ansible.builtin.assert:
    that:
      - mfsha_node.started or not (mfsha_node.has_data or mfsha_is_old_voter)
      # An agent that starts on an empty disk creates a blank voter state.
      - mfsha_node.promised_epoch > 0 or mfsha_node_name not in mfsha_recorded_names or not mfsha_is_old_voter
    fail_msg: >-
      The node {{ mfsha_node_name }} has been a member of the cluster, but {{ mfsha_node.data_path }}/voter-state is
      missing or blank. It must not vote until it is replaced, because two leaders could be elected. If the disk is
      only unmounted, mount it. Otherwise run `mfsha member remove {{ mfsha_node_name }}` on another node, and
      `mfsha leave` on this host if it still has its configuration. Then run the playbook again.
      To abandon the whole cluster and create another, delete {{ mfsha_names_file }} on
      every host.
    quiet: true

- name: Require every member in the inventory
  vars:
    mfsha_entries: "{{ mfsha_nodes | map(attribute='entry') | list }}"
  ansible.builtin.assert:
    that:
      - mfsha_members | reject('in', mfsha_entries) | list == []
      - mfsha_established or mfsha_members == mfsha_entries
    fail_msg: >-
      The members in {{ mfsha_config_file }} on {{ mfsha_source.host }} are {{ mfsha_members | join(', ') }}, but the
      inventory has {{ mfsha_entries | join(', ') }}. Correct the inventory, or
      {{ 'change the membership with `mfsha member`: the role never removes or changes a member.' if mfsha_established else
         'start over: on every host, stop the agent and move mfsha.cfg, the key and DATA_PATH elsewhere.' }}
    quiet: true

- name: Refuse a node that was removed from the cluster
  ansible.builtin.assert:
    that: mfsha_node.entry in mfsha_members or mfsha_node.promised_epoch == 0
    fail_msg: >-
      The node {{ mfsha_node_name }} was removed from the cluster. Remove it from the inventory, or see
      {{ mfsha_lost_disk_guide }}. If its DATA_PATH was never lost or restored, `mfsha member add` adds it again.
    quiet: true

- name: Require the same cluster-wide settings for all nodes
  vars:
    mfsha_users: "{{ mfsha_nodes | selectattr('host', 'in', mfsha_candidates if item == 'VIRTUAL_IP' else mfsha_hosts) | list }}"
    mfsha_values: "{{ mfsha_users | map(attribute='wanted') | map(attribute=item, default='unset') | unique | list }}"
  ansible.builtin.assert:
    that: mfsha_values | length <= 1
    fail_msg: "{{ item }} must be the same on all nodes, but the inventory has the values {{ mfsha_values | join(', ') }}."
    quiet: true
  loop: [AGENT_PORT, LEASE_MILLIS, VIRTUAL_IP]
  when: inventory_hostname == mfsha_source.host

- name: Refuse settings that a rolling restart cannot change
  vars:
    mfsha_current: "{{ mfsha_node.settings[item] | default(mfsha_fixed_settings[item]) }}"
  ansible.builtin.assert:
    that: (mfsha_node.wanted[item] or mfsha_fixed_settings[item]) | replace(', ', ',') == mfsha_current | replace(', ', ',')
    fail_msg: >-
      {{ item }} is '{{ mfsha_current }}' on {{ inventory_hostname }}, and a rolling restart cannot change it safely to
      '{{ mfsha_node.wanted[item] }}'. Restore the value in the inventory, or change it manually first; see
      "Change settings" in /usr/share/doc/mfsha/docs/guide/ansible.md.
    quiet: true
  loop: "{{ mfsha_fixed_settings | select('in', mfsha_node.wanted) | list }}"
  when: mfsha_node.started

# The join token contains the settings of the node that issues it.
- name: Refuse to give a new node the paths or the HTTP address of another host
  vars:
    mfsha_inherited: "{{ (mfsha_source.settings | combine(mfsha_source.wanted))[item] | default('') }}"
  ansible.builtin.assert:
    that: mfsha_inherited in ['', 'cluster', mfsha_fixed_settings[item] | default('*')] or mfsha_node.wanted[item] | default('') != ''
    fail_msg: >-
      {{ inventory_hostname }} would inherit {{ item }} = {{ mfsha_inherited }} from {{ mfsha_source.host }}.
      Set {{ item }} in mfsha_settings for {{ inventory_hostname }} too.
    quiet: true
  loop: [CONTROL_SOCKET, DATA_PATH, HTTP_LISTEN, KEY_FILE]
  when: not mfsha_node.configured

- name: Refuse to start a cluster that may have been stopped deliberately
  ansible.builtin.assert:
    that: mfsha_start_cluster | bool or mfsha_nodes | selectattr('leader') | list != []
    fail_msg: >-
      The agent on {{ inventory_hostname }} is stopped, and the cluster has no leader. If the file system is served
      without mfsha or by another site, the agents would serve outdated metadata. Otherwise run the playbook with
      -e mfsha_start_cluster=true.
    quiet: true
  when: mfsha_established and mfsha_node.entry in mfsha_members and not mfsha_node.running

- name: Check the connection
  ansible.builtin.import_tasks: connection.yml
  when: mfsha_established
