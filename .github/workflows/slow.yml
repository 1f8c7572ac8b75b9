# Once a week: the gate, a hunt, the hunt's stages with the mark weekly in four jobs, and the two long soaks.
name: slow
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  gate:
    strategy:
      fail-fast: false
      matrix:
        part: [2, 3, 4, 5] # .ci/run has the first
    uses: ./.github/workflows/debian.yml
    with:
      name: gate-${{ matrix.part }}
      command: make gate PART=${{ matrix.part }}
      minutes: 120
  hunt:
    uses: ./.github/workflows/debian.yml
    with:
      name: hunt
      command: make hunt MINUTES=180
      minutes: 300
  weekly:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    uses: ./.github/workflows/debian.yml
    with:
      name: weekly-${{ matrix.part }}
      command: >-
        tools/packages all;
        stages=$(tools/check --hunt --list weekly | split -n r/${{ matrix.part }}/4 | xargs);
        make check STAGES="$stages"
      minutes: 240
  soak:
    uses: ./.github/workflows/debian.yml
    with:
      name: soak
      command: tools/packages all; make -j4 lab-bin; make soak SOAK_S=14400
      minutes: 300
  soak-consensus:
    uses: ./.github/workflows/debian.yml
    with:
      name: soak-consensus
      command: tools/packages ci; make -j4 lab-bin; SOAK_S=3600 tests/lab/soak_consensus
      minutes: 120
