# Runs .ci/run: format, workflows, linters, breaking changes, dependencies and all tests.
name: Checks

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  checks:
    # A branch of this repository is checked at its push.
    if: github.event_name == 'push' || github.event.pull_request.head.repo.full_name != github.repository
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # The tests install Debian's packages, create network namespaces and mount file systems.
    container:
      image: rust:1.100-trixie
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
      - uses: actions/cache@v4
        with:
          path: /var/cache/janua-ci
          key: ci-${{ hashFiles('Cargo.lock', '**/Cargo.toml', 'tests/peers/provide', '**/requirements.txt') }}
          restore-keys: ci-
      # Another user owns the checkout.
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
        env:
          CI_CACHE: /var/cache/janua-ci
