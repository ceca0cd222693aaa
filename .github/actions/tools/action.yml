name: Install tools
description: JDK 17 for the build, JDK 25 for the packages, Go for etcd, and micromamba for test servers and linters
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: |
          25
          17
        cache: maven
    - run: sudo ln -s "$JAVA_HOME_25_X64" /opt/jdk25
      shell: bash
    - uses: actions/setup-go@v5
      with:
        go-version-file: .ci/etcd/go.mod
        cache-dependency-path: .ci/etcd/go.sum
    - uses: mamba-org/setup-micromamba@v2
