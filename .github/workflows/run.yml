# Runs a command as root on Debian 12, for the other workflows.
name: run
on:
  workflow_call:
    inputs:
      command: { type: string, required: true }
      timeout-minutes: { type: number, required: true }
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    container:
      image: debian:12
      # The tests create loop devices and network namespaces, and start a container engine.
      options: --privileged --init
      volumes: ["/dev:/dev", "/var/lib/docker"]
    steps:
      - run: apt-get -q update && apt-get -q install -y --no-install-recommends ca-certificates git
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
      - run: ${{ inputs.command }}
        env:
          # An engine inside of this container, because the tests cannot reach the networks of the runner's engine.
          DOCKER_HOST: unix:///run/mailraft-docker.sock
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-and-logs
          path: target/ci
