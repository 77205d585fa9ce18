#!/bin/bash
# Records format-N.tar.zst and format-N.expected for TestUpgrade, with the binary of the release that introduced format N.
# Usage: record-format.sh SCREE N STORES PORT_OFFSET. Format 6 has one store, and format 7 has three.
set -euo pipefail
scree=$(realpath "$1") format=$2 stores=$3 offset=$4 dir=$(mktemp -d)
cd "$(dirname "$0")"
"$scree" playground --data-dir "$dir" --stores "$stores" --port-offset "$offset" &
trap 'jobs -pr | xargs -r kill -9; rm -rf "$dir"' EXIT
sql() { "$scree" sql --port $((4000 + offset)) -NB "$@"; }
# Each added replica raises the configuration version by two.
until sql -e 'DO 1' && "$scree" ctl --pd 127.0.0.1:$((2379 + offset)) regions --format json | grep "\.$((2 * stores - 1))\""; do
	kill -0 $!
	sleep 1
done
for n in $(seq "$format"); do
	if [ -f "format-$n.sql" ]; then sql <"format-$n.sql"; fi
done
while read -r query; do
	echo "> $query"
	sql -e "$query"
done <"format-$format.queries" >"format-$format.expected"
kill -9 $!
wait
(cd "$dir" && tar -c --exclude space_placeholder_file --exclude '*.tmp' --exclude LOCK pd store-*) | zstd -19 -f -o "format-$format.tar.zst"
