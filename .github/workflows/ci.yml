name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # Tests wait for killed processes to be reaped. Postgres and Chromium need the shared memory.
      options: --init --shm-size=1g
    steps:
      - name: Install git, without which the checkout has no history
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Own the checkout, as git demands
        run: chown -R root:root .
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/halo
          key: ci-${{ github.sha }}
          restore-keys: ci-
      - run: .ci/run
        env:
          CCACHE_MAXSIZE: 2G
