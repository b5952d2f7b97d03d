name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      tier:
        description: The argument of .ci/run. "all" runs every check, and "fresh" does so with fresh seeds.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    # Twice the measured time of "all".
    timeout-minutes: 222
    container:
      # .ci/run installs Debian's packages. Tests create network namespaces, and rely on an init that reaps killed servers.
      image: node:26-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # .ci/lint reads an old commit. "all" and "fresh" build the last release, to upgrade from it.
          fetch-depth: 0
      - uses: ./.github/actions/java
      # .ci/run installs ShellCheck, Ruff and geckodriver with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ inputs.tier }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: |
            target/gate
            target/test-logs

  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: test-scripts/containers.sh
