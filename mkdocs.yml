# `make docs` builds the site. scripts/docs collects its sources.
site_name: mfsha
site_description: Automatic master failover for MooseFS Community Edition
docs_dir: build/site-source
site_dir: build/site
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false  # It would be loaded from another site.
extra_css: [docs/site.css]
markdown_extensions:
  - pymdownx.superfences
  - toc: {permalink: true}
nav:
  - Home: README.md
  - Contents: docs/README.md
  - docs/demo.md
  - docs/quick-start.md
  - docs/faq.md
  - How-to guides:
      - docs/how-to/setup.md
      - docs/how-to/operations.md
      - docs/how-to/troubleshooting.md
      - docs/how-to/networks.md
      - docs/how-to/second-site.md
      - docs/how-to/ansible.md
      - docs/how-to/proxmox.md
      - docs/how-to/containers.md
      - docs/how-to/external-election.md
      - docs/how-to/upgrade-to-0.7.md
  - Reference:
      - docs/reference/manual.md
      - docs/reference/problems.md
      - docs/glossary.md
      - docs/reference/guarantees.md
      - docs/reference/limitations.md
      - SECURITY.md
      - docs/reference/compatibility.md
      - CHANGELOG.md
      - docs/reference/platforms.md
      - docs/reference/sizing.md
      - docs/reference/host-changes.md
      - docs/reference/readiness.md
      - docs/reference/moosefs-defects.md
      - docs/benchmarks.md
  - Design:
      - ARCHITECTURE.md
      - docs/design/protocol.md
      - docs/design/safety.md
      - docs/design/host-requirements.md
      - docs/design/recovery.md
      - docs/design/synthetic-messages.md
      - docs/design/interposer.md
      - docs/design/proposal.md
      - native/README.md
      - docs/decisions.md
      - docs/dependencies.md
  - Development:
      - CONTRIBUTING.md
      - docs/development/testing.md
      - docs/development/lab.md
      - docs/development/releasing.md
