# A tag such as 0.6 makes a release: docs/contributing/publishing.md. The job that has the key cannot write, and the job
# that can write does not have the key. The key is a secret of the environment "release", which admits only tags.
name: release
on:
  push:
    tags: ["v?[0-9]+.[0-9]+*"]
permissions:
  contents: read
concurrency: release
jobs:
  check:
    uses: ./.github/workflows/debian.yml
    with:
      name: check
      command: .ci/run
      minutes: 90
  build:
    environment: release
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container: debian:12
    steps:
      - run: apt-get -qq update && apt-get -qq install -y git ca-certificates
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: tools/packages release
      - run: tools/release/publish build
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: build/release/
          if-no-files-found: error
  upload:
    needs: [check, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - run: sudo apt-get -qq update && sudo apt-get -qq install -y qemu-user-static skopeo
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: build/release
      - run: tools/release/publish upload
        env:
          GITHUB_TOKEN: ${{ github.token }}
          REGISTRY: ghcr.io
