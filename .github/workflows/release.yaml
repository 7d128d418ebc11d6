# Publishes the release of a tag: docs/contributing/releasing.md.
# The name of this file is part of SIGNER in config/release.env.
name: release

on:
  push:
    tags: ['v*']

permissions: {}

concurrency: release

defaults:
  run:
    shell: bash

jobs:
  ci:
    uses: ./.github/workflows/ci.yaml
    permissions:
      contents: read

  # A job of its own: it runs the newest version of a tool, which must not get the right to publish.
  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
    - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      with:
        persist-credentials: false
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      with:
        go-version-file: go.mod
        cache: false
    - run: make vulnerabilities

  release:
    needs: [ci, vulnerabilities]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write # the release and its files
      packages: write # image and chart
      id-token: write # keyless signatures
      attestations: write # provenance
    steps:
    # GitHub promises only 14 GB, and Go's cache has to hold the builds for six platforms.
    - name: Free disk space
      run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet
    - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      with:
        persist-credentials: false
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      with:
        go-version-file: go.mod
        cache: false # What is released is compiled from source alone.
    # hack/fetch takes the release's tools from conda-forge.
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with:
        micromamba-version: 2.9.0-0
        init-shell: none

    - name: Read the settings
      run: |
        grep -E '^(REGISTRY|REPOSITORY|SIGNER)=' config/release.env >>"$GITHUB_ENV"
        echo "VERSION=$GITHUB_REF_NAME" >>"$GITHUB_ENV"
        hack/fetch cosign >>"$GITHUB_PATH"

    - name: Log in to the registry
      env:
        TOKEN: ${{ github.token }}
      run: docker login "${REGISTRY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"

    - name: Build, push, sign, and draft the release
      id: release
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        PUBLISH=1 make release VERSION="$VERSION"
        echo "digest=$(cut -d @ -f 2 dist/release/image.txt)" >>"$GITHUB_OUTPUT"

    # GitHub stores the attestations of a private repository only with its Enterprise plan.
    - name: Attest the provenance of the files
      if: ${{ !github.event.repository.private }}
      uses: actions/attest-build-provenance@96278af6caaf10aea03fd8d33a09a777ca52d62f # v3.2.0
      with:
        subject-checksums: dist/release/checksums.txt

    - name: Attest the provenance of the image
      if: ${{ !github.event.repository.private }}
      uses: actions/attest-build-provenance@96278af6caaf10aea03fd8d33a09a777ca52d62f # v3.2.0
      with:
        subject-name: ${{ env.REGISTRY }}/relayfleet
        subject-digest: ${{ steps.release.outputs.digest }}

    - name: Verify the draft with the commands of docs/operations/install.md#verify-a-release
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        mkdir "$RUNNER_TEMP/draft" && cd "$RUNNER_TEMP/draft"
        gh release download "$VERSION" --repo "$REPOSITORY"
        identity=(--certificate-identity "$SIGNER@refs/tags/$VERSION" --certificate-oidc-issuer https://token.actions.githubusercontent.com)
        cosign verify "${identity[@]}" "$REGISTRY/relayfleet:$VERSION"
        cosign verify "${identity[@]}" "$REGISTRY/charts/relayfleet:${VERSION#v}"
        cosign verify-blob "${identity[@]}" --bundle checksums.txt.sigstore.json checksums.txt
        sha256sum --check --ignore-missing checksums.txt

    - name: Verify the attestations
      if: ${{ !github.event.repository.private }}
      env:
        GH_TOKEN: ${{ github.token }}
      working-directory: ${{ runner.temp }}/draft
      run: |
        gh attestation verify relayfleet_linux_amd64.tar.gz --repo "${REPOSITORY#https://*/}"
        gh attestation verify "oci://$REGISTRY/relayfleet:$VERSION" --repo "${REPOSITORY#https://*/}"

    - name: Publish the draft
      env:
        GH_TOKEN: ${{ github.token }}
      run: gh release edit "$VERSION" --repo "$REPOSITORY" --draft=false
