#!/usr/bin/env bash
# Runs applications in six processes at once: on three nodes, and on a reference server. The time zone is not UTC,
# and the account has privileges on one database only. Each query in concurrent/APPLICATION.sql counts the violations of an invariant, and
# none may have any. Usage: tests/applications/concurrent.sh DIRECTORY [APPLICATION...]
#
# The reference is MariaDB, or MySQL with MYSQLD=path. ROUNDS multiplies the work. run.sh says what is needed.
set -euo pipefail
source "$(dirname "$0")/common.sh"
export TZ=America/New_York
workers=6 rounds=${ROUNDS:-1} reference=mariadb

if [ -n "${MYSQLD:-}" ]; then
  reference=mysql
  mysqld=("$MYSQLD" --no-defaults --user=root --datadir="$work/mysql")
  "${mysqld[@]}" --initialize-insecure 2>"$work/install.log" || { cat "$work/install.log"; exit 1; }
  serve mysql 3306 "${mysqld[@]}" --socket="$work/socket" --bind-address=127.0.0.1 --mysqlx=OFF
else
  serve_mariadb
fi
for i in 0 1 2; do
  serve "node$i" $((4000 + 100 * i)) "$scree" node --port-offset $((100 * i)) --data-dir "$work/node$i" --memory-limit 2GiB \
    --graceful-wait-before-shutdown 0s --join 127.0.0.1:2379,127.0.0.1:2479,127.0.0.1:2579
done
await_servers

# An application is called with PORT install, or with PORT WORKER. It prints a line for each operation, with its outcome.
activerecord() { in_root ruby3.1 /applications/concurrent/activerecord.rb "$@" $((150 * rounds)); }
mediawiki() {
  local conf=/run/data/mediawiki
  if [ "$2" = install ]; then
    rm -rf "$work/mediawiki" && mkdir "$work/mediawiki"
    in_root php8.2 /usr/share/mediawiki/maintenance/install.php --confpath $conf --dbserver "127.0.0.1:$1" --dbname app --dbuser app \
      --dbpass secret --pass 'Secret-pass-1' --server http://127.0.0.1 --scriptpath /w Wiki Admin
    echo '$wgDBserver = "127.0.0.1:" . getenv("PORT");' >>"$work/mediawiki/LocalSettings.php"
  fi
  in_root PORT="$1" php8.2 /applications/concurrent/mediawiki.php --conf $conf/LocalSettings.php "$2" $((20 * rounds))
}

run() { # TITLE SERVER...
  local title="$name on $1" at=("${@:2}") pids=() i ok=true
  client "$2" -e "DROP DATABASE IF EXISTS app; CREATE DATABASE app; CREATE USER IF NOT EXISTS app@'127.0.0.1' IDENTIFIED BY 'secret';
    GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, ALTER, DROP, INDEX, REFERENCES, LOCK TABLES ON app.* TO app@'127.0.0.1'"
  "$name" "${port[$2]}" install >"$work/install.log" 2>&1 || { echo "$title: not installed"; tail "$work/install.log"; return 1; }
  SECONDS=0
  for i in $(seq $workers); do
    "$name" "${port[${at[i % ${#at[@]}]}]}" "$i" >"$work/worker.$i" 2>&1 &
    pids+=($!)
  done
  for i in "${pids[@]}"; do wait "$i" || ok=false; done
  echo "$title: $SECONDS s"
  cat "$work"/worker.* | grep -vE '^(\s+from|#[0-9]+) ' | cut -c 1-200 | sort | uniq -c # without stack traces
  # @done is the number of operations that the application reported as successful.
  client "$2" -NB app --init-command "SET @done = $(cat "$work"/worker.* | grep -c ' done$')" <"$here/concurrent/$name.sql" >"$work/invariants" || ok=false
  if grep -v $'\t0$' "$work/invariants"; then ok=false; fi
  if $ok; then echo "$title: $(wc -l <"$work/invariants") invariants hold"; else echo "$title: FAILED"; fi
  $ok
}

failed=0
for name in ${*:-activerecord mediawiki}; do
  run $reference $reference || failed=1
  run scree node0 node1 node2 || failed=1
done
exit $failed
