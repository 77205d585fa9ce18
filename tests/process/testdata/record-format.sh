#!/bin/bash
# Records format-N.tar.zst and format-N.expected for TestUpgrade, with the binary of the release that introduced format N.
# Usage: record-format.sh SCREE N STORES PORT_OFFSET [MODE]. Format 7 has three stores, and the others have one.
# With a compatibility mode, it records MODE-N.tar.zst and MODE-N.expected, from format-N.sql alone.
set -euo pipefail
scree=$(realpath "$1") format=$2 stores=$3 offset=$4 mode=${5:-} dir=$(mktemp -d)
name=${mode:-format}-$format first=${mode:+$format}
cd "$(dirname "$0")"
"$scree" playground --data-dir "$dir" --stores "$stores" --port-offset "$offset" ${mode:+--compatibility "$mode"} &
trap 'jobs -pr | xargs -r kill -9; rm -rf "$dir"' EXIT
sql() { "$scree" sql --port $((4000 + offset)) -NB "$@"; }
# Each added replica raises the configuration version by two.
until sql -e 'DO 1' && "$scree" ctl --pd 127.0.0.1:$((2379 + offset)) regions --format json | grep "\.$((2 * stores - 1))\""; do
	kill -0 $!
	sleep 1
done
for n in $(seq "${first:-1}" "$format"); do
	if [ -f "format-$n.sql" ]; then sql <"format-$n.sql"; fi
done
while read -r query; do
	echo "> $query"
	sql -e "$query"
done <"format-$format.queries" >"$name.expected"
kill -9 $!
wait
(cd "$dir" && tar -c --exclude space_placeholder_file --exclude '*.tmp' --exclude LOCK pd store-*) | zstd -19 -f -o "$name.tar.zst"
