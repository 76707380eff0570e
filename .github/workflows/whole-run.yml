# Runs every test file, with a job for each shard. "Re-run failed jobs" continues with the shards that have not passed.
name: Whole run

on:
  workflow_call:
    inputs:
      seed:
        description: An integer from which seeded tests take further seeds
        type: string
        default: ""
      etcd-2-3:
        description: The release of etcd from whose official download the hop to 3.0 begins
        type: string
        default: ""

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      shards: ${{ steps.plan.outputs.shards }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: plan
        run: |
          shards=$(npm run test:left --silent -- --shards)
          echo "shards=$shards" >> "$GITHUB_OUTPUT"
      - run: npm run check
      - if: inputs.seed
        run: echo "To repeat the seeds of this run, set NIGHT_SEED=$NIGHT_SEED" | tee --append "$GITHUB_STEP_SUMMARY"
        env:
          NIGHT_SEED: ${{ inputs.seed }}

  shard:
    needs: plan
    runs-on: ubuntu-24.04
    # 30 minutes of tests, after building what they need.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.plan.outputs.shards) }}
    env:
      NIGHT_SEED: ${{ inputs.seed }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Some tests run the sources of earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends debian-archive-keyring python3-venv
      # etcd has published no SHA-256 for 2.3.7, so the product does not download it, and a release does not run it.
      - if: inputs.etcd-2-3
        run: |
          name="etcd-v$VERSION-linux-amd64"
          curl --fail --location --retry 3 --output "$RUNNER_TEMP/$name.tar.gz" \
            "https://github.com/etcd-io/etcd/releases/download/v$VERSION/$name.tar.gz"
          tar --extract --file "$RUNNER_TEMP/$name.tar.gz" --directory "$RUNNER_TEMP"
          printf '%s\n' "ETCD_BINARIES=$RUNNER_TEMP/$name" "ETCD_2_3=$VERSION" >> "$GITHUB_ENV"
        env:
          VERSION: ${{ inputs.etcd-2-3 }}
      - uses: ./.github/actions/test
        with:
          name: shard-${{ strategy.job-index }}
          command: npm run test:whole -- --shard=${{ matrix.shard }}
