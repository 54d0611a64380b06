# Builds the files of a release, and runs all stages with these files. The workflow "release" calls this one, so each night rehearses it.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
    outputs:
      packages:
        description: The ids of the tested artifacts, separated by a comma.
        value: ${{ jobs.amd64.outputs.packages }},${{ jobs.arm64.outputs.packages }}
permissions:
  contents: read
jobs:
  amd64:
    uses: ./.github/workflows/build.yml
    with:
      architecture: amd64
  arm64:
    uses: ./.github/workflows/build.yml
    with:
      architecture: arm64
  test:
    needs: amd64
    uses: ./.github/workflows/stages.yml
    with:
      list: long
      packages: ${{ needs.amd64.outputs.packages }}
  test-arm64:
    needs: arm64
    strategy:
      fail-fast: false
      matrix:
        stage: [packages, containers]
    uses: ./.github/workflows/run.yml
    with:
      stage: ${{ matrix.stage }}
      runner: ubuntu-24.04-arm
      packages: ${{ needs.arm64.outputs.packages }}
