#!/bin/bash
# Records columnar-N.tar.zst and columnar-N.expected for TestUpgradeColumnar, with the binary of the release that introduced format N of
# columnar files. Usage: record-columnar.sh SCREE N PORT_OFFSET
set -euo pipefail
scree=$(realpath "$1") name=columnar-$2 offset=$3 dir=$(mktemp -d)
cd "$(dirname "$0")"
TZ=UTC "$scree" playground --compatibility mysql --data-dir "$dir" --port-offset "$offset" &
trap 'jobs -pr | xargs -r kill -9; rm -rf "$dir"' EXIT
sql() { "$scree" sql --port $((4000 + offset)) -NB "$@"; }
until sql -e 'DO 1'; do
	kill -0 $!
	sleep 1
done
sql -e "SET GLOBAL time_zone = '+00:00'"
sql <"$name.sql"
until [ "$(sql -e "SELECT coverage = 1 AND delta_rows = 0 AND column_count >= 8 FROM information_schema.columnar_replicas
	WHERE table_name = 'events'")" = 1 ]; do
	while read -r query; do
		echo "> $query"
		sql -e "$query"
	done <"$name.queries" >"$name.expected"
	sleep 1
done
kill $!
wait
(cd "$dir" && tar -c --exclude space_placeholder_file --exclude '*.tmp' --exclude LOCK pd store-*) | zstd -19 -f -o "$name.tar.zst"
