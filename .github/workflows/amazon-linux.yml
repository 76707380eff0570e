# Installs Node as an instance does at its first boot, in Amazon's container image, and starts the agent with it.
name: Amazon Linux

on:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  first-boot:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm run build
      - run: node test/host/amazonLinux.ts > dist/first-boot.sh
      - run: |
          docker run --rm --volume "$PWD/dist:/dist:ro" public.ecr.aws/amazonlinux/amazonlinux:2023 \
            bash /dist/first-boot.sh /dist/bundles/agent/etcd-agent.cjs
