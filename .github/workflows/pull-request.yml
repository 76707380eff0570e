name: Pull request

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    # Up to 60 minutes of tests, after building etcd.
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Some tests run the sources of earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/test
        with:
          name: change
          command: bash .ci/run

  # What an operator does on a Mac, as far as it needs no account.
  macos:
    runs-on: macos-15
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - name: A local cluster and the tests are refused before any installation
        run: |
          npm start 2>&1 | grep 'dev container'
          npm test 2>&1 | grep 'dev container'
          test ! -e node_modules
      - run: npm ci --ignore-scripts
      - run: npm run synth
        env:
          AWS_EC2_METADATA_DISABLED: "true"
      - run: npx etcd-appliance runbook no-leader
      - run: npx etcd-appliance upgrade --help
      - run: npm run package

  workflows:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
