#!/usr/bin/env bash
# Each driver of docs/guides/applications.md logs in with a password, with the options that the guide gives it, as the first client of
# its account at a gateway that has just started: in a new cluster, and again after a restart.
# Usage: tests/drivers/first-login.sh DIRECTORY [DRIVER...]
#
# DIRECTORY has mysql-connector-j.jar (9.1.0), and gets Node's packages. Debian has the other drivers:
# mariadb-client default-jdk-headless libmariadb-java python3-pymysql python3-mysqldb php-cli php-mysql ruby-mysql2
# Debian lacks MySQL's own client. It is tested if `make mysqld` has installed it, or if MYSQL_CLIENT names it.
# shellcheck disable=SC2016 # the programs read their environment themselves
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
bin=$(cd "$here/../.." && pwd)/bin
scree=${SCREE_BIN:-$bin/scree}
packages=$(cd "${1:?the directory with mysql-connector-j.jar}" && pwd)
shift
mysql_client=${MYSQL_CLIENT:-$bin/.mysql/bin/mysql}
all='connector_j mariadb go_sql_driver pymysql mysqlclient mysqlnd node_mysql2 ruby_mysql2 mariadb_java mariadb_node'
if [ -x "$mysql_client" ]; then all+=' mysql'; else echo "mysql is not tested: there is no $mysql_client"; fi
drivers=${*:-$all}
work=$(mktemp -d)
export PORT=4710 PASSWORD='a long password' ACCOUNT

server=
stop() {
  [ -z "$server" ] || { kill "$server"; wait "$server" 2>/dev/null || true; }
  server=
}
trap 'stop; rm -rf "$work"' EXIT

sql() { "$scree" sql --port "$PORT" -e "$1" >/dev/null; }

start() {
  "$scree" playground --port-offset 710 --data-dir "$work/data" >"$work/scree.log" 2>&1 &
  server=$!
  until sql 'SELECT 1' 2>/dev/null; do
    kill -0 "$server" || { cat "$work/scree.log"; exit 1; }
  done
}

jdbc() { java -cp "$1" "$here/login/Login.java" "$2"; }
node_with() { # PACKAGE PROGRAM
  npm install --silent --prefix "$packages/login" --ignore-scripts --no-audit --no-fund "$1" &&
    NODE_PATH=$packages/login/node_modules node -e 'const { PORT, ACCOUNT, PASSWORD } = process.env,
      options = { host: "127.0.0.1", port: +PORT, user: ACCOUNT, password: PASSWORD, allowPublicKeyRetrieval: true };'"$2"
}
python_with() {
  /usr/bin/python3 -c "import $1 as driver"'
from os import environ as e
cursor = driver.connect(host="127.0.0.1", port=int(e["PORT"]), user=e["ACCOUNT"], password=e["PASSWORD"]).cursor()
cursor.execute("SELECT CURRENT_USER()")
print(cursor.fetchone()[0])'
}
client() { MYSQL_PWD=$PASSWORD command "$1" --no-defaults -h 127.0.0.1 -P "$PORT" -u "$ACCOUNT" -NBe 'SELECT CURRENT_USER()'; }

# Each driver prints CURRENT_USER().
connector_j() { jdbc "$packages/mysql-connector-j.jar" "jdbc:mysql://127.0.0.1:$PORT/"; }
mariadb_java() { jdbc /usr/share/java/mariadb-java-client.jar "jdbc:mariadb://127.0.0.1:$PORT/?allowPublicKeyRetrieval=true"; }
mysql() { client "$mysql_client"; }
mariadb() { client mariadb; }
go_sql_driver() { go -C "$here" run login/login.go; }
pymysql() { python_with pymysql; }
mysqlclient() { python_with MySQLdb; }
mysqlnd() {
  php -r '$db = new PDO("mysql:host=127.0.0.1;port=" . getenv("PORT"), getenv("ACCOUNT"), getenv("PASSWORD"));
    echo $db->query("SELECT CURRENT_USER()")->fetchColumn();'
}
ruby_mysql2() {
  ruby -r mysql2 -e 'db = Mysql2::Client.new(host: "127.0.0.1", port: ENV["PORT"], username: ENV["ACCOUNT"], password: ENV["PASSWORD"])
    puts db.query("SELECT CURRENT_USER() AS u").first["u"]'
}
node_mysql2() {
  node_with mysql2@3 'require("mysql2/promise").createConnection(options)
    .then(async db => { console.log((await db.query("SELECT CURRENT_USER() AS u"))[0][0].u); await db.end() })'
}
mariadb_node() {
  node_with mariadb@3 'require("mariadb").createConnection(options)
    .then(async db => { console.log((await db.query("SELECT CURRENT_USER() AS u"))[0].u); await db.end() })'
}

failed=0
for round in new restarted; do
  start
  for ACCOUNT in $drivers; do
    sql "CREATE USER IF NOT EXISTS $ACCOUNT IDENTIFIED BY '$PASSWORD'"
    if answer=$("$ACCOUNT" 2>"$work/errors") && [ "$answer" = "$ACCOUNT@%" ]; then
      echo "$round: $ACCOUNT logs in"
    else
      echo "$round: $ACCOUNT FAILED: $answer $(head -n 5 "$work/errors")"
      failed=1
    fi
  done
  stop
done
exit $failed
