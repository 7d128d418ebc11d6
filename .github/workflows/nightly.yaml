# Runs the areas of hack/verify that guard the invariants or complete the suites, and take too long for each push.
name: nightly

on:
  schedule:
  - cron: '17 2 * * *'
  workflow_dispatch:

permissions: {}

jobs:
  verify:
    name: make verify ${{ matrix.area }}
    strategy:
      fail-fast: false
      matrix:
        area: [mutations, round_trips, full_size, suites_in_full]
    permissions:
      contents: read
    uses: ./.github/workflows/make.yaml
    with:
      target: verify
      script: hack/verify
      areas: ${{ matrix.area }}
      minutes: 240
