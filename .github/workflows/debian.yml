# Runs one command of the other workflows on a fresh Debian. The lab needs the rights, and for its
# engines a folder that is not on the container's own overlay. The command installs Debian's packages.
name: debian
on:
  workflow_call:
    inputs:
      name:
        description: names the logs that a failure keeps
        type: string
        required: true
      command:
        type: string
        required: true
      minutes:
        description: GitHub ends a job after 360
        type: number
        required: true
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      options: --privileged --cgroupns host --init --shm-size 2g
      volumes:
        - lab:/tmp/swarmbox-lab
        - /lib/modules:/lib/modules:ro
    steps:
      - run: apt-get -qq update && apt-get -qq install -y git ca-certificates make kmod libatomic1
      # Virtual IPs need this module. The runner has not loaded it, and no kernel loads it on demand.
      - run: modprobe br_netfilter
      # tools/lint and the upgrade test need the history.
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      # For tools/pinned.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      # Debian 12 has no GCC 16. This one has sanitizers that run on its C library.
      - run: |
          micromamba create -q -y -p /opt/gcc --override-channels -c conda-forge gcc_impl_linux-64=16
          printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ "$@"\n' |
            install /dev/stdin /usr/local/bin/gcc
          ln -s gcc /usr/local/bin/cc
          ln -s /opt/gcc/bin/x86_64-conda-linux-gnu-gcov /usr/local/bin/gcov
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: bash -e -o pipefail -c "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ inputs.name }}
          path: |
            build/check*/
            build/fuzz/found/
            build/screenshots/
            build/soak/
