name: Bug report
description: Report a defect. For a vulnerability, follow SECURITY.md instead.
body:
  - type: textarea
    id: observed
    attributes:
      label: What happened?
      description: Include the time and its time zone, and state whether clients saw errors or data was lost.
    validations: {required: true}
  - type: textarea
    id: expected
    attributes:
      label: What did you expect?
    validations: {required: true}
  - type: textarea
    id: steps
    attributes:
      label: How can it be reproduced?
      description: List the commands and faults that led to it, as far as you know them.
  - type: textarea
    id: environment
    attributes:
      label: Environment
      description: >-
        Paste the output of `mfsha --version`, `mfsmaster -v` and `uname -r`. Name the distribution, and state whether
        the nodes are physical hosts, virtual machines or containers.
      render: text
    validations: {required: true}
  - type: textarea
    id: bundles
    attributes:
      label: Support bundles
      description: >-
        Run `mfsha support-bundle NODE.txt` on every node, read the files, and attach them. Do not attach raw logs, changelogs
        or metadata, which contain file names. Never attach the cluster key or a join token.
