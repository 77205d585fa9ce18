# Scree: `make` lists the targets.
GO       ?= go
# Empty without a tag: cmd/scree/version.go names such builds.
VERSION  ?= $(shell git describe --tags --match 'v[0-9]*' --dirty 2>/dev/null)
COMMIT   ?= $(shell git describe --always --abbrev=12 --exclude '*' --dirty=.dirty 2>/dev/null)
# CPU profile of sysbench's write_only and TPC-C, by which the compiler optimizes what is shipped. Such builds compile all packages again.
PGO       = -pgo=cmd/scree/oltp.pgo
LDFLAGS   = -X main.version=$(VERSION) -X main.commit=$(COMMIT)
PKGS      = ./...
BASE     ?= HEAD
FUZZTIME ?= 20s
IMAGE    ?= scree
SEEDS    ?= 1000
CHECKS   ?= 1000
FIRST    ?= 1
TESTS    ?= TestSeeds
STATEMENTS ?= 700
ROWS     ?= 50000
STORES   ?= 1000
REGIONS  ?= 1000000
DEBIAN    ?= http://deb.debian.org/debian
# Code that is older than the linters, which the first release has, is left as it is.
LINTED_SINCE = $(firstword $(shell cat tests/process/testdata/releases))
# The Go API, as docs/guides/go-client.md lists it, and the last release, with which it must stay compatible.
API       = storage/kvclient server/embedded server/flight executor/dagjson codec/column codec/datum codec/value codec/memcmp \
            sql-gateway/planclient executor/wasm/guest
RELEASE   = $(lastword $(shell cat tests/process/testdata/releases))
# The packages whose tests check the generated sections of docs/. Two of them write the same page, hence -p 1 below.
REFERENCE = ./tests/reference ./sql-gateway/planner/scalar ./sql-gateway/meta/sysvar ./cmd/scree
# gotestsum prints a line for each package and the output of failed tests, and keeps all events in bin/NAME.json.
SUITE     = bin/gotestsum --format pkgname --format-hide-empty-pkg --hide-summary skipped --jsonfile bin/$@.json -- $(SUITEARGS)
# Many tests wait for leases and elections, so more packages than cores run at a time, the slowest first. make lint runs vet.
SUITEARGS = -vet=off -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -timeout 40m
SLOWEST   = $(if $(filter ./...,$(PKGS)),./tests/process ./sql-gateway/session ./tests/sql ./tests/contexts ./tests/histories ./tests/isolation ./tests/copies ./raftstore/raftsim ./cmd/... ./tests/...)
# make check runs the quick packages whole, so that make test finds their results in the cache, and some tests of the slow ones.
QUICK     = ./coprocessor ./storage/txn ./storage/mvcc ./raftstore ./executor/expr ./server/kvservice ./sql-gateway/protocol/wire \
            ./sql-gateway/parse/dialect ./sql-gateway/planner ./codec/value ./codec/row ./codec/datum ./codec/memcmp ./codec/tablekey ./tests
SMOKE     = -short -run '^Test(Scripts|TPCH|DAG|NodeKill|Seeds|Nodes)$$' ./tests/sql ./tests/process ./tests/sim ./raftstore/raftsim
# Tests that start processes use the binary of `make build`.
BINARY    = SCREE_BIN=$(CURDIR)/bin/scree
# The packages that every run of CI tests under the race detector.
RACE_CORE = ./raftstore ./storage/txn ./storage/kvclient ./internal/net/mux ./storage/columnar
# Releases have Pebble's zstd in Go too. Without inlining, compiling takes 40 % less time.
RACE      = -race -tags pebblegozstd -gcflags='all=-dwarf=false -l'
SIM       = $(GO) test -count 1 -timeout 24h -run '$(TESTS)' $(if $(SEED),-v)
# Benchmarks use the newest DuckDB that is installed, unless DUCKDB names one.
PEER     := $(if $(DUCKDB),-duckdb $(DUCKDB))
DUCKDB   ?= bin/.duckdb/bin/duckdb
ANALYTICS = bin/bench -analytics -scale 1 -runs 3 -cores 16 $(PEER) -reports bin/reports
OLTP      = -oltp -workloads 'point_select|read_only|write_only|tpcc' -rows 100000 -warehouses 2 -connections 8,64 -time 5s -rounds 3
PUBLISH   = -publish docs/reference/performance.md -section
# The tests of tests/judge whose oracle is MySQL 8.4.
OF_MODE   = TestSources|TestVariablesOfLoadData|TestMySQLMode
COVER     = $(GO) test -count 1 -timeout 1h -coverpkg ./sql-gateway/planner/bind,./sql-gateway/planner/scalar,./sql-gateway/exec/...,./sql-gateway/session -coverprofile
COVERED   = $(CURDIR)/bin/differential.test -test.timeout 2h -test.coverprofile $(CURDIR)/bin
SIMARGS   = -args -first $(FIRST) -seeds $(SEEDS) $(if $(SEED),-seed $(SEED))

