#!/usr/bin/env bash
# Clones the suites that run.sh runs, and downloads Connector/J for first-login.sh. Usage: tests/drivers/clone.sh DIRECTORY
set -euo pipefail
mkdir -p "${1:?the directory for the checkouts}"
cd "$1"
mkdir -p langchain # run.sh installs it from npm
[ -f mysql-connector-j.jar ] ||
  curl -fsSL -o mysql-connector-j.jar https://repo.maven.apache.org/maven2/com/mysql/mysql-connector-j/9.1.0/mysql-connector-j-9.1.0.jar
while read -r name repository ref; do
  [ -d "$name" ] || git clone --quiet --depth 1 ${ref:+--branch "$ref"} "https://github.com/$repository" "$name"
done <<SUITES
go-sql-driver go-sql-driver/mysql
pymysql PyMySQL/PyMySQL
sqlalchemy sqlalchemy/sqlalchemy rel_1_4
mysql2 sidorares/node-mysql2
sequelize sequelize/sequelize v6.37.8
django django/django 3.2.25
SUITES
