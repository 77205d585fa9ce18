// Package tests checks rules that apply to the whole source tree. Its subpackages test processes and clusters.
package tests

import (
	"errors"
	"go/build"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const module = "github.com/scree-db/scree/"

// layers lists the packages from the bottom up. A package imports only from lower layers. "dir/*" stands for the packages below
// dir; "sql-gateway/" is abbreviated to "@".
var layers = []string{
	"internal/invariants internal/spelling internal/yield internal/logfile internal/clock internal/sqlquote internal/sqlclient",
	"internal/overload internal/coalesce internal/inline internal/waits internal/benchtable internal/chartable internal/capacity",
	"internal/hamt internal/taskgroup internal/setting internal/files/durable internal/simd internal/tpch internal/feature",
	"internal/charge",
	"codec/* executor/optimization internal/ratelimit internal/recoveryepoch executor/wasm/meter executor/wasm/guest",
	"executor/lifetime executor/textbatch executor/wasm executor/wasm/guest/example executor/wasm/wasmtest",
	"internal/clusterclock internal/net/direct internal/net/peeruser internal/historytoken internal/gcquery internal/files/arrowfile",
	"internal/net/certificate internal/net/zaplog internal/files/objectstore internal/files/export internal/files/parquet",
	"internal/net/mux internal/net/crosssite internal/clusterclock/clusterclocktest",
	"internal/net/channel internal/files/objectstore/objectstoretest",
	"internal/net/pdclient internal/net/checkrpc",

	"storage storage/cachebudget storage/engine/encryption executor/expr executor/spill executor/priority",
	"executor/scheduler",
	"executor/agg storage/engine storage/txnrpc",
	"executor executor/analyze executor/dagjson storage/mvcc storage/storagetest raftstore/raftlog raftstore/slowstore",
	"storage/columnar/vectorindex executor/zonemap",
	"storage/txn storage/raw storage/columnar raftstore storage/kvclient",
	"storage/columnar/replicas storage/autoinc",
	"coprocessor raftstore/raftsim server/hotspot executor/pairsort storage/backuptask",
	"server/authz server/pd/cluster server/pd/claim server/pd/colocate",
	"server/pd/schedule server/stopcheck",
	"server/kvservice server/flight server/transport server/deadlock server/garbage server/importer server/pd",
	"server/admission server/resolvedts server/status server/consistency",
	"server/node",

	"@sqlerr @meta/compat @parse/astutil @kv/kvutil @observe/history @cluster/liveness",
	"@parse/syntax @cluster/clockjump",
	"@parse/program",
	"@parse/dialect @meta/account @meta/statistics @exec/fulltext @protocol/wire @cluster/coordination",
	"@parse/beyond",
	"@exec/admission @parse/syntax/syntaxtest @meta/schema @observe/audit @observe/insight @cluster/instances @files/tabular",
	"@parse/effect @parse/redact @exec/serverfiles @observe/diagnosis",
	"@meta/tablediff @meta/sysvar @meta/placement @meta/autoid @replication/changes @files/fileimport",
	"@files/filescan",
	"@exec/filetable @meta/catalog @kv/distsql @kv/record @kv/userlock @exec/interpreter @exec/convert @planner/hint @planner/scalar",
	"@cluster/gcworker @cluster/ttlworker @cluster/resourcegroup @cluster/backup @kv/tablelock @exec/accounts",
	"@replication/binlog @replication/replica @replication/changes/changestest @meta/infoschema",
	"@meta/privilege @connections",
	"@cluster/peers @planner/keyrange @planner/logical @replication/replica/replicatest",
	"@planner/cost @observe/sampler",
	"@planner/access @planner/bind",
	"@planner/physical @planner/rewrite @planner/materialize @cluster/migration",
	"@planner/exec",
	"@planner",
	"@exec/dml @exec/dml/dmltest @exec/show @exec/matview @directplan @exec/binding @observe/demand",
	"@exec/load @exec/backfill @planclient @exec/explain @exec/safeguard @exec/batchdml @planner/paramtype",
	"@exec/maintenance @kv/transaction @protocol/console @protocol/flightsql",
	"@sqlerr/clienterr",
	"@exec/copyto @exec/ddl @exec/importinto @exec/read",
	"@session",
	"@jobs @replication/apply",
	"@sqlserver",

	"server/sqlgateway server/monitor",
	"server/embedded server/process",
	"internal/bench/sets internal/bench/answer internal/bench/report",
	"internal/bench/runner",
	"cmd/scree/internal/*",
	"cmd/scree",
}

// forbidden lists imports that the order of the layers would allow. The exceptions are prefixes of imports that remain allowed.
var forbidden = []struct {
	from, to   string
	exceptions []string
}{
	{from: "executor", to: "storage"},
	{from: "storage", to: "executor", exceptions: []string{"executor/priority"}},
	{from: "sql-gateway", to: "storage", exceptions: []string{"storage/kvclient", "storage/backuptask", "storage/autoinc"}},
	{from: "sql-gateway", to: "raftstore"},
	{from: "sql-gateway", to: "coprocessor"},
	{from: "sql-gateway", to: "server"},
	// The server and its jobs are layers above session. These are the workers that only they may start.
	{from: "sql-gateway/session", to: "sql-gateway/cluster/gcworker"},
	{from: "sql-gateway/session", to: "sql-gateway/exec/backfill"},
	{from: "internal", to: "server"},
	{from: "internal", to: "executor"},
	{from: "internal", to: "storage"},
	{from: "internal", to: "raftstore"},
	{from: "internal/files", to: "sql-gateway"},
	{from: "cmd/scree/internal", to: "server"},
}

// reservedLibraries maps a library to the parts of the project that may import it.
var reservedLibraries = map[string]string{
	"github.com/cockroachdb/pebble/v2":     "storage/engine",
	"go.etcd.io/raft/v3":                   "raftstore server/pd",
	"github.com/pingcap/tidb/pkg/parser":   "sql-gateway cmd/scree/internal/shell",
	"go.etcd.io/etcd/server/v3":            "server/pd",
	"github.com/pingcap/go-tpc":            "internal/tpch",
	"github.com/peterstace/simplefeatures": "codec/spatial",
	"github.com/tetratelabs/wazero":        "executor/wasm",
	"github.com/minio/minio-go/v7":         "internal/files/objectstore",
}

// sharedFileSystem is the part of Pebble that any package may import: the file system interface.
const sharedFileSystem = "github.com/cockroachdb/pebble/v2/vfs"

// mayUseRegexp lists the packages that match names and numbers with regular expressions.
var mayUseRegexp = []string{
	"sql-gateway/exec/fulltext", "sql-gateway/planner/scalar", "sql-gateway/meta/schema", "internal/files/objectstore",
	"sql-gateway/files/tabular", "sql-gateway/files/filescan",
}

func TestImportLayers(t *testing.T) {
	for pkg, imports := range productionImports(t) {
		require.NotEqual(t, -1, layerOf(pkg), "%s is in no layer", pkg)
		for _, path := range imports {
			to, ours := strings.CutPrefix(path, module)
			if !ours || within(pkg, "codec") && within(to, "codec") {
				continue
			}
			require.Less(t, layerOf(to), layerOf(pkg), "%s must not import %s", pkg, to)
			for _, rule := range forbidden {
				if within(pkg, rule.from) && within(to, rule.to) {
					require.Contains(t, rule.exceptions, to, "%s must not import %s", pkg, to)
				}
			}
		}
	}
}

func TestReservedLibraries(t *testing.T) {
	for pkg, imports := range productionImports(t) {
		for _, path := range imports {
			for library, owners := range reservedLibraries {
				if within(path, library) && path != sharedFileSystem {
					allowed := slices.ContainsFunc(strings.Fields(owners), func(owner string) bool { return within(pkg, owner) })
					require.True(t, allowed, "%s imports %s, which only %s may", pkg, path, owners)
				}
			}
		}
	}
}

// TestSQLIsNotParsedWithRegexp keeps a single scanner that knows where strings and comments end.
func TestSQLIsNotParsedWithRegexp(t *testing.T) {
	for pkg, imports := range productionImports(t) {
		if (within(pkg, "sql-gateway") || within(pkg, "cmd/scree/internal") || within(pkg, "internal/files")) &&
			slices.Contains(imports, "regexp") {
			require.Contains(t, mayUseRegexp, pkg, "SQL is scanned by sql-gateway/parse/syntax")
		}
	}
}

// TestDocumentedTreeMatchesPackages compares the packages with the tree in docs/internals/architecture.md, where indentation shows
// nesting.
func TestDocumentedTreeMatchesPackages(t *testing.T) {
	_, tree, _ := strings.Cut(readFile(t, "docs/internals/architecture.md"), "## Packages")
	tree = strings.Split(tree, "```\n")[1]
	var documented, parents []string
	for line := range strings.Lines(tree) {
		depth := (len(line) - len(strings.TrimLeft(line, " "))) / 2
		name, isGroup := strings.CutSuffix(strings.TrimSuffix(strings.Fields(line)[0], "*"), "/")
		if parents = append(parents[:depth], name); !isGroup {
			documented = append(documented, strings.Join(parents, "/"))
		}
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(productionImports(t))), documented)
}

// productionImports maps each package outside tests/ and tools/ to the imports of its non-test files.
func productionImports(t *testing.T) map[string][]string {
	imports := map[string][]string{}
	walkSource(t, func(pkg string, entry fs.DirEntry) {
		if !entry.IsDir() || within(pkg, "tests") || within(pkg, "tools") {
			return
		}
		p, err := build.ImportDir(filepath.Join("..", pkg), 0)
		if _, empty := errors.AsType[*build.NoGoError](err); !empty {
			require.NoError(t, err)
			imports[pkg] = p.Imports
		}
	})
	require.Greater(t, len(imports), 20, "the walk must find the packages")
	return imports
}

// layerOf returns the index of the package's layer, or -1.
func layerOf(pkg string) int {
	return slices.IndexFunc(layers, func(layer string) bool {
		return slices.ContainsFunc(strings.Fields(strings.ReplaceAll(layer, "@", "sql-gateway/")), func(pattern string) bool {
			dir, wildcard := strings.CutSuffix(pattern, "*")
			return pattern == pkg || wildcard && strings.HasPrefix(pkg, dir)
		})
	})
}

// within reports whether path is dir or below it.
func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }
