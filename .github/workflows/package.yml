# Packages: every night as artifacts, and for a tag attached to its release.
name: package
on:
  push:
    tags: ["v*"]
  schedule:
    - cron: "47 3 * * *"
  workflow_dispatch:
jobs:
  package:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    permissions:
      contents: write # to create the release
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the version comes from the tags
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x # go.mod names the oldest release that works; packages get the newest fixes
          check-latest: true
      - run: make package
        env:
          PLATFORMS: linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 # as docs/start/install.md promises
      - run: tools/package/test.sh
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: dist/
      - if: startsWith(github.ref, 'refs/tags/')
        run: gh release create "$GITHUB_REF_NAME" dist/* --title "$GITHUB_REF_NAME" --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
