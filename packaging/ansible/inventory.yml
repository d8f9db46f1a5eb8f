---
# An example inventory; see docs/guide/ansible.md.
all:
  vars:
    mfsha_package: /root/mfsha.deb
    mfsha_virtual_ip: 10.77.0.100/24
  children:
    mfsha_candidates:
      hosts:
        m1:  # The host of an existing mfsmaster must be first.
          mfsha_address: 10.77.0.11
        m2:
          mfsha_address: 10.77.0.12
    mfsha_witnesses:
      hosts:
        w1:
          mfsha_address: 10.77.0.21
