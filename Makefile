# Scree: `make` lists the targets.
GO       ?= go
# Empty without a tag: cmd/scree/version.go names such builds.
VERSION  ?= $(shell git describe --tags --match 'v[0-9]*' --dirty 2>/dev/null)
COMMIT   ?= $(shell git describe --always --abbrev=12 --exclude '*' --dirty=.dirty 2>/dev/null)
# CPU profile of sysbench's write_only and TPC-C, by which the compiler optimizes what is shipped. Such builds compile all packages again.
PGO       = -pgo=cmd/scree/oltp.pgo
LDFLAGS   = -X main.version=$(VERSION) -X main.commit=$(COMMIT)
PKGS      = ./...
FUZZTIME ?= 20s
IMAGE    ?= scree
SEEDS    ?= 1000
CHECKS   ?= 1000
FIRST    ?= 1
STATEMENTS ?= 700
STORES   ?= 1000
REGIONS  ?= 1000000
TPCDS_KIT ?= https://github.com/gregrahn/tpcds-kit
# Code that is older than the linters, which the first release has, is left as it is.
LINTED_SINCE = $(firstword $(shell cat tests/process/testdata/releases))
# The Go API, as docs/go-client.md lists it, and the last release, with which it must stay compatible.
API       = storage/kvclient server/embedded server/flight executor/dagjson codec/column codec/datum codec/value codec/memcmp sql-gateway/kvclient \
            sql-gateway/planclient executor/wasm/guest
RELEASE   = $(lastword $(shell cat tests/process/testdata/releases))
# The packages whose tests check the generated sections of docs/. Two of them write the same page, hence -p 1 below.
REFERENCE = ./tests/reference ./sql-gateway/planner/scalar ./sql-gateway/meta/sysvar ./cmd/scree
TEST      = $(GO) test
# Many tests wait for leases and elections, so one more package than cores runs at a time, the slowest first. make lint runs vet.
SUITE     = -vet=off -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -timeout 20m
SLOWEST   = $(if $(filter ./...,$(PKGS)),./tests/process ./sql-gateway/session ./tests/sql ./raftstore/raftsim)
SIM       = $(TEST) -count 1 -timeout 24h -run TestSeeds $(if $(SEED),-v)
OLTP      = -oltp -workloads 'point_select|read_only|write_only|tpcc' -rows 100000 -warehouses 2 -connections 8,64 -time 6s
SIMARGS   = -args -first $(FIRST) -seeds $(SEEDS) $(if $(SEED),-seed $(SEED))

export CGO_ENABLED ?= 0
# With the same flag everywhere, builds, linters and tests share their compiled packages.
export GOFLAGS += -trimpath

.DEFAULT_GOAL := help
.PHONY: help build release package image run dev fmt reference lint api test test-short releases sim sim-txn differential copies scale-pd explore race check bench bench-long bin/bench pgo judge fuzz audit clean tools clients browser drivers replication applications ycsb juicefs kernels duckdb tpcds

help: ## list the targets
	@awk 'BEGIN {FS = ":.*## "} /^[a-z-]+:.*## / {printf "  %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## build bin/scree
	$(GO) build -trimpath -ldflags "$(LDFLAGS)" -o bin/scree ./cmd/scree

release: ## build bin/scree without symbols, for shipping
	$(GO) build -trimpath $(PGO) -ldflags "-s -w $(LDFLAGS)" -o bin/scree ./cmd/scree

package: build bin/nfpm bin/cyclonedx-gomod ## build dist/: archives, Debian packages, bills of materials, checksums
	$(GO) build -o bin/licences ./tests/licences
	LDFLAGS="$(LDFLAGS)" PGO="$(PGO)" tools/package/package.sh

bin/nfpm bin/cyclonedx-gomod: tools/package/go.mod
	cd tools/package && $(GO) build -o ../../bin/ github.com/goreleaser/nfpm/v2/cmd/nfpm github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod

image: ## build a container image, named IMAGE (needs docker)
	$(MAKE) release GOOS=linux
	docker build -t $(IMAGE) -f deploy/Dockerfile bin

run: build ## build, then start a cluster with TPC-H sample data
	./bin/scree playground --load tpch:0.01

dev: fmt lint test-short ## what to run before a commit

fmt: ## format the code
	@gofmt -l -w $$(git ls-files '*.go')

reference: ## regenerate the references of functions, system variables, commands, errors and metrics in docs/
	SCREE_REWRITE_REFERENCE=1 $(TEST) -vet=off -count 1 -p 1 -run '^TestReference' $(REFERENCE)

lint: bin/golangci-lint ## formatting, vet, linters for new code, style, import layers
	@out=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$out" ]; then echo "gofmt would change:"; echo "$$out"; exit 1; fi
	$(GO) vet $(PKGS)
	@if git rev-parse -q --verify $(LINTED_SINCE)^{commit} >/dev/null; then ./bin/golangci-lint run --new-from-rev $(LINTED_SINCE); \
	else echo "golangci-lint: skipped, as the history is not here that tells new code from old"; fi
	$(GO) test ./tests

