# Once a week: all stages of `make check-slow`, dealt out to eight jobs, and the two soaks.
name: slow
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check-slow:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    uses: ./.github/workflows/debian.yml
    with:
      name: check-slow-${{ matrix.part }}
      command: >-
        stages=$(tools/check --slow --list | split -n r/${{ matrix.part }}/8 | xargs);
        make check-slow STAGES="$stages"
      minutes: 240
  soak:
    uses: ./.github/workflows/debian.yml
    with:
      name: soak
      command: SLOW=1 tools/packages; make -j4 lab-bin; make soak SOAK_S=14400
      minutes: 300
  soak-consensus:
    uses: ./.github/workflows/debian.yml
    with:
      name: soak-consensus
      command: MORE=1 tools/packages; make -j4 lab-bin; SOAK_S=3600 tests/lab/soak_consensus
      minutes: 120
