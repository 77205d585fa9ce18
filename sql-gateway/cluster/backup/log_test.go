package backup_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

func TestMain(m *testing.M) {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	prometheus.DefaultRegisterer = sharedRegisterer{prometheus.DefaultRegisterer}
	os.Exit(m.Run())
}

// sharedRegisterer lets a cluster and its copy run in one process, although their placement drivers have the same metrics.
type sharedRegisterer struct{ prometheus.Registerer }

func (r sharedRegisterer) Register(c prometheus.Collector) error {
	if err := r.Registerer.Register(c); !errors.As(err, new(prometheus.AlreadyRegisteredError)) {
		return err
	}
	return nil
}

// fixture is a cluster with one gateway, and a location for its log backup.
type fixture struct {
	*testing.T
	cluster  *node.Cluster
	client   *kvclient.Client
	etcd     *clientv3.Client
	server   *sqlserver.Server
	db       *sql.DB
	addr     string
	location objectstore.Store
	dir      string // of the cluster
	ready    func(context.Context) error
	stop     func()
}

// serverFiles is the secure-file-priv directory.
type serverFiles string

func (f serverFiles) Dir() string { return string(f) }
func (f serverFiles) FS() fs.FS   { return nil }

func (f serverFiles) Find(string) ([]tabular.File, error) { return nil, fs.ErrNotExist }

func newFixture(t *testing.T) *fixture { return startFixture(t, t.TempDir(), t.TempDir()) }

// anyEndpoint admits the S3 servers that tests start after their cluster.
var anyEndpoint = objectstore.Policy{AllowUnlisted: true}

// startFixture starts the cluster in dataDir. Its backups are below dir.
func startFixture(t *testing.T, dataDir, dir string) *fixture {
	ctx := context.Background()
	cluster, err := node.StartCluster(ctx, node.ClusterOptions{
		Dir: dataDir, Stores: 1, BackupLocations: backuptask.Locations{Dir: dir, S3: anyEndpoint},
	})
	require.NoError(t, err)
	stopCluster := sync.OnceFunc(func() { require.NoError(t, cluster.Close()) })
	t.Cleanup(stopCluster)
	require.NoError(t, cluster.WaitReady(ctx))
	g, err := sqlgateway.Start(cluster, sqlserver.Config{
		Addr: "127.0.0.1:0", Version: "test", GatewayID: "test", Files: serverFiles(dir), S3: anyEndpoint,
	})
	require.NoError(t, err)
	stopGateway := sync.OnceFunc(func() { require.NoError(t, g.Close()) })
	t.Cleanup(stopGateway)
	r := &fixture{T: t, cluster: cluster, client: g.Client, etcd: g.Config.Etcd, server: g.SQL, addr: g.SQL.Addr().String()}
	r.db, r.dir, r.ready = r.connectAs("root"), dataDir, g.Ready
	r.stop = func() {
		require.NoError(t, r.db.Close())
		stopGateway()
		stopCluster()
	}
	r.location, err = objectstore.Open(filepath.Join(dir, "location"))
	require.NoError(t, err)
	return r
}

// connectAs opens a connection pool for user.
func (r *fixture) connectAs(user string) *sql.DB {
	return sqltest.Open(r, fmt.Sprintf("%s@tcp(%s)/test", user, r.addr))
}

func (r *fixture) exec(statements ...string) {
	r.Helper()
	sqltest.Exec(r, r.db, statements...)
}

func originOf(c *node.Cluster) backup.Origin {
	return backup.Origin{Members: c.PD().Members, Random: rand.Uint64}
}

// flushLog runs the log backup until it has all committed changes.
func (r *fixture) flushLog() {
	r.Helper()
	require.NoError(r, backup.WriteLog(context.Background(), r.client, backup.LogOptions{
		To: r.location, SafePoints: r.cluster.PD(), Origin: originOf(r.cluster), ClusterID: 7,
		Every: time.Second, Hold: time.Minute, Once: true, Logger: slog.New(slog.DiscardHandler),
		Variables: func(context.Context) (map[string]string, error) { return nil, nil },
		HistoryID: func(ctx context.Context) (string, error) { return coordination.HistoryID(ctx, r.etcd) },
	}))
}

// restored returns the pairs that a restore would write, and their timestamp.
func (r *fixture) restored() (pairs map[string]string, ts uint64) {
	r.Helper()
	all, ts, err := backup.Newest(context.Background(), r.location)
	require.NoError(r, err)
	pairs = make(map[string]string)
	for _, p := range all {
		pairs[string(p.Key)] = string(p.Value)
	}
	return pairs, ts
}

// check compares the pairs that a restore would write with a snapshot of the cluster at the same timestamp.
func (r *fixture) check() {
	r.Helper()
	ctx := context.Background()
	got, ts := r.restored()
	want := make(map[string]string)
	for _, keys := range catalog.BackupRanges() {
		maps.Copy(want, r.readAll(r.client.Snapshot(ts).Scan(ctx, keys, false)))
	}
	visible, err := catalog.VisibleAt(ctx, catalog.FromClient(r.client), ts)
	require.NoError(r, err)
	hidden := func(k, _ string) bool { return k[0] == 't' && !visible.Has([]byte(k)) }
	maps.DeleteFunc(got, hidden)
	maps.DeleteFunc(want, hidden)
	require.Len(r, got, len(want))
	for k, v := range want {
		require.Equal(r, v, got[k], "%q", k)
	}
}

