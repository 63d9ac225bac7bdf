name: Toolchains
description: Installs the versions that CONTRIBUTING.md requires of Node, Java, Maven, Go, Python and GCC.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version: 26
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-go@v5
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-python@v5
      with:
        python-version-file: .python-version
    - uses: mamba-org/setup-micromamba@v2
    - name: Install Maven with the runner's older one
      shell: bash
      run: |
        mvn --quiet dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory="$RUNNER_TEMP"
        echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >> "$GITHUB_PATH"
    - name: Install GCC
      shell: bash
      run: |
        micromamba create --yes --prefix "$RUNNER_TEMP/gcc" --channel conda-forge gcc=16
        echo "$RUNNER_TEMP/gcc/bin" >> "$GITHUB_PATH"
