# Checks that are too slow for the gate, or that depend on the newest versions of other projects.
name: Scheduled

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  peers:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: debian:12
      # The parts use namespaces, Apptainer and Slurm, and leave orphans for init to reap.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/toolchain.sh /usr/local
      - run: scripts/bootstrap.sh build web test all system
      - run: scripts/peers.sh

  thread-sanitizer:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/toolchain.sh /usr/local
      - run: git config --system safe.directory '*'
      - run: scripts/bootstrap.sh build web test all system
      # ThreadSanitizer may not start with the 32 bits of address randomisation that Ubuntu sets.
      - run: echo 28 >/proc/sys/vm/mmap_rnd_bits
      - run: scripts/build.sh tsan && ctest --preset tsan -j "$(nproc)" -LE 'no_sanitizers|system'

  fuzzers:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container: debian:12
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/toolchain.sh /usr/local
      - run: scripts/fuzz.sh 300
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fuzz-findings
          path: build-fuzz/findings

  simulation:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container: debian:12
    strategy:
      fail-fast: false
      matrix:
        mode: ['', --store, --wire, --jobs, --hosts, --commands, --matrix]
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/toolchain.sh /usr/local
      - run: scripts/bootstrap.sh build test && WINNOW_WEB=OFF scripts/build.sh release winnow-sim winnow-sim-saves
      # Each run has seeds of its own, and repeating a run repeats them.
      - run: |
          first=$((2000000 + GITHUB_RUN_NUMBER * 30000))
          build/tests/bin/winnow-sim --seeds "$first..$((first + 29999))" ${{ matrix.mode }}
          [ -n "${{ matrix.mode }}" ] || build/tests/bin/winnow-sim-saves "$first" "$((first + 29999))"

  compatibility:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: debian:12
      options: --init
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/toolchain.sh /usr/local
      - run: git config --system safe.directory '*'
      - run: scripts/bootstrap.sh build web test && scripts/build.sh release winnow winnow-trial
      - run: scripts/compat.sh