export CGO_ENABLED ?= 0
# With the same flags everywhere, builds, linters and tests share their compiled packages. Omitting DWARF and collecting garbage less
# often halves the compiler's CPU time. Stack traces and profiles do not need DWARF; for a debugger, use go build.
export GOFLAGS += -trimpath -gcflags=all=-dwarf=false
export GOGC ?= 400

.DEFAULT_GOAL := help
.PHONY: help help-all pyarrow build release package image run dev fmt reference lint api test test-short releases kills faults overloads node-tasks standby sim sim-txn differential coverage contexts histories isolation idioms footprints privileges copies scale-pd large-arguments explore race race-core pebble-invariants mysql check check-all bench bench-analytics bench-optimizations bench-long shapes soak bin/bench pgo serial steady judge judge-mode judge-coverage fuzz audit clean tools clients browser drivers replication applications operator ycsb juicefs kernels mysqld duckdb duckdb-update duckdb-driver debian

help: TARGETS = build|run|dev|fmt|check|test|lint|reference|bench|release|clean|help-all
help-all: TARGETS = [a-z-]+
help help-all:
	@awk 'BEGIN {FS = ":.*## "} /^($(TARGETS)):.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
help-all: ## list all targets; CONTRIBUTING.md describes them

build: ## build bin/scree
	$(GO) build -ldflags "-w $(LDFLAGS)" -o bin/scree ./cmd/scree

release: ## build bin/scree without symbols, for shipping
	$(GO) build $(PGO) -ldflags "-s -w $(LDFLAGS)" -o bin/scree ./cmd/scree

package: build bin/nfpm bin/cyclonedx-gomod ## build dist/: archives, Debian packages, bills of materials, checksums
	$(GO) build -o bin/licences ./tests/cmd/licences
	LDFLAGS="$(LDFLAGS)" PGO="$(PGO)" tools/package/package.sh

bin/nfpm bin/cyclonedx-gomod: tools/package/go.mod
	cd tools/package && $(GO) build -o ../../bin/ github.com/goreleaser/nfpm/v2/cmd/nfpm github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod

image: ## build a container image, named IMAGE (needs docker)
	$(MAKE) release GOOS=linux
	docker build -t $(IMAGE) -f deploy/Dockerfile bin

run: build ## build, then start a cluster with TPC-H sample data
	./bin/scree playground --load tpch:0.01

