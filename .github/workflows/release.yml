# Builds and tests the files of a release from its tag, and attaches them to a draft. RELEASING.md has the steps.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: packaging/check-release "$GITHUB_REF_NAME"
  test:
    needs: check
    uses: ./.github/workflows/stages.yml
    with:
      list: long
  # Tests the files that are published.
  build:
    needs: check
    uses: ./.github/workflows/run.yml
    with:
      stages: packages containers chart
      keep-packages: true
  # Only this job can write, and it runs no code of dependencies.
  draft:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: target/packages
      - run: sha256sum --check SHA256SUMS
        working-directory: target/packages
      - run: |
          packaging/check-release "$GITHUB_REF_NAME" >target/notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Mailraft ${GITHUB_REF_NAME#v}" \
            --notes-file target/notes.md target/packages/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