bin/golangci-lint: tools/lint/go.mod
	cd tools/lint && $(GO) build -o ../../bin/golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint

api: bin/apicheck ## apidiff: the Go API is compatible with the last release (needs the history)
	@if git rev-parse -q --verify $(RELEASE)^{commit} >/dev/null; then \
		rm -rf bin/.release && mkdir bin/.release && git archive $(RELEASE) | tar -x -C bin/.release && ./bin/apicheck bin/.release . $(API); \
	else echo "apicheck: skipped, the last release is not in this clone's history"; fi

bin/apicheck: tools/lint/go.mod tools/lint/apicheck/main.go
	cd tools/lint && $(GO) build -o ../../bin/apicheck ./apicheck

test: ## all tests
	$(TEST) $(SUITE) $(SLOWEST) $(PKGS)

test-short: ## tests without clusters of processes and long random runs
	$(TEST) $(SUITE) -short $(SLOWEST) $(PKGS)

releases: ## clusters of all earlier releases are replaced process by process (needs the history)
	SCREE_ALL_RELEASES=1 $(GO) test -count 1 -timeout 1h -v -run TestReleases ./tests/process

sim: ## stores in a seeded simulation: make sim SEEDS=1000 FIRST=1; make sim SEED=7 replays one and prints its trace
	$(SIM) ./raftstore/raftsim $(SIMARGS)

sim-txn: ## whole clusters with transactions in a seeded simulation, with the same variables
	$(SIM) -run 'TestSeeds|TestColumns|TestDirectories|TestRecovery' ./tests/sim $(SIMARGS) -column-seeds $(SEEDS)

differential: ## generated statements with and without optimizations: make differential SEEDS=20 STATEMENTS=2000, or SEED=7; JUDGE adds MySQL
	$(TEST) -count 1 -timeout 24h -v ./tests/differential -args -first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS)) \
		-statements $(STATEMENTS) -judge '$(JUDGE)'

copies: build ## random databases through replication, import and backup: make copies SEEDS=20, or SEED=7; MYSQL=127.0.0.1:3306 adds MySQL
	SCREE_TEST_MYSQL=$(MYSQL) $(GO) test -count 1 -timeout 24h -v -artifacts -outputdir $(CURDIR)/bin ./tests/copies \
		-args -scree $(CURDIR)/bin/scree -first $(or $(SEED),$(FIRST)) -seeds $(if $(SEED),1,$(SEEDS))

scale-pd: ## the placement driver alone with STORES and REGIONS: the costs of heartbeats and patrols, and its memory
	$(GO) test -count 1 -timeout 1h -v -run TestScale ./server/pd -args -stores $(STORES) -regions $(REGIONS)

explore: ## property tests with new cases, CHECKS of each: make explore CHECKS=2000
	@for dir in $$(git grep -l 'rapid\.Check' -- '*_test.go' | xargs -n 1 dirname | sort -u); do \
		$(GO) test -count 1 -timeout 24h -run "$$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(.*/\1/p' $$(grep -l 'rapid\.Check' $$dir/*_test.go) | paste -sd '|' | sed 's/.*/^(&)$$/')" \
			./$$dir -rapid.seed=0 -rapid.checks=$(CHECKS) || exit 1; \
	done

race: ## tests of concurrent packages under the race detector (needs cgo)
	CGO_ENABLED=1 $(GO) test -race ./storage/... ./raftstore/... ./server/... ./sql-gateway/... ./coprocessor/... ./executor/...

check: lint api test ## what CI runs

bench: release tools bin/bench ## the benchmarks of docs/performance.md, beside the peers that are installed
	-$(MAKE) duckdb
	for set in tpch ssb hits h2o events reports; do bin/bench -analytics -set $$set -scale 1 -runs 3 || exit 1; done
	-$(MAKE) tpcds && bin/bench -analytics -set tpcds -scale 1 -runs 3
	bin/bench -analytics -set tpch -scale 1 -runs 3 -topology production
	bin/bench $(OLTP)
	bin/bench $(OLTP) -topology production
	bin/bench -oltp -log-bin -workloads 'write_only|insert' -rows 20000 -connections 8,8,8 -time 3s
	bin/bench -bulk 200000 -topology production
	$(TEST) -vet=off -count 1 -parallel 1 -v -run 'TestFaults$$|TestRollingRestart$$' ./tests/process

bench-long: release tools bin/bench ## microbenchmarks, larger tables and mixed workloads; takes about two hours
	$(GO) test -run '^$$' -bench . -benchtime 1s ./codec/... ./executor/... ./internal/simd ./storage/... ./raftstore/... ./coprocessor/...
	$(GO) test -run '^$$' -bench 'RowLeaf|ColumnLeaf|Overwritten|Cancel' -benchtime 10x ./tests/bench
	$(GO) run ./tests/bench/kv
	bin/bench -scale 1
	bin/bench -oltp
	bin/bench -bulk 1000000
	bin/bench -bulk 1000000 -topology production
	-$(MAKE) duckdb
	bin/bench -analytics -scale 10
	bin/bench -scaleout 1,3,6 -scale 1 -runs 5
	bin/bench -mixed -scale 1 -time 30s
	bin/bench -changing
	bin/bench -changing -topology production -orders 1000000 -scenarios update-1,delete-10,writer -duration 30s
	bin/bench -ch -warehouses 10 -time 60s
	bin/bench -ch -warehouses 10 -time 60s -topology production

