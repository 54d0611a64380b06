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
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: 25
      - run: packaging/install-maven
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - if: inputs.packages
        uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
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
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: reports of ${{ inputs.stage }} on ${{ inputs.runner }}
          path: target/ci
