# Runs stages of .ci/run as root on Debian 12, for the other workflows.
name: run
on:
  workflow_call:
    inputs:
      stages: { type: string, required: true }
      keep-packages: { type: boolean, default: false }
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create loop devices and network namespaces, and start a container engine.
      # The engine cannot delegate controllers in a control group that has processes, like the root of a private namespace.
      options: --privileged --init --cgroupns=host
      volumes: ["/dev:/dev", "/var/lib/docker"]
    steps:
      - run: apt-get -q update && apt-get -q install -y --no-install-recommends ca-certificates git maven
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run ${{ inputs.stages }}
        env:
          # The image sets no locale. Without one, Java cannot pass names and arguments that are not ASCII.
          LANG: C.UTF-8
          # An engine inside of this container, because the tests cannot reach the networks of the runner's engine.
          DOCKER_HOST: unix:///run/mailraft-docker.sock
          # The maintainer of the Debian package.
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - if: inputs.keep-packages
        uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            target/packages/mailraft*
            target/packages/SHA256SUMS
          if-no-files-found: error
          compression-level: 0
      # A job that exceeds its time is cancelled.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: reports of ${{ inputs.stages }}
          path: target/ci
