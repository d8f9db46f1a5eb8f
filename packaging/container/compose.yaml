# A complete trial cluster on one host; see docs/guide/containers.md. In the root of the checkout, run:
#   make deb && docker compose --file packaging/container/compose.yaml up --build --wait
# MFSHA_NETWORK sets the first three numbers of the cluster's addresses, and MFSHA_BASE the base image.
name: mfsha

x-common: &common
  image: localhost/mfsha
  pull_policy: never
  restart: unless-stopped
  extra_hosts: ["mfsmaster:${MFSHA_NETWORK:-10.77.0}.100"]

x-node: &node
  <<: *common
  # A leader needs time to switch over when it is stopped.
  stop_grace_period: 60s
  # The highest CPU weight, as in the systemd unit. Never set a CPU limit: it would also stall the guard.
  cpu_shares: 262144
  environment:
    MFSHA_SHARED_KEY: /var/lib/mfsha-key/mfsha.key
    MFSHA_SETTINGS: |
      CANDIDATES = m1@${MFSHA_NETWORK:-10.77.0}.11, m2@${MFSHA_NETWORK:-10.77.0}.12
      WITNESSES = w1@${MFSHA_NETWORK:-10.77.0}.21
      VIRTUAL_IP = ${MFSHA_NETWORK:-10.77.0}.100/24
      # The default. With it, a takeover loses no change that a client has seen succeed, while the standby keeps up.
      SYNCHRONOUS = on

x-candidate: &candidate
  <<: *node
  cap_add: [NET_ADMIN, NET_RAW]
  # The guard cannot set this itself, because /proc/sys is read-only in a container.
  sysctls: {net.ipv4.conf.all.promote_secondaries: 1}

x-moosefs: &moosefs
  <<: *common
  depends_on:
    m1: {condition: service_healthy}
    m2: {condition: service_healthy}
    w1: {condition: service_healthy}

services:
  m1:
    <<: *candidate
    build:
      context: ../..
      dockerfile: packaging/container/Containerfile
      args: {BASE: "${MFSHA_BASE:-debian:13}"}
    hostname: m1
    networks: {default: {ipv4_address: "${MFSHA_NETWORK:-10.77.0}.11"}}
    volumes: ["m1-config:/etc/mfs", "m1-data:/var/lib/mfsha", "key:/var/lib/mfsha-key"]

  m2:
    <<: *candidate
    hostname: m2
    networks: {default: {ipv4_address: "${MFSHA_NETWORK:-10.77.0}.12"}}
    volumes: ["m2-config:/etc/mfs", "m2-data:/var/lib/mfsha", "key:/var/lib/mfsha-key"]

  w1:
    <<: *node
    hostname: w1
    networks: {default: {ipv4_address: "${MFSHA_NETWORK:-10.77.0}.21"}}
    volumes: ["w1-data:/var/lib/mfsha", "key:/var/lib/mfsha-key"]

  cs1:
    <<: *moosefs
    command: [chunkserver]
    networks: {default: {ipv4_address: "${MFSHA_NETWORK:-10.77.0}.31"}}
    volumes: ["cs1-data:/var/lib/mfs"]

  cs2:
    <<: *moosefs
    command: [chunkserver]
    networks: {default: {ipv4_address: "${MFSHA_NETWORK:-10.77.0}.32"}}
    volumes: ["cs2-data:/var/lib/mfs"]

  client:
    <<: *common
    command: [client]
    working_dir: /mnt
    depends_on:
      cs1: {condition: service_healthy}
      cs2: {condition: service_healthy}
    # Mounting a FUSE file system requires these three settings.
    devices: [/dev/fuse]
    cap_add: [SYS_ADMIN]
    security_opt: ["apparmor=unconfined"]

networks:
  default:
    ipam:
      config:
        # The engine assigns only addresses from ip_range by itself, so it never assigns the virtual IP.
        - subnet: ${MFSHA_NETWORK:-10.77.0}.0/24
          gateway: ${MFSHA_NETWORK:-10.77.0}.1
          ip_range: ${MFSHA_NETWORK:-10.77.0}.128/25

volumes:
  key:
  m1-config:
  m1-data:
  m2-config:
  m2-data:
  w1-data:
  cs1-data:
  cs2-data:
