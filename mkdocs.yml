# `make docs` builds the site. scripts/docs collects its sources.
site_name: mfsha
site_description: Automatic master failover for MooseFS Community Edition
docs_dir: build/site-source
site_dir: build/site
use_directory_urls: false
theme:
  name: material
  font: false  # It would be loaded from another site.
  icon: {logo: material/server-network}
  features: [navigation.tabs, navigation.sections, navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: blue grey
      toggle: {icon: material/weather-night, name: Dark colors}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: blue grey
      toggle: {icon: material/weather-sunny, name: Light colors}
extra_css: [docs/site.css]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}
nav:
  - Home: README.md
  - docs/README.md
  - Guide:
      - Start here:
          - docs/guide/demo.md
          - docs/guide/quick-start.md
          - docs/guide/what-can-i-lose.md
          - docs/guide/compared-with-plain-moosefs.md
          - docs/guide/faq.md
      - Routine work:
          - docs/guide/status.md
          - docs/guide/reboot.md
          - docs/guide/shut-down.md
          - docs/guide/switchover.md
          - docs/guide/maintenance.md
          - docs/guide/pause.md
          - docs/guide/add-chunkserver.md
          - docs/guide/add-node.md
          - docs/guide/change-settings.md
          - docs/guide/upgrade.md
          - docs/guide/back-up.md
          - docs/guide/monitor.md
          - docs/guide/test-failover.md
          - docs/guide/cluster-key.md
          - docs/guide/renumber.md
          - docs/guide/leave.md
      - Emergencies:
          - docs/guide/no-leader.md
          - docs/guide/clients-hang.md
          - docs/guide/host-down.md
          - docs/guide/move-service.md
          - docs/guide/replace-host.md
          - docs/guide/repair-standby.md
          - docs/guide/disk-full.md
          - docs/guide/after-takeover.md
          - docs/guide/unreadable-file.md
          - docs/guide/wrong-data.md
          - docs/guide/lost-changes.md
          - docs/guide/undelete.md
          - docs/guide/restore.md
          - docs/guide/restore-from-backup.md
          - docs/guide/skip-entry.md
          - docs/guide/last-resort.md
          - docs/guide/report-a-bug.md
      - Setup:
          - docs/guide/setup.md
          - docs/guide/new-file-system.md
          - docs/guide/setup-without-ssh.md
          - docs/guide/adopt.md
          - docs/guide/firewall.md
          - docs/guide/start-at-boot.md
          - docs/guide/automatic-updates.md
          - docs/guide/synchronous.md
          - docs/guide/moosefs-monitoring.md
          - docs/guide/health-checks.md
          - docs/guide/hooks.md
          - docs/guide/upgrade-to-0.7.md
      - Other environments:
          - docs/guide/networks.md
          - docs/guide/second-site.md
          - docs/guide/ansible.md
          - docs/guide/proxmox.md
          - docs/guide/containers.md
          - docs/guide/external-election.md
  - Reference:
      - docs/reference/manual.md
      - docs/reference/problems.md
      - docs/reference/glossary.md
      - docs/reference/platforms.md
      - docs/reference/sizing.md
      - docs/reference/host-changes.md
      - docs/reference/readiness.md
      - docs/reference/refusals.md
      - docs/reference/moosefs-defects.md
      - docs/reference/benchmarks.md
      - docs/reference/compatibility.md
      - SECURITY.md
      - CHANGELOG.md
  - Internals:
      - Design:
          - ARCHITECTURE.md
          - docs/internals/protocol.md
          - docs/internals/safety.md
          - docs/internals/recovery.md
          - docs/internals/rare-cases.md
          - docs/internals/synthetic-messages.md
          - docs/internals/interposer.md
          - native/README.md
          - docs/internals/host-requirements.md
          - docs/internals/proposal.md
          - docs/decisions.md
          - docs/dependencies.md
      - Development:
          - CONTRIBUTING.md
          - docs/internals/testing.md
          - docs/internals/lab.md
          - docs/internals/releasing.md
