# Runs a stage of .ci/run as root on Debian 12, for the other workflows.
name: run
on:
  workflow_call:
    inputs:
      stage: { type: string, required: true }
      runner: { type: string, default: ubuntu-24.04 }
      # The id of an artifact of build.yml. The stage tests these files instead of building its own.
      packages: { type: string, default: "" }
permissions:
  contents: read
jobs:
  run:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 150
    container:
      image: debian:12
      # The tests create loop devices and network namespaces, and start a container engine.
      # The engine cannot delegate controllers in a control group that has processes, like the root of a private namespace.
      options: --privileged --init --cgroupns=host
      volumes: ["/dev:/dev", "/var/lib/docker"]
    steps:
      - run: apt-get -q update && apt-get -q install -y --no-install-recommends ca-certificates git maven
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The stage "upgrade" builds the commit of the last release, so it needs the history.
          fetch-depth: ${{ inputs.stage == 'upgrade' && '0' || '1' }}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - run: packaging/install-maven
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - if: inputs.packages
        uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          artifact-ids: ${{ inputs.packages }}
          path: target/packages
      - run: .ci/run ${{ inputs.stage }}
        env:
          # The image sets no locale. Without one, Java cannot pass names and arguments that are not ASCII.
          LANG: C.UTF-8
          # An engine inside of this container, because the tests cannot reach the networks of the runner's engine.
          DOCKER_HOST: unix:///run/mailraft-docker.sock
          MAILRAFT_PREBUILT: ${{ inputs.packages && '1' || '' }}
      # A job that exceeds its time is cancelled.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: reports of ${{ inputs.stage }} on ${{ inputs.runner }}
          path: target/ci
