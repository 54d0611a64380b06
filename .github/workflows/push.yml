name: push
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run
      timeout-minutes: 60
