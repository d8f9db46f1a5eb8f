---
# Before the adoption, the name of the master's host often resolves to the future virtual IP.
- name: Check the address at which Ansible reaches a candidate
  when: inventory_hostname in mfsha_candidates and ansible_connection | default('ssh') is not search('local$')
  block:
    - name: Read the addresses of the ssh connection
      ansible.builtin.raw: printenv SSH_CONNECTION || true
      vars:
        ansible_become: false  # sudo would remove the variable.
      register: mfsha_connection
      check_mode: false
      changed_when: false

    - name: Refuse a connection to the virtual IP
      ansible.builtin.assert:
        that: mfsha_connection.stdout.split()[-2] | default('') not in mfsha_virtual_ip | regex_findall('([0-9.]+)/')
        fail_msg: >-
          Ansible reaches {{ inventory_hostname }} at the virtual IP, so after a takeover it would change another host.
          Set `ansible_host: {{ mfsha_address.split('+')[0] }}` for {{ inventory_hostname }}, and run the playbook again.
        quiet: true
