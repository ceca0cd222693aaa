name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
    inputs:
      nightly-seed:
        description: Also run the nightly profile, with this seed

permissions:
  contents: read

jobs:
  # One job for each lane of .ci/run.
  linux:
    name: ${{ matrix.lane }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        lane: [unit, integration, faults, packages, procedures, load]
    env:
      LANE: ${{ matrix.lane }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # upgrade tests build earlier releases
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: actions/setup-node@v7
        if: matrix.lane == 'packages'
        with:
          node-version: 26
      - name: Install what .ci/run can install only as root
        run: sudo apt-get update && sudo apt-get install -y haproxy strace
      - name: Allow the user namespaces of Chromium's sandbox and of the packages' tests
        if: matrix.lane == 'packages'
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run "$LANE"
      - name: Run the runbook, which .ci/run skips without root
        if: matrix.lane == 'packages'
        run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/manual/runbook
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-${{ matrix.lane }}
          path: '**/target/*-reports/'

  macos:
    runs-on: macos-15
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: ./mvnw -B verify
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-macos
          path: '**/target/*-reports/'

  # One job for each execution of the nightly profile. Minutes on two cores: three up to 120, mistakes 47, failpoints, conditions
  # and five about 35 each, mutants 9, and long, one and upgrade under 5 each. The others were not measured.
  nightly:
    if: github.event_name == 'schedule' || inputs.nightly-seed
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        execution: [three, mistakes, failpoints, conditions, five, mutants, long, one, upgrade, differential, simulators, slow]
    env:
      EXECUTION: ${{ matrix.execution }}
      SEED: ${{ inputs.nightly-seed }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # upgrade tests build earlier releases
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: sudo apt-get update && sudo apt-get install -y xfsprogs
      - run: .ci/install-etcd target/etcd
      - name: Run the tests as root, which disk faults need
        run: |
          seed=${SEED:-$SRANDOM}
          echo "To repeat this job: .ci/nightly $EXECUTION $seed" | tee -a "$GITHUB_STEP_SUMMARY"
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/nightly "$EXECUTION" "$seed"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-nightly-${{ matrix.execution }}
          path: |
            **/target/*-reports/
            metastore-server/target/faults-*.md

  nightly-applications:
    if: github.event_name == 'schedule' || inputs.nightly-seed
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/install-etcd target/etcd
      - run: ./mvnw -B -Pbench -DskipTests package
      - run: .ci/applications
      - run: .ci/clients
      - run: .ci/cutover
      - run: K8S_RESTORES=1 .ci/kubernetes
      - run: sudo apt-get update && sudo apt-get install -y nftables
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/manual/runbook procedures
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-nightly-applications
          path: '**/target/*-reports/'

  outdated:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/outdated libraries
      - run: .ci/outdated patches

  # Runs for every change, so that a tag does not find the release broken.
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    env:
      TAG: ${{ github.ref_type == 'tag' && github.ref_name || 'v0.0.0-ci' }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: sudo apt-get update && sudo apt-get install -y bubblewrap buildah debian-archive-keyring docker-registry mmdebstrap skopeo
      - run: .ci/install-etcd target/etcd
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" GROUP_ID=io.github.example metastore-server/packaging/release "${TAG#v}"
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" METASTORE_ETCD_BIN=target/etcd .ci/release "${TAG#v}"
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/publish "${TAG#v}"
