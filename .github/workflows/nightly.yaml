# The checks that `make ci` omits, one job for each part: see docs/development/testing.md.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part:
          - simulation
          - convergence
          - plants
          - fuzzing
          - faults
          - explorer
          - soak
          - integration
          - releases
          - clients
          - clients-secure
          - applications
          - applications-secure
          - kafka
          - slow-link
          - degraded
          - migration
          - operator
          - packaging
          - kubernetes-faults
          - kubernetes-security
          - kubernetes-tenants
          - kubernetes-data
          - kubernetes-volumes
    steps:
      - uses: actions/checkout@v4
        with:
          # The compatibility tests check out the releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - if: startsWith(matrix.part, 'clients')
        run: rustup default 1.100
      # Outside Debian, Docker builds the arm64 image.
      - if: matrix.part == 'packaging'
        uses: docker/setup-qemu-action@v3
        with:
          platforms: arm64
      # Network namespaces need root.
      - if: matrix.part == 'faults' || matrix.part == 'slow-link' || matrix.part == 'degraded'
        run: sudo --preserve-env env "PATH=$PATH" make nightly PARTS=${{ matrix.part }}
      - if: matrix.part != 'faults' && matrix.part != 'slow-link' && matrix.part != 'degraded'
        run: make nightly PARTS=${{ matrix.part }}

  # This part needs root on Debian 12. It uses the runner's Docker Engine.
  dockerfile:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: node:26-bookworm
      options: --privileged
    env:
      PART: dockerfile
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: apt-get update && apt-get install --yes --no-install-recommends docker.io maven
      - uses: ./.github/actions/toolchains
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make nightly PARTS="$PART"
