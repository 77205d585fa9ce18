#!/usr/bin/env bash
# Writes at the highest rate to tables of ten times the memory limit, beside a stream of analytical queries, and prints whether
# latency and the backlogs level off. Needs sysbench and curl; `make steady` builds the rest.
#
#   MINUTES      of the run
#   MEMORY_MIB   the memory limit
set -euo pipefail
scree=${SCREE:-bin/scree} offset=${PORT_OFFSET:-700} minutes=${MINUTES:-30} memory=${MEMORY_MIB:-320}
port=$((4000 + offset)) tables=4 period=$((minutes * 6)) row_bytes=200
rows=$((10 * memory * 1024 * 1024 / row_bytes / tables))
dir=$(mktemp -d)
echo "memory-limit = \"${memory}MiB\"" >"$dir/scree.toml"
"$scree" playground --config "$dir/scree.toml" --data-dir "$dir/data" --port-offset "$offset" \
  --graceful-wait-before-shutdown 0s >"$dir/server.log" 2>&1 &
server=$!
trap 'touch "$dir/done"; kill $server; wait; rm -rf "$dir"' EXIT

sql() { "$scree" sql -P "$port" -e "$1" >/dev/null; }
until sql 'CREATE DATABASE steady' 2>/dev/null; do
  kill -0 $server
  sleep 0.2
done
awk -v rows=$rows 'BEGIN {
  for (i = 0; i < 9973; i++) for (j = 0; j < 6; j++) digits[i] = digits[i] sprintf("%010d", rand() * 1e10)
  for (i = 1; i <= rows; i++) print i "," int(rand() * rows) "," digits[int(rand() * 9973)] digits[i % 9973] "," digits[int(rand() * 9973)]
}' >"$dir/rows.csv"
for i in $(seq $tables); do
  sql "CREATE TABLE steady.sbtest$i (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL, KEY (k));
    LOAD DATA LOCAL INFILE '$dir/rows.csv' INTO TABLE steady.sbtest$i FIELDS TERMINATED BY ','"
done
rm "$dir/rows.csv"

touch "$dir/queries"
(until [ -e "$dir/done" ]; do
  sql "SELECT k % 100, COUNT(*), SUM(id) FROM steady.sbtest$((RANDOM % tables + 1)) WHERE id > $RANDOM GROUP BY 1"
  echo >>"$dir/queries"
  sleep 1
done) &
analyst=$!

# mebibytes PATTERN sums the matching metrics.
mebibytes() { curl -fs "http://127.0.0.1:$((20180 + offset))/metrics" | awk "/^$1/ { sum += \$2 } END { printf \"%.0f\", sum / 2^20 }"; }
echo '| minute | transactions a second | p99, ms | queries | compaction debt, MiB | deltas, MiB | resident, MiB |'
sysbench --mysql-host=127.0.0.1 --mysql-port="$port" --mysql-user=root --mysql-db=steady --tables=$tables --table-size=$rows \
  --rand-type=uniform --threads=64 --time=$((minutes * 60 + 1)) --report-interval=$period --percentile=99 oltp_write_only run |
  while read -r line; do
    if [[ $line == FATAL* ]]; then echo "$line" >&2; fi
    [[ $line =~ ^\[\ ([0-9]+)s.*tps:\ ([0-9]+).*99%\):\ ([0-9]+) ]] || continue
    echo "| $((BASH_REMATCH[1] / 60)) | ${BASH_REMATCH[2]} | ${BASH_REMATCH[3]} | $(wc -l <"$dir/queries") |" \
      "$(mebibytes tikv_engine_pending_compaction_bytes) | $(mebibytes 'scree_columnar_size_bytes.*delta') |" \
      "$(mebibytes process_resident_memory_bytes) |"
    : >"$dir/queries"
  done
touch "$dir/done"
wait $analyst
