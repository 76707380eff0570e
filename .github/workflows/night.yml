name: Night

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/whole-run.yml
    with:
      # New each night, and the same when a failed job runs again.
      seed: ${{ github.run_number }}
      etcd-2-3: 2.3.7
