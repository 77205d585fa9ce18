#!/usr/bin/env bash
# Installs the programs that the tests of this directory run, from Debian 12. It needs root.
set -euo pipefail
apt-get -q update
apt-get -qy install --no-install-recommends percona-toolkit prometheus-mysqld-exporter skeema mydumper mysqltuner mariadb-client \
  libdbd-mariadb-perl libterm-readkey-perl
