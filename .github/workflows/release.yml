# Builds the files of a release for a tag such as v0.2.0, and attaches them to a draft release.
# This workflow has never run.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # Unlike .ci/run, this job fails if the database of advisories is unreachable.
  advisories:
    runs-on: ubuntu-24.04
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: cargo install --locked cargo-deny@0.19.0
      - run: cargo deny --locked fetch db
      - run: cargo deny --locked check --deny index-failure advisories

  build:
    needs: advisories
    strategy:
      matrix:
        # The container sets the oldest C library with which the program runs: that of Debian 12.
        include:
          - { target: x86_64-unknown-linux-gnu, runner: ubuntu-24.04, container: "rust:1.100-bookworm" }
          - { target: aarch64-unknown-linux-gnu, runner: ubuntu-24.04-arm, container: "rust:1.100-bookworm" }
          - { target: x86_64-apple-darwin, runner: macos-15-intel }
          - { target: aarch64-apple-darwin, runner: macos-15 }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    env:
      NAME: janua-${{ github.ref_name }}-${{ matrix.target }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the data version is marked as released
        run: |
          newest=$(sed -n 's/^pub const NEWEST: //p' storage/base/src/version.rs)
          grep -Fx "pub const RELEASED: $newest" storage/base/src/version.rs
      - name: Install Rust
        if: runner.os == 'macOS'
        run: rustup default 1.100
      - name: Build the program
        run: |
          cargo build --locked --profile dist --no-default-features --features cli
          test "$(target/dist/janua --version)" = "janua ${GITHUB_REF_NAME#v}"
          mkdir release "$NAME"
          cp target/dist/janua LICENSE README.md CHANGELOG.md "$NAME"
          tar -czf "release/$NAME.tar.gz" "$NAME"
      - name: Write the SBOM
        run: |
          cargo install --locked cargo-cyclonedx@0.5.10
          node/packaging/sbom "release/$NAME.cdx.json"
      - name: Build the Debian package
        if: runner.os == 'Linux'
        run: |
          cargo install --locked cargo-deb@3.8.0
          node/packaging/debian/build target/dist/janua --output release/
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.target }}
          path: release
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - name: Write the checksums
        run: sha256sum janua* >SHA256SUMS
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes janua* SHA256SUMS
