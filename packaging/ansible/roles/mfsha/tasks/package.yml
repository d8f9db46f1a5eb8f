---
- name: Copy the package
  ansible.builtin.copy:
    src: "{{ mfsha_package }}"
    dest: "{{ mfsha_package_copy }}"
    owner: root
    group: root
    mode: "0644"
  register: mfsha_copy

# If the agent is running, the package runs `mfsha step-down` and restarts it. The recommended package moosefs-master is
# omitted, because its version must be chosen by the operator.
- name: Install the package
  when: not (ansible_check_mode and mfsha_copy is changed)
  timeout: "{{ mfsha_timeout_seconds | int + 600 }}"  # `mfsha step-down` waits for up to ten minutes.
  block:
    - name: Install the Debian package
      ansible.builtin.apt:
        deb: "{{ mfsha_package_copy }}"
        install_recommends: false
        allow_downgrade: "{{ mfsha_allow_downgrade }}"
      register: mfsha_deb
      when: mfsha_package_copy.endswith('.deb')

    - name: Install the RPM package
      ansible.builtin.dnf:
        name: "{{ mfsha_package_copy }}"
        state: present
        install_weak_deps: false
        allow_downgrade: "{{ mfsha_allow_downgrade }}"
        disable_gpg_check: true  # The package is not signed.
      register: mfsha_rpm
      when: mfsha_package_copy.endswith('.rpm')
