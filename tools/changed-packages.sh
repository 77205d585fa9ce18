#!/usr/bin/env bash
# Prints the packages of the main module whose files or test data differ from a commit, untracked files included.
# Usage: tools/changed-packages.sh COMMIT
set -euo pipefail
cd "$(dirname "$0")/.."
changed=$(git diff --name-only "$1" -- && git ls-files --others --exclude-standard)
comm -12 \
  <(sed -E 's,^testdata/,tests/sql/testdata/,; s,/testdata/.*,/file,; s,/[^/]*$,,; s,^,./,' <<<"$changed" | sort -u) \
  <(go list -find ./... | sed "s,^$(go list -m),.," | sort) | paste -sd ' ' -
