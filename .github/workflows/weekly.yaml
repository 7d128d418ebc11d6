# Runs the areas of hack/verify that nightly.yaml leaves out, except for the measurements.
name: weekly

on:
  schedule:
  - cron: '17 6 * * 0'
  workflow_dispatch:

permissions: {}

jobs:
  verify:
    name: make verify ${{ matrix.area }}
    strategy:
      fail-fast: false
      matrix:
        area: [load, cluster, versions_1, versions_2, ecosystem, manual, safeguards_2, release]
    permissions:
      contents: read
    uses: ./.github/workflows/make.yaml
    with:
      target: verify
      script: hack/verify
      areas: ${{ matrix.area }}
      minutes: 240
