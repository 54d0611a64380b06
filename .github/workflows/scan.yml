# Looks for known vulnerabilities in the components of this commit, and in those of the newest release.
name: scan
on:
  schedule:
    - cron: "47 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    uses: ./.github/workflows/build.yml
    with:
      architecture: amd64
  scan:
    needs: build
    # The release is also scanned if the build has failed.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - if: needs.build.result == 'success'
        uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.build.outputs.packages }}
          path: target/scan/commit
      - run: |
          tag="$(gh release list --exclude-drafts --json tagName,isLatest --jq '.[] | select(.isLatest).tagName')"
          [ -z "$tag" ] || gh release download "$tag" --pattern '*-image-sbom.json' --dir target/scan/release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          environment-name: scan
          create-args: grype
          init-shell: none
      # The SBOM of the image has all components of the other packages.
      - run: micromamba run --name scan packaging/scan target/scan/*/*-image-sbom.json
