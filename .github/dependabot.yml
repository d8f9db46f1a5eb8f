# The container's base image is not listed. Its tag follows the updates of one Debian release, and the next release
# upgrades MooseFS irreversibly. SECURITY.md describes the updates of the bundled Java runtime.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    commit-message: {prefix: build}
    groups:
      minor-updates:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    commit-message: {prefix: ci}
    groups:
      actions:
        patterns: ["*"]
