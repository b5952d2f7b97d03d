# Runs every check once a day and on request, with fresh seeds. A push runs only a sample.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    with:
      tier: fresh

  keycloak:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      # Debian has Chromium as an ordinary package. The test relies on an init that reaps killed servers.
      image: node:26-bookworm
      options: --init --shm-size 2g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/java
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends chromium
      - run: test-scripts/keycloak.sh
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: keycloak-logs
          path: |
            target/test-logs
            /tmp/holdfast-it-*/*.log
