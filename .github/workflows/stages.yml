# Runs each stage of ".ci/run list LIST" as a job, for the other workflows.
name: stages
on:
  workflow_call:
    inputs:
      list: { type: string, required: true }
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v4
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
      stages: ${{ matrix.stage }}
