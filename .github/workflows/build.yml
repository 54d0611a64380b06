# Builds the files of a release for one architecture, for the other workflows. Runs no tests, and installs none of their programs.
name: build
on:
  workflow_call:
    inputs:
      architecture: { type: string, required: true }
    outputs:
      packages:
        description: The id of the artifact. Any job of a run can replace an artifact by its name, but the new one gets another id.
        value: ${{ jobs.build.outputs.packages }}
permissions:
  contents: read
jobs:
  build:
    runs-on: ${{ inputs.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 45
    outputs:
      packages: ${{ steps.upload.outputs.artifact-id }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: packaging/in-container sh -c "packaging/build $PACKAGES && packaging/image/sources"
        env:
          PACKAGES: deb rpm tar image ${{ inputs.architecture == 'amd64' && 'chart plugin-api' || '' }}
          # The maintainer of the Debian package.
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - id: upload
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: packages for ${{ inputs.architecture }}
          path: target/packages/mailraft*
          if-no-files-found: error
          compression-level: 0
          retention-days: 7
