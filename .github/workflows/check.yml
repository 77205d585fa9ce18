name: check
on:
  push:
    branches: [main]
  pull_request:
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: golang:1.27-bookworm
      options: --privileged --volume /dev:/dev # loop devices, for the tests of disk faults
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the linters look at what is new, and the last release is built from the history
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run
