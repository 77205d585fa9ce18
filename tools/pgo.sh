#!/usr/bin/env bash
# Records cmd/scree/oltp.pgo: CPU profiles of a playground under sysbench's write_only and under TPC-C. The profile names functions
# by package path, so record it again after moving or renaming hot code. Needs sysbench and curl; `make pgo` builds the rest.
set -euo pipefail
offset=${PORT_OFFSET:-700}
port=$((4000 + offset))
dir=$(mktemp -d)
bin/scree playground --data-dir "$dir/data" --port-offset "$offset" \
  --graceful-wait-before-shutdown 0s >"$dir/log" 2>&1 &
server=$!
trap 'kill "$server"; wait "$server" || true; rm -rf "$dir"' EXIT
until bin/scree sql -P "$port" -e 'CREATE DATABASE oltp' >/dev/null 2>&1; do
  kill -0 "$server"
  sleep 0.2
done

# record NAME COMMAND... profiles 10 of the 14 seconds for which the command runs.
record() {
  "${@:2}" >"$dir/$1.log" &
  local client=$!
  sleep 3
  curl -fsS -o "$dir/$1.pprof" "http://127.0.0.1:$((12321 + offset))/debug/pprof/profile?seconds=10"
  wait "$client"
}

sysbench=(sysbench oltp_write_only --mysql-host=127.0.0.1 --mysql-port="$port" --mysql-user=root --mysql-db=oltp
  --tables=4 --table-size=20000 --rand-type=uniform)
"${sysbench[@]}" prepare >/dev/null
record write "${sysbench[@]}" --threads=8 --time=14 run

tpcc=(bin/go-tpc tpcc -H 127.0.0.1 -P "$port" -U root -D oltp --conn-params tls=false --warehouses 1 -T 8)
"${tpcc[@]}" prepare --no-check >/dev/null
record tpcc "${tpcc[@]}" run --time 14s

go tool pprof -proto -output cmd/scree/oltp.pgo "$dir"/*.pprof
