#!/usr/bin/env bash
# Reports the serial shares of a node with GOMAXPROCS=32; see tests/cmd/serial. Needs sysbench; `make serial` builds the rest.
#
#   WORKLOADS    some of: one_region write_only point_select tpcc load index
#   NODES        1 for a playground, or 3 for a cluster whose first node has all clients
#   CONNECTIONS  of write_only; several numbers give several reports
#   DURATION     of each profile, in seconds
#   PROFILES     a directory in which to keep the profiles
set -euo pipefail
offset=${PORT_OFFSET:-700}
port=$((4000 + offset))
duration=${DURATION:-20}
warmup=8 # seconds in which the compactions of the preparation end
dir=$(mktemp -d)
servers=()
trap 'touch "$dir/done"; kill "${servers[@]}"; wait; rm -rf "$dir"' EXIT

# start NUMBER ROLE ARGUMENT... starts a server.
start() {
  GOMAXPROCS=32 bin/scree "${@:2}" --data-dir "$dir/$1" --port-offset $((offset + 100 * $1)) \
    --graceful-wait-before-shutdown 0s >"$dir/$1.log" 2>&1 &
  servers+=($!)
}
sql() { bin/scree sql -P "$port" -e "$1" >/dev/null; }

if [ "${NODES:-1}" = 1 ]; then
  start 0 playground
else
  for i in 0 1 2; do
    start $i node --join "127.0.0.1:$((2379 + offset)),127.0.0.1:$((2479 + offset)),127.0.0.1:$((2579 + offset))"
  done
fi
until sql 'CREATE DATABASE IF NOT EXISTS serial' 2>/dev/null; do
  kill -0 "${servers[@]}"
  sleep 0.2
done

# measure NAME STATEMENT COMMAND... repeats a command during one profile. The STATEMENT type counts transactions, unless it is empty.
measure() {
  echo "== $1"
  rm -f "$dir/done"
  (until [ -e "$dir/done" ]; do "${@:3}" >"$dir/client.log"; done) &
  local client=$!
  sleep "$warmup"
  bin/serial -seconds "$duration" -transactions "${2:+tidb_executor_statement_total{type=\"$2\"\}}" \
    -save "${PROFILES:-$dir}/$1.pprof" "http://127.0.0.1:$((10080 + offset))"
  touch "$dir/done"
  wait "$client"
}
# once COMMAND... runs a client that outlasts the profile, and does not repeat it.
once() { "$@" && touch "$dir/done"; }

sysbench=(sysbench --mysql-host=127.0.0.1 --mysql-port="$port" --mysql-user=root --mysql-db=serial --tables=16 --table-size=20000
  --rand-type=uniform --time=$((warmup + duration + 1)))
tpcc=(bin/go-tpc tpcc -H 127.0.0.1 -P "$port" -U root -D serial --conn-params tls=false --warehouses 4)

# prepare_sysbench [split] creates the tables. Small tables share a region, so splits stand in for those of a large database.
prepare_sysbench() {
  "${sysbench[@]}" oltp_write_only cleanup >/dev/null
  "${sysbench[@]}" oltp_write_only prepare >/dev/null
  if [ -n "${1:-}" ]; then
    for i in $(seq 16); do sql "SPLIT TABLE serial.sbtest$i BETWEEN (0) AND (20000) REGIONS 4"; done
  fi
}
load() {
  [ -e "$dir/rows.csv" ] || awk 'BEGIN {
    for (i = 1; i <= 2000000; i++) printf "%d,%d,%.16f%.16f,%.16f\n", i, rand() * 1e9, rand(), rand(), rand() }' >"$dir/rows.csv"
  sql "DROP TABLE IF EXISTS serial.t; CREATE TABLE serial.t (id BIGINT PRIMARY KEY, k INT, c VARCHAR(120), pad VARCHAR(60));
    LOAD DATA LOCAL INFILE '$dir/rows.csv' INTO TABLE serial.t FIELDS TERMINATED BY ','"
}

for workload in ${WORKLOADS:-one_region write_only point_select tpcc load index}; do
  case $workload in
  one_region)
    prepare_sysbench
    measure one_region Commit once "${sysbench[@]}" --threads=64 oltp_write_only run
    ;;
  write_only)
    prepare_sysbench split
    for n in ${CONNECTIONS:-8 64 512}; do
      measure "write_only-$n" Commit once "${sysbench[@]}" --threads="$n" oltp_write_only run
    done
    ;;
  point_select)
    prepare_sysbench split
    measure point_select Select once "${sysbench[@]}" --threads=64 oltp_point_select run
    ;;
  tpcc)
    "${tpcc[@]}" -T 4 prepare --no-check >/dev/null
    for table in customer stock orders new_order order_line; do
      sql "SPLIT TABLE serial.$table BY (1), (2), (3), (4); ANALYZE TABLE serial.$table"
    done
    measure tpcc Commit once "${tpcc[@]}" -T 32 run --time $((warmup + duration + 1))s
    ;;
  load)
    load
    measure load '' load
    ;;
  index)
    load
    sql 'SPLIT TABLE serial.t BETWEEN (0) AND (2000000) REGIONS 32'
    measure index '' sql 'CREATE INDEX k ON serial.t (k); DROP INDEX k ON serial.t'
    ;;
  *)
    echo "unknown workload $workload" >&2
    exit 2
    ;;
  esac
done