func (r *fixture) readAll(it kvclient.Iterator) map[string]string {
	defer it.Close()
	all := make(map[string]string)
	for {
		key, val, ok, err := it.Next()
		require.NoError(r, err)
		if !ok {
			return all
		}
		all[string(key)] = string(val)
	}
}

// The log contains the rows and index entries that DDL backfilled, although their timestamps precede the last segment. It does not
// contain the leftovers of a failed DDL statement that used the same ID.
func TestLogHasBackfilledData(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, v INT, w INT)", // more rows than one backfill batch
		"INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20) "+
			"SELECT a.i * 1000 + b.i * 50 + c.i, 1, a.i FROM n a, n b, n c WHERE c.i <= 20",
		"INSERT INTO t SELECT id + 100000, id, w FROM t", "CREATE TABLE big SELECT * FROM t")
	r.flushLog()
	r.check()
	_, err := r.db.Exec("ALTER TABLE t ADD UNIQUE (v)")
	require.ErrorContains(t, err, "Duplicate entry")
	r.flushLog()
	r.exec("UPDATE t SET v = id", "ALTER TABLE t ADD UNIQUE (v)", "DELETE FROM t WHERE id < 2000")
	r.flushLog()
	r.check()
	r.exec("ALTER TABLE t MODIFY w BIGINT", "CREATE TABLE copy SELECT * FROM t", "UPDATE copy SET v = 7 WHERE id < 5000",
		"TRUNCATE TABLE big", "INSERT INTO big SELECT * FROM t LIMIT 5")
	r.flushLog()
	r.check()
}

// The log contains accounts, privileges and the writes of FLASHBACK CLUSTER.
func TestLogHasAccountsAndFlashbacks(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)", "CREATE USER joe IDENTIFIED BY 'old'")
	r.flushLog()
	r.exec("CREATE USER ann", "GRANT SELECT ON test.t TO ann", "ALTER USER joe IDENTIFIED BY 'new'",
		"CREATE ROLE reader", "GRANT reader TO joe")
	r.flushLog()
	r.check()
	past, err := r.client.TS(context.Background())
	require.NoError(t, err)
	r.exec("DROP USER ann", "DELETE FROM t", "CREATE TABLE later (id INT PRIMARY KEY)",
		"ALTER TABLE t ADD v INT DEFAULT 7", "INSERT INTO t VALUES (3, 3)")
	r.flushLog()
	r.exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", past), "INSERT INTO t VALUES (4)")
	r.flushLog()
	r.check()
	require.Equal(t, "7", r.row("SELECT SUM(id) FROM t"))
}

// The log contains the entries of FULLTEXT and multi-valued indexes. The test counts them, because CHECK TABLE does not detect
// missing ones.
func TestLogHasInvertedIndexes(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, text TEXT, tags JSON, FULLTEXT (text), INDEX ((CAST(tags AS CHAR(9) ARRAY))))")
	r.flushLog()
	r.exec(`INSERT INTO t VALUES (1, 'red apples', '["a", "b"]'), (2, 'green pears', '["c"]')`,
		"ALTER TABLE t ADD v INT, ADD FULLTEXT again (text)")
	r.flushLog()
	id := int64(0)
	const query = "SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 't' AND table_schema = 'test'"
	require.NoError(t, r.db.QueryRow(query).Scan(&id))
	entries := make(map[int64]int)
	pairs, _ := r.restored()
	for key := range pairs {
		if k, err := tablekey.Decode([]byte(key)); err == nil && k.TableID == id {
			entries[k.IndexID]++
		}
	}
	require.Equal(t, map[int64]int{0: 2, 2: 4, 3: 3, 4: 4}, entries, "rows, words, tags and words again")
}

// A log backup restarts with a full backup if garbage collection has passed its checkpoint.
func TestLogRestartsAfterGC(t *testing.T) {
	if testing.Short() {
		t.Skip("waits until the store learns the GC safe point")
	}
	t.Parallel()
	r := newFixture(t)
	ctx := context.Background()
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)")
	r.flushLog()
	c, err := backup.Inspect(ctx, r.location)
	require.NoError(t, err)
	require.Len(t, c.Full, 1)
	require.NoError(t, r.cluster.PD().DeleteGCBarrier(ctx, backup.BarrierID(r.location)))
	r.exec("INSERT INTO t VALUES (1)")
	now, err := r.client.TS(ctx)
	require.NoError(t, err)
	_, _, err = r.cluster.PD().AdvanceTxnSafePoint(ctx, now)
	require.NoError(t, err)
	require.NoError(t, r.cluster.PD().AdvanceGCSafePoint(ctx, now))
	require.Eventually(t, func() bool {
		_, err := r.client.Snapshot(now-1).Get(ctx, []byte("k"))
		return backup.IsGCTooEarly(err)
	}, time.Minute, 10*time.Millisecond)
	r.flushLog()
	c, err = backup.Inspect(ctx, r.location)
	require.NoError(t, err)
	require.Len(t, c.Full, 2)
	r.check()
	r.exec("INSERT INTO t VALUES (2)")
	r.flushLog()
	r.check()
}
