---
- name: Set up or update the mfsha cluster
  hosts: mfsha_candidates:mfsha_witnesses
  become: true
  gather_facts: false
  roles:
    - mfsha
