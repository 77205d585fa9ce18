#!/usr/bin/env bash
# Installs applications on bin/scree and, beside it, on MariaDB: their installation and upgrades, and some work with them. Both have to print the
# same and to end with the same schema. Then the database is dumped, loaded into an empty one and dumped again, and loaded into MariaDB:
# all are to be equal. Usage: tests/applications/run.sh DIRECTORY [APPLICATION...]
#
# DIRECTORY takes the downloads (install.sh), about 1.5 GB, and each application's output on Scree (APPLICATION.log).
# It needs root, Debian 12's apt-get, node, npm and go. The applications run in a network of
# their own, with nothing but loopback, and in a root directory made of their packages: nothing is installed on this machine. Prisma is
# missing: its package downloads the program that migrates, and its engine in WebAssembly knows no MySQL.
set -euo pipefail
source "$(dirname "$0")/common.sh"
copy=loaded_again

dump() { in_root mariadb-dump --no-defaults -h127.0.0.1 -P"${port[$1]}" -uroot --skip-dump-date --routines "${@:2}"; }

fail() { # WHAT FILE: prints the end of an output, or the beginning of a diff
  echo "$name: $1"
  case $2 in */diff) head -n 40 "$2" ;; *) tail -n 20 "$2" ;; esac | cut -c 1-300 | sed 's/^/  /'
  failed=1
}

fill() { client "$1" -e "DROP DATABASE IF EXISTS $2; CREATE DATABASE $2 CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci"; }

# same WHAT A B compares two files, without the differences that are known of this application.
same() {
  local known=$here/known/$name
  [ -e "$known" ] || known=/dev/null
  diff <(grep -vEf <(sed 's/  *# .*//' "$known") "$2") <(grep -vEf <(sed 's/  *# .*//' "$known") "$3") >"$work/diff" || fail "$1 (< $(basename "$2"), > $(basename "$3"))" "$work/diff"
}

schema() { client "$1" -N -B "$2" <"$here/schema.sql" | perl "$here/normalise.pl"; }

# dumps compares a dump with that of the database it is loaded into, here and in MariaDB.
dumps() {
  dump scree "$name" >"$work/first"
  for server in scree mariadb; do
    fill "$server" $copy
    client "$server" $copy <"$work/first" 2>"$work/errors" || { fail "the dump does not load into $server" "$work/errors"; return; }
  done
  dump scree $copy | sed "s/$copy/$name/g" >"$work/second"
  cmp -s "$work/first" "$work/second" || { diff "$work/first" "$work/second" >"$work/diff" || true; fail "the second dump differs" "$work/diff"; }
  local rows=(--no-create-info --skip-triggers --skip-routines --complete-insert --order-by-primary --skip-extended-insert --skip-comments --hex-blob)
  dump scree "${rows[@]}" "$name" >"$work/rows.scree"
  dump mariadb "${rows[@]}" $copy >"$work/rows.mariadb"
  same "rows differ in MariaDB" "$work/rows.mariadb" "$work/rows.scree"
  schema mariadb $copy >"$work/loaded.mariadb"
  same "the schema differs that is loaded into MariaDB" "$work/loaded.mariadb" "$work/schema.scree"
  # mydumper 0.10 leaves out columns whose default is an expression, as with MySQL 8.4. Slurm has them in a unique key.
  if [ "$name" != slurm ]; then mydumper; fi
}