dev: fmt ## before a commit: compile everything, lint and run the short tests of the packages that differ from BASE (HEAD), and the SQL scripts if the gateway does
	$(GO) build ./...
	@packages=$$(tools/changed-packages.sh $(BASE)) && $(MAKE) --no-print-directory lint test-short PKGS="./tests $$packages" && \
	case "$$packages " in \
		*"./tests/sql "*) ;; \
		*./sql-gateway/*) $(SUITE) -run '^TestScripts$$' ./tests/sql ;; \
	esac

fmt: ## format the code
	@gofmt -l -w $$(git ls-files '*.go')

reference: ## regenerate the references of functions, system variables, commands, errors and metrics in docs/
	SCREE_REWRITE_REFERENCE=1 $(GO) test -vet=off -count 1 -p 1 -run '^TestReference' $(REFERENCE)

lint: bin/golangci-lint bin/actionlint ## formatting, workflows, vet and other linters for new code; DEEP=1 adds the slow checks
	@out=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$out" ]; then echo "gofmt would change:"; echo "$$out"; exit 1; fi
	bin/actionlint
	$(if $(DEEP),grep -v DEEP=1 .golangci.yml >bin/deep.yml)
	@if git rev-parse -q --verify $(LINTED_SINCE)^{commit} >/dev/null; then \
		GOMEMLIMIT=6GiB bin/golangci-lint run $(if $(DEEP),--config bin/deep.yml) --new-from-rev $(LINTED_SINCE) $(PKGS); \
	else echo "golangci-lint: skipped, as the history is not here that tells new code from old"; $(GO) vet $(PKGS); fi

bin/golangci-lint bin/actionlint: tools/lint/install.sh
	tools/lint/install.sh $(@F)

bin/gotestsum: tools/lint/go.mod
	cd tools/lint && $(GO) build -ldflags -w -o ../../bin/ gotest.tools/gotestsum

pyarrow: ## Python with pyarrow from conda-forge, for the examples of the DAG guide (needs micromamba)
	[ -x bin/.pyarrow/bin/python ] || micromamba create -q -y -p $(CURDIR)/bin/.pyarrow -c conda-forge pyarrow libarrow-flight

api: bin/apicheck ## apidiff: the Go API is compatible with the last release (needs the history)
	@if git rev-parse -q --verify $(RELEASE)^{commit} >/dev/null; then \
		rm -rf bin/.release && mkdir bin/.release && git archive $(RELEASE) | tar -x -C bin/.release && ./bin/apicheck bin/.release . $(API); \
	else echo "apicheck: skipped, the last release is not in this clone's history"; fi

bin/apicheck: tools/lint/go.mod tools/lint/apicheck/main.go
	cd tools/lint && $(GO) build -ldflags -w -o ../../bin/apicheck ./apicheck

test: build bin/gotestsum ## all tests, and a list of the skipped ones; STRICT=1 fails on those that tests/cmd/skips/allowed.txt lacks
	$(BINARY) $(SUITE) $(SLOWEST) $(PKGS)
	@$(GO) run ./tests/cmd/skips $(if $(STRICT),-strict) bin/test.json

test-short: bin/gotestsum ## tests without long random runs and most clusters of processes
	$(SUITE) -short $(SLOWEST) $(PKGS)

releases: ## clusters of all earlier releases are replaced process by process (needs the history)
	SCREE_ALL_RELEASES=1 $(GO) test -count 1 -timeout 1h -v -run TestReleases ./tests/process

kills: build ## 1,000 queries on three replicas while a store is killed every 10 s
	$(BINARY) $(GO) test -count 1 -timeout 1h -v -run TestQueriesSurviveKills ./tests/process -args -kill-queries 1000

faults: build ## each fault of a node, with the table of performance.md (needs root and nftables); FAULTS=regexp selects some
	$(BINARY) $(GO) test -count 1 -timeout 2h -v -run TestNodeFaults ./tests/process -args -node-faults '$(FAULTS)' -fault-time 10s

overloads: build ## each load under each limit, with the table of overload.md (needs root and nftables); OVERLOADS=regexp selects some
	$(BINARY) $(GO) test -count 1 -timeout 2h -v -run TestOverload ./tests/process -args -overloads '$(OVERLOADS)' -overload-time 8s

node-tasks: build ## the operator's tasks for nodes in random order: make node-tasks TASKS=45 SEED=7
	$(BINARY) $(GO) test -count 1 -timeout 4h -v -run TestNodeTasks ./tests/process -args \
		-node-tasks $(or $(TASKS),45) -node-seed $(or $(SEED),$(shell date +%j | sed 's/^0*//'))

standby: build ## the manual's procedures for a standby cluster, on three nodes a side
	$(BINARY) $(GO) test -count 1 -timeout 1h -v -run 'TestStandby$$' ./tests/process -args -standby-nodes

sim: ## stores in a seeded simulation: make sim SEEDS=1000 FIRST=1 TESTS=.; make sim SEED=7 replays one and prints its trace
	$(SIM) ./raftstore/raftsim $(SIMARGS)

sim-txn: ## whole clusters with transactions in a seeded simulation, with the same variables
	$(SIM) -run 'TestSeeds|TestNodes$$|TestMultiRegion|TestValidating|TestWritePrepared|TestSerializable|TestRangeLocks|TestColumns|TestDirectories|TestRecovery|TestAutoIncrement$$' ./tests/sim $(SIMARGS) -column-seeds $(SEEDS) -autoinc-seeds $(SEEDS)

differential: ## generated statements with and without optimizations: make differential SEEDS=20 STATEMENTS=2000, or SEED=7; JUDGE adds MySQL
	$(GO) test -count 1 -timeout 24h -v ./tests/differential -args -first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS)) \
		-statements $(STATEMENTS) -judge '$(JUDGE)'

