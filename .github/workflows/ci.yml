name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # upgrade tests build earlier releases
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: .ci/run

  macos:
    runs-on: macos-15
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: ./mvnw -B verify

  # Runs for every change, so that a tag does not find the release broken.
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    env:
      TAG: ${{ github.ref_type == 'tag' && github.ref_name || 'v0.0.0-ci' }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: sudo apt-get update && sudo apt-get install -y bubblewrap buildah debian-archive-keyring mmdebstrap
      - run: .ci/install-etcd target/etcd
      - run: sudo env "PATH=$PATH" metastore-server/packaging/release "${TAG#v}"
      - run: sudo env "PATH=$PATH" METASTORE_ETCD_BIN=target/etcd .ci/release "${TAG#v}"
      - uses: actions/upload-artifact@v4
        if: github.ref_type == 'tag'
        with:
          name: metastore-${{ github.ref_name }}
          path: target/release/
          compression-level: 0
          if-no-files-found: error
