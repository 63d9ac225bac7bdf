# Publishes and signs the images and the chart of a version tag in the repository owner's registry, and attaches all
# artifacts and their checksums to a GitHub release. Only a maintainer starts it: see CONTRIBUTING.md.
name: Release

on: workflow_dispatch

permissions: {}

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
      # cosign signs with the workflow's identity, so there is no key to store.
      id-token: write
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: docker/setup-qemu-action@v3
        with:
          platforms: arm64
      - uses: sigstore/cosign-installer@v3

      - name: Check that the tag is the package's version
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF" != "refs/tags/v$version" ]; then
            echo "::error::package.json has version $version: run this workflow on the tag v$version, or change the version"
            exit 1
          fi

      - run: make check test

      # Image names are lower case.
      - run: make release BUILDER=docker REGISTRY="ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"

      - name: Push the images and the chart
        working-directory: .cache/release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          sh -exc "$(grep -v '^npm publish ' PUSH.txt)"

      - name: Sign the images and the chart
        run: |
          registry="ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"
          version="${GITHUB_REF_NAME#v}"
          cosign sign --yes --recursive "$registry/tidemark:$version" "$registry/tidemark:$version-dev"
          cosign sign --yes "$registry/charts/tidemark:$version"

      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" .cache/release/* --verify-tag --notes "See CHANGELOG.md."