coverage: ## the share of the executor, coprocessor and columnar store that compared queries reach, which must be 90 %; about 5 minutes
	mkdir -p bin
	$(GO) test -c -covermode count -coverpkg ./executor/...,./coprocessor,./storage/columnar/... -o bin/differential.test ./tests/differential
	cd tests/differential && $(COVERED)/small.cover -seeds 5 -expressions 2000 -plugins
	cd tests/differential && $(COVERED)/large.cover -test.run GeneratedSchemas -schemas 4 -rows 12000
	$(GO) run ./tests/cmd/coverage -min 90 -functions 40 -constants bin/small.cover bin/large.cover

contexts: build ## scripts and generated statements in every context and layout: make contexts SEEDS=20, or SEED=7
	$(BINARY) $(GO) test -count 1 -timeout 24h -v ./tests/contexts -args -all -statements 100 \
		-first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS))

histories: build ## generated schemas and concurrent sessions: make histories SEEDS=20, or SEED=7; JUDGE compares with MySQL
	$(BINARY) $(GO) test -count 1 -timeout 24h -v ./tests/histories -args -steps 1000 -judge '$(JUDGE)' \
		-first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS))

isolation: build ## the isolation scripts on the clusters that the seeds choose: make isolation SEEDS=40, or SEED=7
	$(BINARY) $(GO) test -count 1 -timeout 24h -run TestIsolation ./tests/isolation -args \
		-first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS))

idioms: build ## applications' locking idioms in random orders: make idioms ORDERS=50 SEED=10 FAULTS=transfer,split,kill, or JUDGE=DSN
	$(BINARY) $(GO) test -count 1 -timeout 24h -v -parallel 12 -run TestIdioms ./tests/isolation -args -first $(or $(SEED),2) -seeds 1 \
		-orders $(or $(ORDERS),50) -faults '$(FAULTS)' -judge '$(JUDGE)'

footprints: build ## what generated statements lock, against MySQL 8.4: make footprints JUDGE=DSN SEEDS=8 STATEMENTS=150, or SEED=7
	$(BINARY) $(GO) test -count 1 -timeout 24h -v ./tests/footprints -args -judge '$(or $(JUDGE),$(error JUDGE is not set))' \
		-first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS)) -statements $(STATEMENTS)

privileges: build ## recorded and random grants on the cluster that the seed chooses: make privileges SEED=9
	$(BINARY) $(GO) test -count 1 -timeout 1h -v -run TestAccess ./tests/judge -args -seed $(or $(SEED),$(FIRST))

copies: build ## random databases through replication, import and backup: make copies SEEDS=20, or SEED=7; MYSQL=127.0.0.1:3306 adds MySQL
	$(BINARY) SCREE_TEST_MYSQL=$(MYSQL) $(GO) test -count 1 -timeout 24h -v -artifacts -outputdir $(CURDIR)/bin \
		./tests/copies -args -first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS))

scale-pd: ## the placement driver alone with STORES and REGIONS: the costs of heartbeats and patrols, and its memory
	$(GO) test -count 1 -timeout 1h -v -run TestScale ./server/pd -args -stores $(STORES) -regions $(REGIONS)

large-arguments: ## every function with arguments of BYTES, under limits of memory and CPU time; FUNCTIONS=regexp selects some
	$(GO) test -count 1 -timeout 24h -run 'TestEveryFunctionWithLargeArguments/$(FUNCTIONS)' ./executor/expr \
		-argument-bytes $(or $(BYTES),1000000)

explore: ## property tests with new cases, CHECKS of each: make explore CHECKS=2000
	@for dir in $$(git grep -l 'rapid\.Check' -- '*_test.go' | xargs -n 1 dirname | sort -u); do \
		$(GO) test -count 1 -timeout 24h -run "$$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(.*/\1/p' $$(grep -l 'rapid\.Check' $$dir/*_test.go) | paste -sd '|' | sed 's/.*/^(&)$$/')" \
			./$$dir -rapid.seed=0 -rapid.checks=$(CHECKS) || exit 1; \
	done

race: build bin/gotestsum ## all tests under the race detector (needs a C compiler)
	$(BINARY) CGO_ENABLED=1 $(SUITE) -timeout 3h $(RACE) $(PKGS)

