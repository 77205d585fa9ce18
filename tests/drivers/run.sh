#!/usr/bin/env bash
# Runs the test suites that MySQL's drivers and ORMs bring along against bin/scree, and fails for a test that fails here and is not in
# the list of known ones. A suite's output is kept in DIRECTORY/SUITE.log. Usage: tests/drivers/run.sh DIRECTORY [SUITE...]
#
# DIRECTORY holds the sources of the suites, in these folders. The lists of known failures are for these versions:
#
#   go-sql-driver  go-sql-driver/mysql       mysql2     sidorares/node-mysql2
#   pymysql        PyMySQL/PyMySQL           sequelize  sequelize/sequelize 6.37.8
#   sqlalchemy     sqlalchemy/sqlalchemy 1.4 django     django/django 3.2.25
#   langchain      empty: it is installed from npm
#
# Python's need pytest and PyMySQL, Django's
# what Debian's python3-django and python3-mysqldb need, Node's get their packages from npm. The last three take about 20 minutes on two cores.
set -euo pipefail

# packages has npm install what a suite needs: what its package.json lists for development are databases and linters, too.
packages() { # CHECKOUT PACKAGE...
  [ -d "$1" ] && [ ! -e "$1/node_modules/.complete" ] || return 0
  [ ! -e "$1/package.json" ] || (cd "$1" && npm pkg delete devDependencies) # --omit=dev would omit the named ones too
  (cd "$1" && npm install --ignore-scripts --no-save --no-package-lock --no-audit --no-fund "${@:2}" && touch node_modules/.complete)
}

# LangChain has no checkout: its released package is tested. Its peers are the clients of all services that it supports.
langchain_packages() { packages "$1" --legacy-peer-deps --prefix . @langchain/community@1.1.29 @langchain/core@1 mariadb@3; }

# Tests must not reach other hosts. As root they get a network of their own, with nothing but loopback.
if [ "$(id -u)" = 0 ] && [ -z "${OWN_NETWORK:-}" ]; then
  [ ! -d "${1:?the directory with the checkouts}/go-sql-driver" ] || (cd "$1/go-sql-driver" && go mod download)
  packages "$1/mysql2" poku@4 tsx@4 assert-diff@3 error-stack-parser@2 portfinder@1
  packages "$1/sequelize" chai@4 chai-as-promised@7 chai-datetime@1 cls-hooked@4 copyfiles@2 delay@5 esbuild@0.14.3 fast-glob@3 fs-jetpack@4 js-combinatorics@0.6 \
    mocha@7 module-alias@2 mysql2@3 node-hook@1 p-map@4 p-props@4 p-settle@4 p-timeout@4 rimraf@3 sinon@12 sinon-chai@3 source-map-support@0.5 typescript@4
  langchain_packages "$1/langchain"
  exec env OWN_NETWORK=1 unshare --net bash -c 'ip link set lo up && exec "$0" "$@"' "$0" "$@"
fi

here=$(cd "$(dirname "$0")" && pwd)
scree=$(cd "$here/../.." && pwd)/bin/scree
checkouts=$(cd "${1:?the directory with the checkouts}" && pwd)
shift
work=$(mktemp -d)
port=4700

server=
stop() {
  [ -z "$server" ] || { kill "$server"; wait "$server" 2>/dev/null || true; }
  server=
}
trap 'stop; rm -rf "$work"' EXIT

sql() { "$scree" sql --port "$port" -e "$1"; }

# start begins a new cluster for a suite.
start() {
  stop
  rm -rf "$work/data"
  "$scree" playground --port-offset 700 --data-dir "$work/data" >"$work/scree.log" 2>&1 &
  server=$!
  until sql 'SELECT 1' >/dev/null 2>&1; do
    kill -0 "$server" || { cat "$work/scree.log"; exit 1; }
  done
  for db in gotest test1 test2 alchemy test_schema test_schema_2 sequelize_test django django2; do sql "CREATE DATABASE $db" >/dev/null; done
}

# Each suite prints the names of the tests that failed.
go-sql-driver() {
  MYSQL_TEST_ADDR=127.0.0.1:$port MYSQL_TEST_USER=root MYSQL_TEST_PASS='' MYSQL_TEST_DBNAME=gotest MYSQL_TEST_PROT=tcp \
    go test -count 1 -skip TestConnectorReturnsTimeout . >"$work/out" 2>&1 || true
  grep -q '^\(ok\|FAIL\)' "$work/out" && sed -n 's/^--- FAIL: \([^ ]*\).*/\1/p' "$work/out"
}

pymysql() {
  cat >pymysql/tests/databases.json <<JSON
[{"host": "127.0.0.1", "port": $port, "user": "root", "password": "", "database": "test1", "use_unicode": true, "local_infile": true},
 {"host": "127.0.0.1", "port": $port, "user": "root", "password": "", "database": "test2"}]
JSON
  pytest_failures pymysql/tests
}

