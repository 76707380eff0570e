name: Night

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: all-1, packages: strace prometheus, command: npm run test:all -- --shard=1/4 }
          - { name: all-2, packages: strace prometheus, command: npm run test:all -- --shard=2/4 }
          - { name: all-3, packages: strace prometheus, command: npm run test:all -- --shard=3/4 }
          - { name: all-4, packages: strace prometheus, command: npm run test:all -- --shard=4/4 }
          - { name: applications, packages: postgresql, command: npm run test:applications }
          - name: host
            packages: debootstrap debian-archive-keyring
            command: sudo env "PATH=$PATH" npm run test:host
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Some tests run the sources of earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends ${{ matrix.packages }}
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-output-${{ matrix.name }}
          path: test-output
          retention-days: 7
