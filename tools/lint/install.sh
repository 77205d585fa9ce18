#!/usr/bin/env bash
# Installs a linter in bin/. golangci-lint is built from source: it cannot check code for a newer Go than its own.
# actionlint comes from conda-forge if micromamba is there.
# Usage: tools/lint/install.sh golangci-lint|actionlint
set -euo pipefail
bin=$(cd "$(dirname "$0")/../.." && pwd)/bin
case $1 in
golangci-lint) version=2.16.0 package=github.com/golangci/golangci-lint/v2/cmd/golangci-lint ;;
actionlint) version=1.7.12 package=github.com/rhysd/actionlint/cmd/actionlint ;;
*) echo "unknown linter $1: want golangci-lint or actionlint" >&2 && exit 2 ;;
esac
mkdir -p "$bin"
if [ "$1" = actionlint ] && command -v micromamba >/dev/null; then
  prefix=$(mktemp -d)
  trap 'rm -rf "$prefix"' EXIT
  micromamba create --quiet --yes --no-deps --prefix "$prefix/env" --channel conda-forge "$1=$version"
  install "$prefix/env/bin/$1" "$bin/$1"
else
  GOBIN=$bin go install "$package@v$version"
fi
