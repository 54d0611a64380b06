# Builds, tests and signs the files of a release from its tag, and attaches them to a draft. RELEASING.md has the steps.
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: packaging/release check-variables
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - run: packaging/check-release "$GITHUB_REF_NAME"
  tested:
    needs: check
    uses: ./.github/workflows/nightly.yml
  # Only this job can write and sign. It runs neither the build nor its results.
  draft:
    needs: tested
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.tested.outputs.packages }}
          merge-multiple: true
          path: target/release
      - uses: sigstore/cosign-installer@881c63bd87e38389154debd8331404ce7ca8a3ab # v4.1.4
      - run: packaging/release sign "$GITHUB_REF_NAME" target/release
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: target/release/SHA256SUMS
      - run: |
          packaging/check-release "$GITHUB_REF_NAME" >target/notes.md
          printf '\n[Signatures of these files, and sources of the bundled software](%s)\n' \
            "$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/docs/start/verify.md" >>target/notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Mailraft ${GITHUB_REF_NAME#v}" \
            --notes-file target/notes.md target/release/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