bin/bench:
	$(GO) build -o $@ ./tests/bench

pgo: build tools ## record the CPU profile by which releases are optimized (needs sysbench)
	tools/pgo.sh

duckdb: ## build bin/duckdb, which `make bench` compares with (needs a C compiler)
	cd tools/duckdb && CGO_ENABLED=1 $(GO) build -o ../../bin/duckdb .

tpcds: ## fetch and build the generators of TPC-DS, which `make bench` runs (needs git, a C compiler and yacc)
	test -d bin/tpcds-kit || git clone --depth 1 $(TPCDS_KIT) bin/tpcds-kit
	$(MAKE) -C bin/tpcds-kit/tools dsdgen dsqgen CFLAGS="-O2 -fcommon -w -DLINUX -D_FILE_OFFSET_BITS=64 -D_LARGEFILE_SOURCE"

kernels: ## operators in memory beside the machine's bandwidth and DuckDB (needs a C compiler)
	cd tools/kernels && CGO_ENABLED=1 $(GO) run .

judge: ## functions and whole queries against MySQL 9.7: make judge JUDGE='root@tcp(127.0.0.1:3306)/'
	$(GO) test ./tests/judge -count 1 -v -run 'TestJudge|TestModes|TestCollations|TestAggregates|TestQueries|TestPrograms' -judge '$(JUDGE)'
	$(GO) test ./tests/sql -count 1 -timeout 1h -run TestKeys -tables 100 -judge '$(JUDGE)'

fuzz: ## each fuzz target for FUZZTIME
	@for file in $$(git grep -l '^func Fuzz' -- '*_test.go'); do \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\).*/\1/p' $$file); do \
			echo "$$file $$target"; $(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) ./$$(dirname $$file) || exit 1; \
		done; done

tools: ## build bin/go-tpc, the load generator of tests and benchmarks
	cd tools && $(GO) build -o ../bin/go-tpc github.com/pingcap/go-tpc/cmd/go-tpc

clients: build ## tests of TiKV's own Go client of two years against bin/scree
	cd tests/client-2024 && SCREE_BIN=$(CURDIR)/bin/scree $(GO) test -count 1 ./...
	cd tests/client-2023 && SCREE_BIN=$(CURDIR)/bin/scree $(GO) test -count 1 ./...

browser: build ## the console in Debian's Chromium; PICTURES=directory keeps what it looks like
	cd tests/browser && SCREE_BIN=$(CURDIR)/bin/scree $(GO) test -count 1 ./...

docs/console.png: build ## the picture in the README
	cd tests/browser && SCREE_BIN=$(CURDIR)/bin/scree PICTURE=$(CURDIR)/$@ $(GO) test -count 1 -run TestPicture .

replication: tools ## TPC-C here and on a MySQL server that replicate each other, through faults, and ten restores: make replication MYSQL=127.0.0.1:3306
	SCREE_TEST_MYSQL=$(MYSQL) GO_TPC=$(CURDIR)/bin/go-tpc RESTORES=10 $(GO) test -count 1 -timeout 2h -v -run 'TPCCThroughFaults|RestoreToAnyTime' ./tests/process

drivers: build ## test suites of MySQL's drivers and ORMs: make drivers DRIVERS=directory, see tests/drivers/run.sh
	tests/drivers/run.sh $(DRIVERS)

applications: build ## installs WordPress, MediaWiki, ... here and on MariaDB, and compares: make applications APPLICATIONS=directory
	tests/applications/run.sh $(APPLICATIONS)

ycsb: build ## YCSB workloads A to F, raw and transactional, by go-ycsb's TiKV driver
	cd tools/ycsb && $(GO) build -o ../../bin/go-ycsb github.com/pingcap/go-ycsb/cmd/go-ycsb
	tools/ycsb/run.sh

juicefs: build ## JuiceFS on a cluster as its metadata engine, mounted where there is FUSE (needs a C compiler)
	cd tools/juicefs && CGO_ENABLED=1 $(GO) build -tags "$$(cat tags)" -o ../../bin/juicefs github.com/juicedata/juicefs
	tools/juicefs/run.sh

audit: ## the licences of what is linked in, and known vulnerabilities, from vuln.go.dev or a copy: make audit VULNDB=directory
	$(GO) run ./tests/licences ./cmd/scree
	cd tools && $(GO) build -o ../bin/govulncheck golang.org/x/vuln/cmd/govulncheck
	./bin/govulncheck $(if $(VULNDB),-db file://$(abspath $(VULNDB))) ./cmd/scree

clean: ## remove what was built
	rm -rf bin dist
