# Runs the areas of hack/verify that guard the invariants. weekly.yaml runs the others.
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
        area: [publishing, exactly_once, order, faults, round_trips, operator, upgrades, safeguards_1]
    permissions:
      contents: read
    uses: ./.github/workflows/make.yaml
    with:
      target: verify
      script: hack/verify
      areas: ${{ matrix.area }}
      minutes: 240
