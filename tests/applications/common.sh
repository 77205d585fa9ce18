# shellcheck shell=bash
# Sourced by run.sh and concurrent.sh. It installs the applications in the directory $1, and runs the script again in a network and with
# mounts of its own.
here=$(cd "$(dirname "$0")" && pwd)
if [ -z "${OWN_NETWORK:-}" ]; then
  [ "$(id -u)" = 0 ] || { echo "applications need root, for a network and a root directory of their own" >&2; exit 1; }
  "$here/install.sh" "${1:?the directory for the applications}"
  exec env OWN_NETWORK=1 unshare --net --mount bash -c 'ip link set lo up && exec "$0" "$@"' "$0" "$@"
fi

scree=$(cd "$here/../.." && pwd)/bin/scree
cd "$1"
shift
downloads=$PWD root=$PWD/debian work=$(mktemp -d)
declare -A port
servers=() # process IDs
trap 'kill "${servers[@]}"; wait 2>/dev/null || true; rm -rf "$work"' EXIT

ip address add 127.0.0.2/8 dev lo # with 127.0.0.1 alone, getaddrinfo(AI_ADDRCONFIG) resolves nothing for Slurm
mkdir -p "$root"/{applications,run/data,dev,proc,tmp}
mount --bind "$here" "$root/applications"
mount --bind "$work" "$root/run/data"
mount --bind /dev "$root/dev"
mount -t proc proc "$root/proc"

# in_root runs a command among the applications' packages.
in_root() { chroot "$root" /usr/bin/env -i PATH=/usr/sbin:/usr/bin HOME=/tmp "$@"; }
client() { # SERVER ARGUMENT...
  local server=$1
  shift
  in_root mariadb --no-defaults -h127.0.0.1 -P"${port[$server]}" -uroot "$@"
}

serve() { # NAME PORT COMMAND...
  port[$1]=$2
  "${@:3}" >"$work/$1.log" 2>&1 &
  servers+=($!)
}

serve_mariadb() {
  in_root mariadb-install-db --no-defaults --force --user=root --auth-root-authentication-method=normal --datadir=/run/data/mariadb >"$work/install.log" 2>&1 || { cat "$work/install.log"; exit 1; }
  serve mariadb 3306 chroot "$root" mariadbd --no-defaults --user=root --datadir=/run/data/mariadb --socket=/run/data/socket --bind-address=127.0.0.1 \
    --character-set-server=utf8mb4 --collation-server=utf8mb4_general_ci
}

await_servers() {
  local server pid
  for server in "${!port[@]}"; do
    until client "$server" -e 'SELECT 1' >/dev/null 2>&1; do
      for pid in "${servers[@]}"; do kill -0 "$pid" || { cat "$work"/*.log; exit 1; }; done
      sleep 0.1
    done
  done
}
