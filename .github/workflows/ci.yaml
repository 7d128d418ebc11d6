# Runs the parts of .ci/run, a plain `go test`, the race detector and the vet for macOS side by side, for pull requests, pushes to main, and tags.
name: ci

on:
  pull_request:
  push:
    branches: [main]
    tags-ignore: ['v*'] # release.yaml calls this workflow for them, and waits for it.
  workflow_call:

permissions: {}

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  docs:
    name: make docs
    runs-on: ubuntu-24.04
    timeout-minutes: 10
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
    - run: make docs

  # As on a fresh clone: with the current Go, without root, and without the programs that the scripts install.
  plain:
    name: go test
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
        go-version: stable
    - run: PATH=$(go env GOROOT)/bin CGO_ENABLED=0 go test ./...

  check:
    name: make ${{ matrix.target }} ${{ matrix.areas }}
    strategy:
      fail-fast: false
      matrix:
        include:
        - {target: lint, script: hack/lint}
        - {target: test, script: hack/test}
        - {target: test-rest, script: hack/test}
        - {target: image, script: hack/image/build}
        - {target: verify, script: hack/verify, areas: safeguards_2/races}
        - {target: verify, script: hack/verify, areas: release/macos}
    permissions:
      contents: read
    uses: ./.github/workflows/make.yaml
    with:
      target: ${{ matrix.target }}
      script: ${{ matrix.script }}
      areas: ${{ matrix.areas }}
      minutes: 120 # A job may have to compile everything.
