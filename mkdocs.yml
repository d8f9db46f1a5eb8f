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
  - Guide:
      - Before you start:
          - docs/guide/what-can-i-lose.md
      - Setup:
          - docs/guide/quick-start.md
          - docs/guide/setup.md
          - docs/guide/networks.md
      - Routine work:
          - docs/guide/monitoring.md
          - docs/guide/maintenance.md
          - docs/guide/nodes.md
          - docs/guide/change-settings.md
          - docs/guide/upgrade.md
          - docs/guide/backup.md
          - docs/guide/undelete.md
      - Emergencies:
          - docs/guide/no-leader.md
          - docs/guide/troubleshooting.md
          - docs/guide/damaged-files.md
      - Other environments:
          - docs/guide/ansible.md
          - docs/guide/containers.md
          - docs/guide/proxmox.md
          - docs/guide/second-site.md
          - docs/guide/external-election.md
  - Reference:
      - docs/reference/manual.md
      - docs/reference/problems.md
      - docs/reference/glossary.md
      - docs/reference/platforms.md
      - docs/reference/host-changes.md
      - docs/reference/readiness.md
      - docs/reference/moosefs-defects.md
      - docs/reference/benchmarks.md
      - SECURITY.md
      - CHANGELOG.md
  - Internals:
      - Design:
          - ARCHITECTURE.md
          - docs/internals/election.md
          - docs/internals/recovery.md
          - docs/internals/rare-cases.md
          - docs/internals/synthetic-messages.md
          - docs/internals/interposer.md
          - native/README.md
          - docs/decisions.md
      - Development:
          - CONTRIBUTING.md
          - docs/internals/testing.md
