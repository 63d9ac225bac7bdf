# The checks and tests of a pull request. `make ci` has more: see docs/development/testing.md.
name: Pull request

on: pull_request

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  make:
    name: make ${{ matrix.targets }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        targets:
          - check test
          - test-integration
          - compat compat-roll package-check chart-lint
          - explore
          - sim-operator SEEDS=30
          - sim-ci ARGS="100 --no-plants"
          - e2e-kubernetes S=core
    steps:
      - uses: actions/checkout@v4
        with:
          # The compatibility tests check out the releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - run: make ${{ matrix.targets }}