sqlalchemy() { PYTHONPATH=lib pytest_failures --dburi "mysql+pymysql://root:@127.0.0.1:$port/alchemy" test/dialect/test_suite.py; }

pytest_failures() {
  /usr/bin/python3 -m pytest -q -rfE -p no:cacheprovider --maxfail=1000 "$@" >"$work/out" 2>&1 || true
  grep -q ' passed' "$work/out" && sed -nE 's/^(FAILED|ERROR) [^:]*::([^ []*).*/\2/p' "$work/out" | sed -E 's/_mysql\+pymysql_[0-9_]*//'
}

# Each file is a program.
mysql2() {
  export MYSQL_HOST=127.0.0.1 MYSQL_PORT=$port MYSQL_USER=root MYSQL_DATABASE=test
  find test/integration -name '*.test.*ts' | sort | xargs -P 2 -I{} bash -c 'timeout 120 node --import tsx "{}" >/dev/null 2>&1 && echo "ok {}" || echo "not ok {}"' >"$work/files"
  echo "$(grep -c '^ok' "$work/files") passed, $(grep -c '^not' "$work/files") failed" >"$work/out"
  sed -nE 's/^not ok .*\/(.*)\.test\..*/\1/p' "$work/files"
}

sequelize() {
  local others=()
  for dialect in postgres sqlite mssql db2 oracle snowflake; do others+=(--ignore "test/integration/dialects/$dialect/**/*"); done
  # Without TLS, mysql2 does not fetch the public key that caching_sha2_password needs.
  sql "CREATE USER sequelize_test IDENTIFIED WITH mysql_native_password BY 'sequelize_test'; GRANT ALL ON *.* TO sequelize_test" >/dev/null
  { [ -d lib ] || node build.js; } >"$work/out" 2>&1
  DIALECT=mysql SEQ_PORT=$port npx mocha -r ./test/registerEsbuild --reporter json "${others[@]}" 'test/integration/**/*.test.[tj]s' >"$work/json" 2>>"$work/out" || true
  node -e '
    const text = require("fs").readFileSync(process.argv[1], "utf8"), { stats, failures } = JSON.parse(text.slice(text.indexOf("{\n  \"stats\"")));
    require("fs").writeFileSync(process.argv[2], `${JSON.stringify(failures, null, 1)}\n${stats.passes} passed, ${stats.failures} failed\n`);
    for (const f of failures) console.log(f.fullTitle);' "$work/json" "$work/out"
}

# The parts of the suite that are about databases.
django() {
  # shellcheck disable=SC2046 # one word a part
  (cd tests && PORT=$port PYTHONPATH=..:$here/django /usr/bin/python3 runtests.py --settings settings --noinput --parallel 1 $(cat "$here/django/labels")) >"$work/out" 2>&1 || true
  sed -nE 's/^(FAIL|ERROR): ([^ ]+) \(([^)]+)\).*/\3.\2/p' "$work/out" | sed -E 's/\.([^.]+)\.\1$/.\1/' | sort -u >"$work/failed"
  local ran
  ran=$(sed -nE 's/^Ran ([0-9]+) tests.*/\1/p' "$work/out")
  [ -n "$ran" ] && echo "$((ran - $(wc -l <"$work/failed"))) passed or skipped, $(wc -l <"$work/failed") failed" >>"$work/out" && cat "$work/failed"
}

langchain() {
  langchain_packages . >"$work/out" 2>&1
  cp "$here/langchain/store.test.mjs" .
  PORT=$port node --test --test-reporter tap store.test.mjs >"$work/out" 2>&1 || true
  sed -nE 's/^not ok [0-9]+ - //p' "$work/out"
  grep -q '^ok' "$work/out" && echo "$(grep -c '^ok' "$work/out") passed, $(grep -c '^not ok' "$work/out") failed" >"$work/summary" &&
    cat "$work/summary" >>"$work/out"
}

unexpected=0
for suite in "${@:-go-sql-driver pymysql sqlalchemy mysql2 sequelize django langchain}"; do
  for name in $suite; do
    start
    failed=$(cd "$checkouts/$name" && "$name" | sort -u) || { tail -n 20 "$work/out"; echo "$name did not run"; exit 1; }
    known=$(sed 's/  *#.*//' "$here/known/$name" | sort -u)
    new=$(comm -23 <(echo "$failed") <(echo "$known"))
    passing=$(comm -13 <(echo "$failed") <(echo "$known"))
    cp "$work/out" "$checkouts/$name.log"
    summary=$(grep -E ' passed|^(ok|FAIL)' "$work/out" | tail -n 1)
    echo "$name: $summary; not known before: ${new:-none}"
    [ -z "$passing" ] || echo "$name: known, but did not fail: $passing"
    [ -z "$new" ] || unexpected=1
  done
done
exit $unexpected
