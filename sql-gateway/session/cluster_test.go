package session_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/storage/kvclient"
)

// testCluster is one store and one gateway in this process. Each top-level test has its own and shares it with its subtests, so
// global variables, accounts and injected faults do not reach other tests.
type testCluster struct {
	server    *Server
	placement kvclient.Placement
	flushes   flushCounter
}

// testClusters maps the name of each running top-level test to its *testCluster.
var testClusters sync.Map

// parallel marks a top-level test as parallel, and starts its cluster.
func parallel(t *testing.T) {
	t.Parallel()
	startCluster(t)
}

// cleanup is t.Cleanup, but drops f after the call. Package testing keeps the cleanup functions of parallel tests until all tests
// have ended, and with them every closed cluster: several gigabytes here.
func cleanup(t testing.TB, f func()) {
	t.Cleanup(func() {
		f()
		f = nil
	})
}

// startCluster starts the cluster of a top-level test or benchmark, until that ends.
func startCluster(t testing.TB) {
	ctx, dir := context.Background(), t.TempDir()
	nodes, err := node.StartCluster(ctx, node.ClusterOptions{Dir: dir, Stores: 1})
	require.NoError(t, err)
	cleanup(t, func() { require.NoError(t, nodes.Close()) })
	require.NoError(t, nodes.WaitReady(ctx))
	c := &testCluster{placement: nodes.Placement()}
	g, err := sqlgateway.Start(nodes, sqlserver.Config{
		Addr: "127.0.0.1:0", Version: "test", GatewayID: "test", SlowLog: insight.LogFile{Path: filepath.Join(dir, "slow.log")},
		Files: serverFiles, S3: objectstore.Policy{AllowUnlisted: true},
	}, func(client *sqlgateway.ClientConfig) {
		c.flushes.Dialer, client.Dialer, client.FlushBytes = client.Dialer, &c.flushes, 32<<10
	})
	require.NoError(t, err)
	cleanup(t, func() { require.NoError(t, g.Close()) })
	c.server = inspect(g.SQL, g.Config)
	testClusters.Store(t.Name(), c)
	cleanup(t, func() { testClusters.Delete(t.Name()) })
}

func clusterOf(t testing.TB) *testCluster {
	top, _, _ := strings.Cut(t.Name(), "/")
	c, ok := testClusters.Load(top)
	require.True(t, ok, "%s must call parallel or startCluster", top)
	return c.(*testCluster)
}

func serverOf(t testing.TB) *Server               { return clusterOf(t).server }
func placementOf(t testing.TB) kvclient.Placement { return clusterOf(t).placement }
func flushesOf(t testing.TB) *flushCounter        { return &clusterOf(t).flushes }

// Server is a gateway's server together with the parts that tests inspect.
type Server struct {
	*sqlserver.Server
	cfg     sqlserver.Config
	gw      *session.Gateway
	catalog *catalog.Catalog
	client  *kvclient.Client
}

// newServer returns a server that does not serve yet.
func newServer(t testing.TB, cfg sqlserver.Config) *Server {
	t.Helper()
	s, err := sqlserver.New(cfg)
	require.NoError(t, err)
	return inspect(s, cfg)
}

func inspect(s *sqlserver.Server, cfg sqlserver.Config) *Server {
	return &Server{Server: s, cfg: cfg, gw: s.Gateway(), catalog: s.Catalog(), client: cfg.Client}
}

func startGateway(t testing.TB, cfg sqlserver.Config, prepare ...func(*Server)) *Server {
	t.Helper()
	s := newServer(t, cfg)
	for _, f := range prepare {
		f(s)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(context.Background()) }()
	cleanup(t, func() { require.NoError(t, errors.Join(s.Close(), <-served)) })
	return s
}

// parseStatement returns the syntax tree of text.
func parseStatement(t *testing.T, text string) ast.StmtNode {
	node, err := (&dialect.Parser{Charset: "utf8mb4"}).Parse(text)
	require.NoError(t, err)
	return node
}