race-core: build bin/gotestsum ## the short tests of the core concurrent packages under the race detector
	@if command -v $$($(GO) env CC) >/dev/null; then $(BINARY) CGO_ENABLED=1 $(SUITE) -timeout 10m -short $(RACE) $(RACE_CORE); \
	else echo "race-core: skipped, there is no C compiler"; test -z "$(STRICT)"; fi

pebble-invariants: build bin/gotestsum ## storage tests with Pebble's own assertions and random choices, which no seed repeats
	$(BINARY) $(SUITE) -tags invariants ./storage/... ./raftstore ./raftstore/raftlog ./coprocessor/... ./server/node ./tests/txn ./tests/cluster

check: build bin/gotestsum ## the quick tests of every layer: they need only Go, and take less time than a cold build
	$(BINARY) $(SUITE) $(SMOKE)
	$(BINARY) $(SUITE) $(QUICK)

# Compiling for race-core at the lowest priority uses the moments when the other steps leave a core idle. race-core reports its errors.
check-all: ## lint, api, test and race-core, with the time of each
	@CGO_ENABLED=1 nice -n 19 $(GO) list -p 1 -test -export $(RACE) $(RACE_CORE) >/dev/null 2>&1 & \
	for step in lint api test race-core; do \
		start=$$(date +%s); $(MAKE) --no-print-directory $$step || exit; echo "make $$step took $$(($$(date +%s) - start)) s"; \
	done

bench-analytics: release bin/bench ## the analytical sets beside DuckDB, with an estimate for 16 cores; rewrites their part of performance.md
	-$(if $(PEER),,$(MAKE) -k duckdb-update duckdb-driver)
	rm -rf bin/reports
	for topology in playground nodes production; do $(ANALYTICS) -set tpch -topology $$topology || exit 1; done
	for set in ssb hits h2o events reports; do $(ANALYTICS) -set $$set || exit 1; done
	$(if $(TPCDS),$(ANALYTICS) -set tpcds -tpcds $(TPCDS))
	if $(MAKE) debian; then $(ANALYTICS) -set debian && $(ANALYTICS) -set languages; fi
	bin/bench -reports bin/reports -publish docs/reference/performance.md
	bin/bench -files -scale 1 -runs 4 $(PEER) $(PUBLISH) files

bench: release tools bin/bench ## Scree beside MariaDB, MySQL, Galera and DuckDB; rewrites the tables and the chart of performance.md
	-$(MAKE) mysqld
	bin/bench $(OLTP) $(PUBLISH) one-process
	bin/bench $(OLTP) -topology nodes -spread -split $(PUBLISH) nodes
	bin/bench $(OLTP) -topology nodes -spread -split -delay 1ms -workloads 'write_only|tpcc' -connections 8 $(PUBLISH) distant-nodes
	bin/bench $(OLTP) -topology production -connections 8 $(PUBLISH) separate-roles
	bin/bench -statements -time 1s -rounds 3 $(PUBLISH) statements
	bin/bench -beyond-memory 2000000 $(PUBLISH) beyond-memory
	bin/bench -bulk 200000 -topology nodes $(PUBLISH) bulk
	$(MAKE) -o release -o bin/bench bench-analytics # linking again would mark the version as modified

bench-long: release tools bin/bench ## microbenchmarks, larger tables, views and vectors; takes hours
	GOGC=100 $(GO) test -run '^$$' -bench . -benchtime 1s ./codec/... ./executor/... ./internal/simd ./storage/... ./raftstore/... ./coprocessor/...
	GOGC=100 $(GO) test -run '^$$' -bench 'RowLeaf|ColumnLeaf|Overwritten|Cancel' -benchtime 10x ./tests/bench
	bin/bench -oltp
	bin/bench $(OLTP) -topology nodes -spread -workloads 'write_only|serializable'
	bin/bench -oltp -log-bin -workloads 'write_only|insert' -rows 20000 -connections 8 -time 5s -rounds 3
	bin/bench -log-bin
	bin/bench -views 3000000,30000000 -topology production
	$(GO) test -vet=off -count 1 -parallel 1 -v -run 'TestFaults$$|TestRollingRestart$$' ./tests/process
	bin/bench -bulk 1000000
	bin/bench -bulk 1000000 -topology production
	-$(MAKE) -k duckdb duckdb-driver
	for topology in playground production; do for set in tpch heavy; do \
		bin/bench -analytics $(PEER) -set $$set -scale 10 -runs 3 -topology $$topology || exit 1; done; done
	bin/bench -capacity 4,6,9 -rounds 3 -warehouses 9 -scale 1
	bin/bench -resize
	for set in 1000000x128 200000x768; do bin/bench -vector $$set -postgres "$(POSTGRES)" && bin/bench -vector $$set -topology production || exit 1; done
	bin/bench -ch -warehouses 10 -time 60s
	bin/bench -ch -warehouses 10 -time 60s -topology production

