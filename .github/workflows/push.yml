name: push
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/stages.yml
    with:
      list: push
