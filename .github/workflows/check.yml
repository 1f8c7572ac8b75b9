# Every change passes .ci/run.
name: check
on: [push, pull_request]
permissions:
  contents: read
jobs:
  check:
    uses: ./.github/workflows/debian.yml
    with:
      name: check
      command: .ci/run
      minutes: 90