bench-optimizations: build bin/bench ## each optimization on and off; rewrites its gain in optimizations.md; OPTIMIZATIONS=regexp selects some
	bin/bench -optimizations -workloads '$(OPTIMIZATIONS)' -publish docs/reference/optimizations.md

shapes: release bin/bench ## single operations at the sizes N and 10N, beside MariaDB; SHAPES=regexp selects some
	bin/bench -shapes -workloads '$(SHAPES)'
	bin/bench -shapes -workloads '$(SHAPES)' -topology production

soak: release tools bin/bench ## job queues beside TPC-C for an hour, and another on MariaDB
	bin/bench -soak

bin/bench:
	$(GO) build -o $@ ./tests/bench

pgo: build tools ## record the CPU profile by which releases are optimized (needs sysbench)
	tools/pgo.sh

serial: build tools ## the share of a node's CPU time in single goroutines and mutexes (needs sysbench); tools/serial.sh has the options
	$(GO) build -o bin/serial ./tests/cmd/serial
	tools/serial.sh

steady: build ## half an hour of writes and analytical queries on ten times the memory (needs sysbench); see tools/steady.sh
	tools/steady.sh

mysqld: ## MySQL 8.4's server from conda-forge, for benchmarks (needs micromamba)
	[ -x bin/.mysql/bin/mysqld ] || micromamba create -q -y -p $(CURDIR)/bin/.mysql -c conda-forge 'mysql-server=8.4'

duckdb: ## DuckDB's command-line program from conda-forge, for tests and benchmarks (needs micromamba); DUCKDB=path names another
	[ -x $(DUCKDB) ] || micromamba create -q -y -p $(CURDIR)/bin/.duckdb -c conda-forge duckdb-cli

duckdb-update: duckdb ## update that program to the newest release on conda-forge
	micromamba update -q -y -p $(CURDIR)/bin/.duckdb -c conda-forge duckdb-cli

duckdb-driver: ## build bin/duckdb-driver, the DuckDB of tools/duckdb, for benchmarks (needs a C compiler)
	cd tools/duckdb && CGO_ENABLED=1 $(GO) build -o ../../bin/duckdb-driver .

debian: ## download the package indexes of Debian 12, which `make bench` loads as skewed, correlated tables and as text (90 MB)
	for index in binary-amd64/Packages source/Sources Contents-amd64 Contents-all; do \
		curl -fsSL --create-dirs --output-dir bin/debian -O $(DEBIAN)/dists/bookworm/main/$$index.gz || exit 1; done
	for language in da de el fr it ja ko pl pt_BR ru uk zh_CN; do \
		curl -fsSL --output-dir bin/debian -O $(DEBIAN)/dists/bookworm/main/i18n/Translation-$$language.bz2 || exit 1; done

kernels: ## operators in memory beside the machine's bandwidth and DuckDB (needs a C compiler)
	cd tools/kernels && CGO_ENABLED=1 $(GO) run .

judge: ## functions and whole queries against MySQL 9.7: make judge JUDGE='root@tcp(127.0.0.1:3306)/'
	$(GO) test ./tests/judge -count 1 -timeout 2h -v -skip 'TestRecorded|$(OF_MODE)' -judge '$(JUDGE)'
	$(GO) test ./tests/sql -count 1 -timeout 1h -run TestKeys -tables 100 -judge '$(JUDGE)'

judge-mode: ## statements and variables against MySQL 8.4 with utf8mb4 as its default: make judge-mode JUDGE='root@tcp(127.0.0.1:3306)/' SEED=7
	$(GO) test ./tests/judge -count 1 -timeout 2h -v -run '$(OF_MODE)' -judge '$(JUDGE)' $(if $(SEED),-seed $(SEED))

