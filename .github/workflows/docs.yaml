# Publishes the manual of main to GitHub Pages: docs/contributing/testing.md#the-site.
name: docs

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions: {}

concurrency: docs

jobs:
  # A job of its own: it runs packages from PyPI, which must not get the right to publish.
  build:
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
      env:
        SITE_URL: ${{ vars.SITE_URL }} # Only a site with its own domain needs this variable.
    - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
      with:
        path: dist/site

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write # the deployment
      id-token: write # proof of the branch that it comes from
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
    - id: deployment
      uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
