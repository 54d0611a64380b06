# Runs each stage of ".ci/run list LIST" as a job, for the other workflows.
name: stages
on:
  workflow_call:
    inputs:
      list: { type: string, required: true }
      packages: { type: string, default: "" }
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: .ci/run list ${{ inputs.list }} | jq -Rnr '"stages=\([inputs])"' >>"$GITHUB_OUTPUT"
  stage:
    needs: list
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
    uses: ./.github/workflows/run.yml
    with:
      stage: ${{ matrix.stage }}
      packages: ${{ inputs.packages }}