judge-coverage: ## the functions of the gateway that the recorded answers of MySQL reach least; bin/judge.cover has their lines
	mkdir -p bin
	$(COVER) bin/scripts.cover -run 'TestScripts$$' ./tests/sql -judged
	$(COVER) bin/judge.cover -run 'TestRecorded|TestLoads|TestWrites|TestAccess|$(OF_MODE)' ./tests/judge
	tail -n +2 bin/scripts.cover >> bin/judge.cover
	$(GO) tool cover -func bin/judge.cover | awk '$$3 + 0 < 50 || /^total/'

fuzz: ## each fuzz target for FUZZTIME
	@for file in $$(git grep -l '^func Fuzz' -- '*_test.go'); do \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\).*/\1/p' $$file); do \
			echo "$$file $$target"; $(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) ./$$(dirname $$file) || exit 1; \
		done; done

tools: ## build bin/go-tpc, the load generator of tests and benchmarks
	cd tools && $(GO) build -o ../bin/go-tpc github.com/pingcap/go-tpc/cmd/go-tpc

clients: build ## TiKV's own Go client of three years, and Arrow's ADBC driver for Flight SQL, against bin/scree
	cd tests/client-2026 && $(BINARY) $(GO) test -count 1 ./...
	cd tests/client-2024 && $(BINARY) $(GO) test -count 1 ./...
	cd tests/client-2023 && $(BINARY) $(GO) test -count 1 ./...
	cd tests/client-adbc && $(BINARY) $(GO) test -count 1 ./...

browser: build ## the console in Debian's Chromium (needs strace); PICTURES=directory keeps what it looks like
	cd tests/browser && $(BINARY) $(GO) test -count 1 ./...

docs/console.png: build ## the picture in the README
	cd tests/browser && $(BINARY) PICTURE=$(CURDIR)/$@ $(GO) test -count 1 -run TestPicture .

replication: tools ## TPC-C here and on a MySQL server that replicate each other, through faults, and ten restores: make replication MYSQL=127.0.0.1:3306
	SCREE_TEST_MYSQL=$(MYSQL) GO_TPC=$(CURDIR)/bin/go-tpc RESTORES=10 $(GO) test -count 1 -timeout 2h -v -run 'TPCCThroughFaults|RestoreToAnyTime' ./tests/process

mysql: build ## the tests of import and replication that need a MySQL server, one package at a time: make mysql MYSQL=127.0.0.1:3306
	$(BINARY) SCREE_TEST_MYSQL=$(or $(MYSQL),$(error MYSQL is not set)) $(GO) test -count 1 -p 1 -timeout 1h \
		./cmd/scree/internal/mysqlimport ./tests/copies ./tests/process

drivers: build ## test suites of MySQL's drivers and ORMs: make drivers DRIVERS=directory, see tests/drivers/run.sh
	tests/drivers/first-login.sh $(DRIVERS)
	tests/drivers/run.sh $(DRIVERS)

applications: build ## installs WordPress, MediaWiki, ... here and on MariaDB, and compares: make applications APPLICATIONS=directory
	tests/applications/run.sh $(APPLICATIONS)
	tests/applications/concurrent.sh $(APPLICATIONS)

operator: build ## the tools of a MySQL operator on a cluster of processes: make operator ROWS=1000000 GH_OST=path (Debian 12, root)
	tests/operator/install.sh
	$(BINARY) $(GO) test -count 1 -timeout 2h -v ./tests/operator -args -rows $(ROWS) -gh-ost '$(GH_OST)'

ycsb: build ## YCSB workloads A to F, raw and transactional, by go-ycsb's TiKV driver
	cd tools/ycsb && $(GO) build -o ../../bin/go-ycsb github.com/pingcap/go-ycsb/cmd/go-ycsb
	tools/ycsb/run.sh

juicefs: build ## JuiceFS on a cluster as its metadata engine, mounted where there is FUSE (needs a C compiler)
	cd tools/juicefs && CGO_ENABLED=1 $(GO) build -tags "$$(cat tags)" -o ../../bin/juicefs github.com/juicedata/juicefs
	tools/juicefs/run.sh

audit: ## the licences of what is linked in, and known vulnerabilities, from vuln.go.dev or a copy: make audit VULNDB=directory
	$(GO) run ./tests/cmd/licences ./cmd/scree
	cd tools && $(GO) build -o ../bin/govulncheck golang.org/x/vuln/cmd/govulncheck
	./bin/govulncheck $(if $(VULNDB),-db file://$(abspath $(VULNDB))) ./cmd/scree

clean: ## remove what was built
	rm -rf bin dist
