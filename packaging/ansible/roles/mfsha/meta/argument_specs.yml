---
argument_specs:
  main:
    short_description: Set up, upgrade and configure an mfsha cluster
    description:
      - Installs mfsha, and creates a cluster or adopts a running mfsmaster.
      - In an existing cluster, upgrades and configures one node at a time, and adds the hosts that are not members yet.
      - Must run on all nodes in the same play. Does not install MooseFS.
    options:
      mfsha_package:
        type: str
        required: true
        description: Path of the mfsha package (.deb or .rpm) on the control node.
      mfsha_virtual_ip:
        type: str
        required: true
        description: Virtual IP with its prefix length, for example 10.77.0.100/24. Separate several with commas.
      mfsha_address:
        type: str
        required: true
        description: Address of this node, which must not be the virtual IP. Separate several addresses with +.
      mfsha_node_name:
        type: str
        description: Name of this node. The default is the inventory name up to the first dot.
      mfsha_candidates:
        type: list
        elements: str
        description:
          - Inventory names of the candidates. The host of an existing mfsmaster must be first.
          - The default is the group mfsha_candidates.
      mfsha_witnesses:
        type: list
        elements: str
        description: Inventory names of the witnesses. The default is the group mfsha_witnesses.
      mfsha_settings:
        type: dict
        default: {}
        description:
          - Settings of mfsha.cfg, by key. Keys that are not listed keep their values.
          - The value null resets a key to its default.
      mfsha_adopt:
        type: bool
        default: true
        description: Whether to adopt a running mfsmaster. If false, the run ends when the cluster is ready for that.
      mfsha_allow_downgrade:
        type: bool
        default: false
        description: Whether to install a package that is older than the installed one.
      mfsha_allow_outage:
        type: bool
        default: false
        description: Whether to restart an agent even if clients have to wait for it, as with SYNCHRONOUS = strict.
      mfsha_start_cluster:
        type: bool
        default: false
        description: Whether to start the stopped agents of an existing cluster that has no leader.
      mfsha_timeout_seconds:
        type: int
        default: 900
        description: Maximum time for each step that waits for a node, such as loading the metadata after a restart.
