name: Install tools
description: JDK 25, Maven, Go for etcd, Python for test scripts, and micromamba for test servers and linters
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
        cache: maven
    - name: Put the wrapper's Maven on the path, because the runner's own is too old
      shell: bash
      run: |
        ./mvnw -B --version | sed -n 's|^Maven home: \(.*\)|\1/bin|p' >>"$GITHUB_PATH"
    - uses: actions/setup-go@v7
      with:
        go-version-file: .ci/etcd/go.mod
        cache-dependency-path: .ci/etcd/go.sum
    - uses: actions/setup-python@v7
      with:
        python-version-file: .python-version
    - uses: mamba-org/setup-micromamba@v3
