---
galaxy_info:
  role_name: mfsha
  namespace: mfsha
  author: The mfsha authors
  description: Automatic master failover for MooseFS
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
