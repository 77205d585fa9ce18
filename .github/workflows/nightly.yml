# What takes too long for every push, or needs more than .ci/run installs.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
jobs:
  run:
    strategy:
      fail-fast: false
      matrix:
        target:
          - race
          - lint DEEP=1
          - pebble-invariants
          - sim SEEDS=5000
          - sim SEEDS=500 TESTS=.
          - sim-txn SEEDS=2000
          - differential SEEDS=50
          - coverage
          - contexts SEEDS=8 # each eight seeds have another configuration; see tests/lib/deployment
          - contexts SEEDS=8 FIRST=9
          - contexts SEEDS=8 FIRST=17
          - contexts SEEDS=8 FIRST=25
          - histories SEEDS=300
          - isolation SEEDS=40
          - privileges SEED=10
          - privileges SEED=17
          - privileges SEED=25
          - copies SEEDS=20
          - explore
          - large-arguments
          - fuzz FUZZTIME=1m
          - clients
          - browser
          - releases
          - kills
          - node-tasks
          - standby
          - audit
          - test PKGS=./sql-gateway/planner SCREE_TPCH=1
    runs-on: ubuntu-latest # has Chrome
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # earlier releases are built from the history
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x
          check-latest: true
      - if: matrix.target == 'race' || startsWith(matrix.target, 'copies')
        run: sudo apt-get -q update && sudo apt-get -qy install mariadb-server haproxy
      - if: matrix.target == 'browser' # strace stalls the disk of a node
        run: sudo apt-get -q update && sudo apt-get -qy install strace && sudo sysctl kernel.yama.ptrace_scope=0
      - run: make ${{ matrix.target }}

  mysql:
    strategy:
      fail-fast: false
      matrix:
        target:
          - judge JUDGE='root@tcp(127.0.0.1:3311)/'
          - histories SEEDS=300 JUDGE='root@tcp(127.0.0.1:3311)/'
          - mysql MYSQL=127.0.0.1:3311
          - replication MYSQL=127.0.0.1:3311
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x
          check-latest: true
      - name: Start MySQL # in the host's network, because it also connects to Scree as a replica
        run: |
          docker run --detach --name mysql --network host --env MYSQL_ALLOW_EMPTY_PASSWORD=1 mysql:9.7 \
            --bind-address=127.0.0.1 --port=3311 --server-id=9 --gtid-mode=ON --enforce-gtid-consistency=ON --local-infile=1 \
            --character-set-server=utf8mb4 --collation-server=utf8mb4_bin --innodb-flush-log-at-trx-commit=0 --sync-binlog=0 \
            --innodb-native-foreign-keys=ON --log-bin-trust-function-creators=1
          timeout 300 sh -c 'until docker exec mysql mysqladmin --host 127.0.0.1 --port 3311 ping; do sleep 1; done'
      - run: make ${{ matrix.target }}

  # These suites are made of Debian 12's packages, and need root for a network of their own.
  debian:
    strategy:
      fail-fast: false
      matrix:
        target: [drivers DRIVERS=/tmp/drivers, applications APPLICATIONS=/tmp/applications, operator ROWS=1000000, faults]
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: golang:1.27-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get -q update
          apt-get -qy install iproute2 nftables python3-pytest python3-pymysql python3-django python3-mysqldb python3-greenlet
      - if: startsWith(matrix.target, 'drivers')
        run: |
          apt-get -qy install mariadb-client default-jdk-headless libmariadb-java php-cli php-mysql ruby-mysql2
          tests/drivers/clone.sh /tmp/drivers
      - run: make ${{ matrix.target }}
