# Runs one make target as root, for ci.yaml, nightly.yaml and weekly.yaml.
name: make

on:
  workflow_call:
    inputs:
      target: {type: string, required: true}
      script: {type: string, required: true, description: The script behind the target.}
      areas: {type: string, default: '', description: The areas of the target verify.}
      minutes: {type: number, default: 60}

permissions: {}

jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    permissions:
      contents: read
    steps:
    # GitHub promises only 14 GB, and the slow checks compile Kubernetes' libraries in several versions and for several systems.
    - name: Free disk space
      if: inputs.target == 'verify'
      run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet
    - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      with:
        persist-credentials: false
        fetch-depth: 0 # The tests of upgrades build earlier commits.
    # This keeps Go's build cache and module cache. The script gives each target its own key. The areas of verify
    # share one, because a cache for each would exceed GitHub's quota.
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      with:
        go-version-file: go.mod
        cache-dependency-path: |
          **/go.sum
          hack/lib.sh
          ${{ inputs.script }}
    # hack/fetch takes its programs from conda-forge, in the versions that it names.
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with:
        micromamba-version: 2.9.0-0
        init-shell: none
    # As root, the scripts install the system packages that they need.
    - name: make ${{ inputs.target }}
      env:
        TARGET: ${{ inputs.target }}
        AREAS: ${{ inputs.areas }}
      run: sudo env "PATH=$PATH" "GOCACHE=$(go env GOCACHE)" "GOMODCACHE=$(go env GOMODCACHE)" make "$TARGET" "AREAS=$AREAS"
    - name: Let the runner save the caches that root has written
      run: sudo chown -R "$USER" "$(go env GOCACHE)" "$(go env GOMODCACHE)"
