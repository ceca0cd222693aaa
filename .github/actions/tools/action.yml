name: Install tools
description: JDK 25, Go for etcd, Python for test scripts, and micromamba for test servers and linters
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: 25
        cache: maven
    - uses: actions/setup-go@v5
      with:
        go-version-file: .ci/etcd/go.mod
        cache-dependency-path: .ci/etcd/go.sum
    - uses: actions/setup-python@v5
      with:
        python-version-file: .python-version
    - uses: mamba-org/setup-micromamba@v2
