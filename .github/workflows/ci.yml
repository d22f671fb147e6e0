name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests use namespaces, mounts and Slurm, and leave orphans for init to reap.
      options: --privileged --init
    steps:
      # Without git, the checkout would have no history, which lint needs to find new files.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --system safe.directory '*'
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache
            /var/cache/winnow-test
            /var/cache/winnow-peers
          key: gate-${{ github.sha }}
          restore-keys: gate-
      - run: apt-get install --yes --no-install-recommends bzip2
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