# mydumper does the same with a directory of files.
mydumper() {
  local where=(--host 127.0.0.1 --port "${port[scree]}" --user root)
  for step in one two; do
    in_root mydumper "${where[@]}" --database "$([ $step = one ] && echo "$name" || echo $copy)" --outputdir "/run/data/$step" --no-locks 2>"$work/errors" ||
      { fail "mydumper failed" "$work/errors"; break; }
    [ $step = two ] && break
    fill scree $copy
    in_root myloader "${where[@]}" --directory /run/data/one --source-db "$name" --database $copy --overwrite-tables 2>"$work/errors" || { fail "myloader failed" "$work/errors"; break; }
  done
  if [ -d "$work/two" ]; then
    rm -f "$work"/{one,two}/metadata "$work"/{one,two}/*-schema-create.sql # times, and the character set of the database
    (cd "$work/two" && for f in $copy*; do mv "$f" "$name${f#"$copy"}"; done)
    diff -r "$work/one" "$work/two" >"$work/diff" || fail "mydumper's second dump differs" "$work/diff"
  fi
  rm -rf "$work/one" "$work/two"
}

wordpress() { in_root php8.2 /applications/wordpress.php "$2" "$3"; }

mediawiki() {
  local m=/usr/share/mediawiki/maintenance conf=/run/data/mediawiki-$1
  mkdir -p "$work/mediawiki-$1"
  in_root php8.2 $m/install.php --confpath "$conf" --dbserver "127.0.0.1:$2" --dbname "$3" --dbuser root --dbpass '' --pass 'Secret-pass-1' \
    --server http://127.0.0.1 --scriptpath /w --with-extensions Wiki Admin
  in_root php8.2 /applications/mediawiki.php --conf "$conf/LocalSettings.php"
  in_root php8.2 $m/update.php --quick --conf "$conf/LocalSettings.php" | grep -v '^Done.* in '
}

# The tables that phpMyAdmin keeps for its users, as Debian makes them, and its upgrades: statements that come too late fail.
phpmyadmin() {
  local data=$root/usr/share/dbconfig-common/data/phpmyadmin
  # shellcheck disable=SC2046 # file names without spaces
  statements "$@" "$data/install/mysql" $(ls "$data"/upgrade/mysql/* | sort -V) "$root"/usr/share/phpmyadmin/sql/upgrade*.sql
}

roundcube() {
  local php="in_root php8.2 /usr/share/roundcube/bin"
  statements "$@" "$root/usr/share/roundcube/SQL/mysql.initial.sql" "$root"/usr/share/roundcube/SQL/mysql/*.sql
  echo "<?php \$config['db_dsnw'] = 'mysql://root@127.0.0.1:$2/$3'; \$config['log_driver'] = 'stdout'; \$config['des_key'] = 'rcmail-!24ByteDESkey*Str';" >"$root/etc/roundcube/config.inc.php"
  client "$1" "$3" -e "INSERT INTO users (username, mail_host, created) VALUES ('ann', 'localhost', NOW()), ('bob', 'localhost', NOW());
    INSERT INTO contacts (user_id, changed, name, email, vcard) VALUES (1, '2024-01-01', 'Grüße', 'a@example.com', 'BEGIN:VCARD'), (2, '2020-01-01', 'x', '', '');
    UPDATE contacts SET del = 1 WHERE user_id = 2"
  client "$1" "$3" -e "UPDATE system SET value = '2020122900' WHERE name = 'roundcube-version'"
  $php/updatedb.sh --package=roundcube --dir=/usr/share/roundcube/SQL 2>&1 || true
  $php/indexcontacts.sh
  $php/moduserprefs.sh --user=1 --type=string language de_DE
  $php/cleandb.sh --days=7
  $php/deluser.sh --host=localhost bob
  client "$1" "$3" -N -B -e "SELECT user_id, username, preferences, language FROM users; SELECT contact_id, name, words FROM contacts"
}

cacti() {
  local cli="in_root php8.2 /usr/share/cacti/cli"
  client "$1" "$3" <"$root/usr/share/doc/cacti/cacti.sql"
  mkdir -p "$root/etc/cacti" "$root/var/log/cacti"
  sed "s/_DBC_DBNAME_/$3/; s/_DBC_DBSERVER_/127.0.0.1/; s/_DBC_DBUSER_/root/; s/_DBC_DBPASS_//; s/_DBC_DBPORT_/$2/" \
    "$root/usr/share/cacti/conf_templates/debian.php.dist" >"$root/etc/cacti/debian.php"
  # This upgrade recognizes a type by its display width, which MySQL 8.4 does not show. It would then do other work than on MariaDB.
  sed -i "s|strpos(\(.attribs\['Type'\]\), 'int(10) unsigned') !== false|preg_match('/^int(.10.)? unsigned/', \1)|" \
    "$root/usr/share/cacti/site/install/upgrades/1_2_17.php"
  $cli/install_cacti.php --accept-eula --install --force | sed -E 's/(20[0-9-]+ )?[0-9]+:[0-9]+:[0-9]+//g'
  $cli/add_device.php --description=one --ip=127.0.0.1 --template=1 --version=0 --avail=none
  $cli/add_tree.php --type=tree --name=Trees --sort-method=alpha
  $cli/repair_database.php
  $cli/upgrade_database.php --forcever=1.0.0 --debug
}

# statements runs SQL files to their end, and prints the errors: their numbers and lines are to be the same.
statements() { # SERVER PORT DATABASE FILE...
  cat "${@:4}" | client "$1" -f "$3" 2>&1 | sed -n 's/^ERROR \([0-9]*\) ([^)]*) at line \([0-9]*\):.*/error \1 at line \2/p'
}

django() { in_root /usr/bin/python3 /applications/django/operations.py "$2" "$3"; }
activerecord() { in_root LANG=C.UTF-8 ruby3.1 /applications/activerecord.rb "$2" "$3"; }
slurm() { in_root /applications/slurm.sh "$2" "$3"; }
golang() { "$downloads/golang" "$2" "$3"; }
javascript() { SERVER=$1 NODE_PATH=$downloads/node/node_modules node "$here/node/$name.js" "$2" "$3"; }
knex() { javascript "$@"; }
sequelize() { javascript "$@"; }
typeorm() { javascript "$@"; }

serve_mariadb
serve scree 4700 "$scree" playground --port-offset 700 --data-dir "$work/scree"
await_servers
# MariaDB's default, so that schemas can be compared and dumps load there. It lacks MySQL's utf8mb4_0900_ai_ci.
client scree -e 'SET GLOBAL default_collation_for_utf8mb4 = utf8mb4_general_ci'
passed=0 failures=0
for name in ${*:-wordpress mediawiki phpmyadmin roundcube cacti slurm django activerecord golang knex sequelize typeorm}; do
  failed=0
  for server in mariadb scree; do
    fill "$server" "$name"
    "$name" "$server" "${port[$server]}" "$name" >"$work/output.$server" 2>&1 || fail "failed on $server" "$work/output.$server"
    schema "$server" "$name" >"$work/schema.$server"
  done
  cp "$work/output.scree" "$downloads/$name.log"
  sed -i -E 's/\b((small|medium|big)?int)\([0-9]+\)/\1/gI' "$work"/output.* # MySQL 8.4 has no display widths
  same "prints something else" "$work/output.mariadb" "$work/output.scree"
  same "schemas differ" "$work/schema.mariadb" "$work/schema.scree"
  dumps
  if [ $failed = 0 ]; then echo "$name: same, with $(wc -l <"$work/schema.scree") parts of a schema and a dump of $(wc -l <"$work/first") lines"; fi
  passed=$((passed + 1 - failed)) failures=$((failures + failed))
done
echo "$passed passed, $failures failed"
[ $failures = 0 ]
