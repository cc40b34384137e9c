# Runs the long tests each night. docs/internals/long-runs.md and docs/install.md describe them.
name: Long runs

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: short forms
            command: >-
              git config --global --add safe.directory "$PWD" && apt-get update &&
              apt-get install --yes iproute2 jq linux-perf valgrind && tests/long/all
            # The runs with packages, applications and directories need this release.
            debian: bookworm
          - name: simulation
            command: tests/long/simulate
          - name: chaos
            # Each night has new seeds.
            command: tests/peers/provide namespaces && tests/long/chaos --seed "$((GITHUB_RUN_NUMBER * 20))" --runs 20
          - name: upgrade
            command: tests/long/upgrade
          - name: full size
            command: tests/long/full-size
          - name: fuzzing
            command: tests/long/fuzz
          - name: mutations
            command: tests/long/mutations
          - name: soak
            command: tests/long/soak
          - name: certificates
            command: tests/peers/provide pebble && tests/long/certificates
          - name: packages
            # Another user owns the checkout.
            command: git config --global --add safe.directory "$PWD" && tests/long/packages
            # Its machines have the release of the container, and docs/install.md names that release.
            debian: bookworm
          - name: chart
            command: apt-get update && apt-get install --yes iproute2 && tests/long/chart
          - name: continuous backup
            command: tests/long/continuous-backup --skip idle
          - name: embedding
            command: tests/long/embedding
          - name: guides
            command: >-
              micromamba install --yes --prefix /opt/languages --channel conda-forge go-nocgo maven openjdk=25 &&
              apt-get update && apt-get install --yes jq && tests/long/guides
          - name: applications
            command: tests/long/applications
            # The guide is for Dovecot 2.3.
            debian: bookworm
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # The tests install Debian's packages, create network namespaces and mount file systems.
    container:
      image: rust:1.100-${{ matrix.debian || 'trixie' }}
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Install Node.js and Python
        run: |
          micromamba create --yes --prefix /opt/languages --channel conda-forge nodejs=26 python=3.15
          echo /opt/languages/bin >>"$GITHUB_PATH"
          # pysaml2 needs the older version.
          micromamba create --yes --prefix /opt/python3.14 --channel conda-forge python=3.14
          ln -s /opt/python3.14/bin/python3.14 /usr/local/bin
      - run: ${{ matrix.command }}
      - name: Keep the inputs and logs of a failure
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.name }}
          path: |
            actors/saml/fuzz/artifacts
            target/chart/work/*.log
            target/long/*.log
            target/packages/work/*.log
          if-no-files-found: ignore
