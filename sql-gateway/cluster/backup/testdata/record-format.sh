#!/bin/bash
# Records the backup location format-N and the time format-N.time for TestRestoreFormats, with a release that writes format N.
# Usage: record-format.sh SCREE N PORT_OFFSET
set -euo pipefail
scree=$(realpath "$1") format=$2 offset=$3 dir=$(mktemp -d)
cd "$(dirname "$0")"
"$scree" playground --data-dir "$dir" --port-offset "$offset" &
trap 'jobs -pr | xargs -r kill -9; rm -rf "$dir"' EXIT
sql() { "$scree" sql --port $((4000 + offset)) -NB -e "$1"; }
backup() { "$scree" backup "$@" --pd 127.0.0.1:$((2379 + offset)); }
until sql 'CREATE TABLE test.t (id INT PRIMARY KEY); INSERT INTO test.t VALUES (1)'; do
	kill -0 $!
	sleep 1
done
rm -rf "format-$format"
backup log "format-$format" --once
sql 'INSERT INTO test.t VALUES (2)'
sql 'BEGIN; SELECT 1 FROM test.t WHERE id = 0; SELECT @@tidb_current_ts' >"format-$format.time"
sql 'INSERT INTO test.t VALUES (3)'
backup log "format-$format" --once
backup "format-$format/later"
sql 'INSERT INTO test.t VALUES (4); DELETE FROM test.t WHERE id = 1'
backup log "format-$format" --once
