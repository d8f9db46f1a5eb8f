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
  - docs/guide/demo.md
  - docs/guide/quick-start.md
  - docs/guide/faq.md
  - How-to guides:
      - docs/guide/setup.md
      - docs/guide/operations.md
      - docs/guide/troubleshooting.md
      - docs/guide/networks.md
      - docs/guide/second-site.md
      - docs/guide/ansible.md
      - docs/guide/proxmox.md
      - docs/guide/containers.md
      - docs/guide/external-election.md
      - docs/guide/upgrade-to-0.7.md
  - Reference:
      - docs/reference/manual.md
      - docs/reference/problems.md
      - docs/reference/glossary.md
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
      - docs/reference/benchmarks.md
  - Design:
      - ARCHITECTURE.md
      - docs/internals/protocol.md
      - docs/internals/safety.md
      - docs/internals/host-requirements.md
      - docs/internals/recovery.md
      - docs/internals/synthetic-messages.md
      - docs/internals/interposer.md
      - docs/internals/proposal.md
      - native/README.md
      - docs/decisions.md
      - docs/dependencies.md
  - Development:
      - CONTRIBUTING.md
      - docs/internals/testing.md
      - docs/internals/lab.md
      - docs/internals/releasing.md
