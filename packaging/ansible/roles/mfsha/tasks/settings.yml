---
- name: Read mfsha.cfg
  ansible.builtin.slurp:
    src: "{{ mfsha_config_file }}"
  register: mfsha_config_text

- name: Write the settings to mfsha.cfg
  ansible.builtin.template:
    src: mfsha.cfg.j2
    dest: "{{ mfsha_config_file }}"
    follow: true
    mode: "0644"
    # `mfsha invite` validates the whole file as the agent does, and has no side effects. Its output is secret.
    validate: sh -c 'mfsha invite --config "$0" >/dev/null' %s
