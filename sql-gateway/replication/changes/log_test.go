package changes_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

func TestMain(m *testing.M) {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	os.Exit(m.Run())
}

// plainSizer counts one byte for each row, and the length of the text for a statement.
type plainSizer struct{}

func (plainSizer) Header() uint64 { return 4 }

func (plainSizer) Size(ctx context.Context, t *changes.Transaction) (n uint64, err error) {
	if t.Statement != nil {
		return uint64(len(t.Statement.Text)), nil
	}
	for _, err := range t.Rows(ctx) {
		if err != nil {
			return 0, err
		}
		n++
	}
	return n, nil
}

// fixture is a cluster with one gateway and its change log.
type fixture struct {
	*testing.T
	cluster *node.Cluster
	client  *kvclient.Client
	db      *sql.DB
	set     changes.Settings
	log     *changes.Store
	reader  changes.Reader
	// readSchema, if set, is called before a writer reads the schema.
	readSchema func()
}

func newFixture(t *testing.T, stores int) *fixture {
	return newFixtureVia(t, stores, func(d kvclient.Dialer) kvclient.Dialer { return d })
}

// newFixtureVia returns a fixture whose gateway reaches the stores through via.
func newFixtureVia(t *testing.T, stores int, via func(kvclient.Dialer) kvclient.Dialer) *fixture {
	return startFixture(t, stores, via, 0)
}

// newServingFixture returns a fixture whose gateway serves the log to its clients.
func newServingFixture(t *testing.T, stallTimeout time.Duration) *fixture {
	return startFixture(t, 1, func(d kvclient.Dialer) kvclient.Dialer { return d }, stallTimeout)
}

// startFixture serves the log unless stallTimeout is 0.
func startFixture(t *testing.T, stores int, via func(kvclient.Dialer) kvclient.Dialer, stallTimeout time.Duration) *fixture {
	ctx := context.Background()
	cluster, err := node.StartCluster(ctx, node.ClusterOptions{Dir: t.TempDir(), Stores: stores})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	require.NoError(t, cluster.WaitReady(ctx))
	r := &fixture{T: t, cluster: cluster, set: changes.Settings{FileBytes: 1 << 20}}
	dialer := via(cluster.Dialer())
	r.client = kvclient.New(cluster.Placement(), dialer, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { require.NoError(t, r.client.Close()) })
	r.log = r.open("writer")
	r.log.StallTimeout = stallTimeout
	require.NoError(t, r.log.Start(ctx))
	cfg := sqlserver.Config{Addr: "127.0.0.1:0", Version: "test", GatewayID: "test"}
	if stallTimeout > 0 {
		cfg.Changes = r.log
	}
	g, err := sqlgateway.Start(cluster, cfg, func(client *sqlgateway.ClientConfig) { client.Dialer = dialer })
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, g.Close()) })
	r.db, err = sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", g.SQL.Addr()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.db.Close()) })
	r.reader, err = r.log.Read(ctx, 1)
	require.NoError(t, err)
	return r
}

func (r *fixture) open(id string) *changes.Store {
	return changes.Open(changes.Options{
		ID: id, Client: r.client, Sizer: plainSizer{}, Settings: func() changes.Settings { return r.set },
		Schema: func(ctx context.Context, ts uint64) (*schema.Snapshot, error) {
			if r.readSchema != nil {
				r.readSchema()
			}
			return catalog.ReadAt(ctx, catalog.FromClient(r.client), ts)
		},
		Virtual: func(t *schema.Table) (changes.Compute, error) { return dml.VirtualColumns(t) },
		Barrier: func(ctx context.Context, ts uint64) error {
			return r.cluster.PD().SetGCBarrier(ctx, "test", ts, time.Hour)
		},
		Spill: r.cluster.Spill(), Logger: slog.New(slog.NewTextHandler(os.Stderr, nil)),
	})
}

// startWriter runs s in the background until stop is called.
func (r *fixture) startWriter(s *changes.Store) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { s.Run(ctx); close(done) }()
	return func() { cancel(); <-done }
}

func (r *fixture) exec(statements ...string) {
	r.Helper()
	sqltest.Exec(r, r.db, statements...)
}

func text(t *schema.Table, vals []datum.Datum) string {
	if vals == nil {
		return "-"
	}
	var out []string
	for i, v := range vals {
		if v.IsNull() {
			out = append(out, "NULL")
		} else {
			out = append(out, string(v.AppendText(nil, t.Columns[i].Type)))
		}
	}
	return strings.Join(out, ",")
}

// next reads the next transaction and formats it as text.
func (r *fixture) next() string {
	r.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	t, err := r.reader.Next(ctx)
	require.NoError(r, err)
	if t.Statement != nil {
		return t.Statement.DB + ": " + t.Statement.Text
	}
	var rows []string
	for row, err := range t.Rows(ctx) {
		require.NoError(r, err)
		rows = append(rows, fmt.Sprintf("%s %s>%s", row.Table.Name, text(row.Table, row.Before), text(row.Table, row.After)))
	}
	return strings.Join(rows, "; ")
}

func TestLogRecordsRowsAndSchemaChanges(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, v VARCHAR(10), d INT AS (u * 2) VIRTUAL)",
		"INSERT INTO t (id, u, v) VALUES (1, 10, 'a'), (2, 20, 'b')",
		"UPDATE t SET v = 'c' WHERE id = 1",
		"UPDATE t SET u = 11 WHERE id = 1",
		"BEGIN; DELETE FROM t WHERE id = 2; UPDATE t SET u = 20 WHERE id = 1; INSERT INTO t (id, u) VALUES (0, 11); COMMIT",
		"ALTER TABLE t ADD COLUMN n INT DEFAULT 7",
		"UPDATE t SET v = 'd' WHERE id = 1",
		"ALTER TABLE t MODIFY v TEXT, DROP COLUMN d",
		"CREATE TEMPORARY TABLE own (a INT); INSERT INTO own VALUES (1)",
		"CREATE TABLE s (b VARCHAR(5)) SELECT id FROM t",
		"TRUNCATE TABLE t", "DROP TABLE t, s")
	const collation = " /*!80000 COLLATE utf8mb4_0900_ai_ci */ /*M! COLLATE utf8mb4_unicode_520_nopad_ci */"
	for _, want := range []string{
		"test: CREATE DATABASE IF NOT EXISTS test",
		"test: CREATE TABLE `t` (\n  `id` int(11) NOT NULL,\n  `u` int(11) DEFAULT NULL,\n  `v` varchar(10) DEFAULT NULL,\n" +
			"  `d` int(11) GENERATED ALWAYS AS ((`u` * 2)) VIRTUAL,\n  PRIMARY KEY (`id`),\n  UNIQUE KEY `u` (`u`)\n) " +
			"ENGINE=InnoDB DEFAULT CHARSET=utf8mb4" + collation,
		"t ->1,10,a,20; t ->2,20,b,40",
		"t 1,10,a,20>1,10,c,20",
		"t 1,10,c,20>1,11,c,22",
		"t 2,20,b,40>-; t 1,11,c,22>1,20,c,40; t ->0,11,NULL,22",
		"test: ALTER TABLE `t` ADD COLUMN `n` int(11) DEFAULT '7'",
		"t 1,20,c,40,7>1,20,d,40,7",
		"test: ALTER TABLE `t` DROP COLUMN `d`, CHANGE COLUMN `v` `v` text CHARACTER SET utf8mb4" + collation,
		"test: CREATE TABLE `s` (\n  `b` varchar(5) DEFAULT NULL,\n  `id` int(11) NOT NULL\n) " +
			"ENGINE=InnoDB DEFAULT CHARSET=utf8mb4" + collation,
		"s ->NULL,0; s ->NULL,1",
		"test: TRUNCATE TABLE `t`",
		"test: DROP TABLE `t`, `s`",
	} {
		require.Equal(t, want, r.next())
	}
}

// The ingested rows of CREATE TABLE ... SELECT are logged once, after the table's definition.
func TestIngestedTableIsLogged(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.exec("SET cte_max_recursion_depth = 20000; CREATE TABLE s "+
		"WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 12000) SELECT i FROM r", "DROP TABLE s")
	r.next() // CREATE DATABASE
	require.Contains(t, r.next(), "CREATE TABLE `s`")
	require.Equal(t, 12000, strings.Count(r.next(), "s ->"))
	require.Equal(t, "test: DROP TABLE `s`", r.next())
}

// An event is logged with the offset of its time zone.
func TestEventKeepsItsTimeZone(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.exec("SET time_zone = '+09:00'; CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01 03:00:00' DO SELECT 1")
	for range 3 { // CREATE DATABASE, and the definer with its privileges
		r.next()
	}
	tx, err := r.reader.Next(t.Context())
	require.NoError(t, err)
	require.Equal(t, "+09:00", tx.Statement.TimeZone)
	require.Contains(t, tx.Statement.Text, "STARTS '2037-01-01 03:00:00'")
}

// A transaction that does not fit in one segment is read back from several chunks.
func TestLargeTransactionSpansChunks(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(1000)); CREATE TABLE s LIKE t",
		"SET cte_max_recursion_depth = 5000; INSERT INTO t "+
			"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000) SELECT i, REPEAT(MD5(i), 31) FROM n",
		"INSERT INTO s SELECT * FROM t", "UPDATE s SET v = '' WHERE id > 10")
	for range 3 {
		r.next()
	}
	for _, want := range []int{3000, 3000, 2990} {
		ctx := context.Background()
		tx, err := r.reader.Next(ctx)
		require.NoError(t, err)
		for range 2 { // Rows can be iterated repeatedly
			n, last := 0, ""
			for row, err := range tx.Rows(ctx) {
				require.NoError(t, err)
				n++
				last = text(row.Table, row.After)
			}
			require.Equal(t, want, n)
			require.Contains(t, last, "3000,")
		}
		require.EqualValues(t, want, tx.End.Offset-tx.Start.Offset)
	}
}

func TestRotatePurgeAndReadAtPosition(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	stop := r.startWriter(r.log)
	defer func() { stop() }()
	ctx := context.Background()
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)")
	var all []*changes.Transaction
	for range 2 {
		r.next()
	}
	for file := range 3 {
		for n := range 3 {
			r.exec(fmt.Sprintf("INSERT INTO t VALUES (%d), (%d)", file*100+n, file*100+50+n))
			tx, err := r.reader.Next(ctx)
			require.NoError(t, err)
			all = append(all, tx)
		}
		require.NoError(t, r.log.Rotate(ctx))
	}
	files, err := r.log.Files(ctx)
	require.NoError(t, err)
	require.Len(t, files, 4)
	for i, tx := range all {
		require.EqualValues(t, i/3+1, tx.Start.File)
		for at := tx.Start.Offset; at < tx.End.Offset; at++ {
			found, err := r.log.ReadAt(ctx, changes.Position{File: tx.Start.File, Offset: at})
			require.NoError(t, err)
			got, err := found.Next(ctx)
			require.NoError(t, err)
			require.Equal(t, tx.Seq, got.Seq, "%v", at)
		}
	}
	_, err = r.log.ReadAt(ctx, changes.Position{File: 2, Offset: 1000})
	require.ErrorIs(t, err, changes.ErrNoPosition)

	require.NoError(t, r.log.Purge(ctx, 3))
	state, err := r.log.State(ctx)
	require.NoError(t, err)
	require.Equal(t, all[6].Seq, state.Oldest)
	var gone *changes.GoneError
	_, err = r.log.Read(ctx, all[5].Seq)
	require.ErrorAs(t, err, &gone)
	require.Equal(t, all[6].Seq, gone.Oldest)
	late, err := r.log.Read(ctx, all[6].Seq)
	require.NoError(t, err)
	got, err := late.Next(ctx)
	require.NoError(t, err)
	require.Equal(t, all[6].Seq, got.Seq)
	var ahead *changes.AheadError
	_, err = r.log.Read(ctx, state.Next+1)
	require.ErrorAs(t, err, &ahead)

	// The writer rotates a full file, and purges the files that exceed the size limit.
	stop()
	r.set = changes.Settings{FileBytes: 1, BytesMax: 1}
	var held atomic.Bool
	asked := make(chan struct{}, 1)
	r.log.BeginExpiry = func() (func(), bool) {
		select {
		case asked <- struct{}{}:
		default:
		}
		return func() {}, !held.Load()
	}
	held.Store(true)
	stop = r.startWriter(r.log)
	<-asked
	kept, err := r.log.State(ctx)
	require.NoError(t, err)
	require.Equal(t, state.Oldest, kept.Oldest)
	held.Store(false)
	r.exec("INSERT INTO t VALUES (1000)")
	require.Eventually(t, func() bool {
		state, err := r.log.State(ctx)
		return err == nil && state.Oldest == state.Next
	}, time.Minute, 50*time.Millisecond)
}

// Two gateways take turns as the writer while a client commits. Each transaction is logged once, complete and in order.
func TestWriterFailoverLogsEachTransactionOnce(t *testing.T) {
	r := newFixture(t, 3)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES (0, 0), (1, 0), (2, 0), (3, 0)",
		"SPLIT TABLE t BY (1), (2), (3)")
	other := r.open("other")
	writing := make(chan struct{})
	go func() {
		defer close(writing)
		for n := range 6 {
			stop := r.startWriter([]*changes.Store{r.log, other}[n%2])
			time.Sleep(400 * time.Millisecond) // the lifetime of each writer
			stop()
		}
	}()
	committed := 0
	for running := true; running; committed++ {
		select {
		case <-writing:
			running = false
		default:
		}
		r.exec("BEGIN; UPDATE t SET n = n + 1; COMMIT")
	}
	defer r.startWriter(other)()
	for range 3 {
		r.next()
	}
	for n := range committed {
		want := fmt.Sprintf("t 0,%d>0,%d; t 1,%d>1,%d; t 2,%d>2,%d; t 3,%d>3,%d", n, n+1, n, n+1, n, n+1, n, n+1)
		require.Equal(t, want, r.next())
	}
	state, err := other.State(context.Background())
	require.NoError(t, err)
	require.EqualValues(t, 4+committed, state.Next)
}

// A writer renews its lease while it reads a slow window.
func TestWriterRenewsLeaseDuringSlowWindow(t *testing.T) {
	r := newFixture(t, 1)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)")
	expires := func() (lease struct{ Expires uint64 }) {
		ts, err := r.client.TS(context.Background())
		require.NoError(t, err)
		val, err := r.client.Snapshot(ts).Get(context.Background(), []byte("m_yc"))
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(val, &lease))
		return lease
	}
	var reads atomic.Int32
	r.readSchema = func() {
		if reads.Add(1) != 2 { // the first read is in campaign, and the second is in the first window
			return
		}
		first := expires()
		require.NotZero(t, first.Expires)
		assert.Eventually(t, func() bool { return expires() != first }, time.Minute, 10*time.Millisecond)
	}
	defer r.startWriter(r.log)()
	for range 2 {
		r.next()
	}
	require.Greater(t, reads.Load(), int32(1))
}

// FLASHBACK CLUSTER logs the rows that it restores. If it reverts a schema change, the log is reset and readers get an error.
func TestFlashbackLogsRowsOrResetsLog(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	ctx := context.Background()
	defer r.startWriter(r.log)()
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES (1, 1), (2, 2)")
	for range 3 {
		r.next()
	}
	flashbackTS, err := r.client.TS(ctx)
	require.NoError(t, err)
	r.exec("UPDATE t SET n = 7 WHERE id = 1", "DELETE FROM t WHERE id = 2")
	require.Equal(t, "t 1,1>1,7", r.next())
	require.Equal(t, "t 2,2>-", r.next())
	r.exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", flashbackTS))
	require.Equal(t, "t 1,7>1,1; t ->2,2", r.next())

	flashbackTS, err = r.client.TS(ctx)
	require.NoError(t, err)
	r.exec("ALTER TABLE t ADD m INT")
	require.Equal(t, "test: ALTER TABLE `t` ADD COLUMN `m` int(11) DEFAULT NULL", r.next())
	before := r.log.UUID()
	r.exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", flashbackTS))
	var gone *changes.GoneError
	_, err = r.reader.Next(ctx)
	require.ErrorAs(t, err, &gone)
	require.True(t, gone.Reset)
	require.NotEqual(t, before, r.log.UUID())
	r.reader, err = r.log.Read(ctx, 2)
	require.NoError(t, err)
	r.exec("UPDATE t SET n = 8 WHERE id = 1")
	require.Equal(t, "t 1,1>1,8", r.next())
}

// Account statements are logged with password hashes, and without the clauses that would stop a MySQL replica.
func TestAccountStatementsAreLoggedWithHashes(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.exec("CREATE USER joe IDENTIFIED BY 'secret', ann@localhost PASSWORD EXPIRE NEVER RESOURCE GROUP `default`",
		"ALTER USER joe IDENTIFIED BY 'secret2'", "SET PASSWORD FOR joe = 'secret3'", "ALTER USER joe ACCOUNT LOCK", "CREATE ROLE reader",
		"GRANT SELECT, INSERT ON TEST.* TO reader", "GRANT RESTORE_ADMIN ON *.* TO joe",
		"GRANT BACKUP_ADMIN, RESTORE_ADMIN ON *.* TO joe WITH GRANT OPTION",
		"GRANT reader TO joe WITH ADMIN OPTION", "SET DEFAULT ROLE reader TO joe", "REVOKE INSERT ON test.* FROM reader",
		"REVOKE ALL PRIVILEGES, GRANT OPTION FROM joe", "REVOKE IF EXISTS DELETE ON other.* FROM joe",
		"REVOKE IF EXISTS SELECT ON test.* FROM joe, reader, missing IGNORE UNKNOWN USER",
		"REVOKE ALL PRIVILEGES, GRANT OPTION FROM joe, missing IGNORE UNKNOWN USER",
		"RENAME USER joe TO jim", "DROP USER jim, ann@localhost")
	r.next()
	hash := regexp.MustCompile(`(?s)AS '\$A\$.*?[./0-9A-Za-z]{43}'`)
	const plugin = "IDENTIFIED WITH 'caching_sha2_password'"
	for _, want := range []string{
		"CREATE USER `joe`@`%` " + plugin + " <hash>, `ann`@`localhost` " + plugin + " PASSWORD EXPIRE NEVER",
		"ALTER USER `joe`@`%` " + plugin + " <hash>", "ALTER USER `joe`@`%` " + plugin + " <hash>", "ALTER USER `joe`@`%` ACCOUNT LOCK",
		"CREATE ROLE `reader`@`%`", "GRANT SELECT, INSERT ON `test`.* TO `reader`@`%`",
		"GRANT /*T! RESTORE_ADMIN, */ USAGE ON *.* TO `joe`@`%`",
		"GRANT BACKUP_ADMIN, /*T! RESTORE_ADMIN, */ USAGE ON *.* TO `joe`@`%` WITH GRANT OPTION",
		"GRANT reader TO joe WITH ADMIN OPTION", "SET DEFAULT ROLE reader TO joe", "REVOKE INSERT ON test.* FROM reader",
		"REVOKE ALL PRIVILEGES, GRANT OPTION FROM joe",
		"REVOKE SELECT ON `test`.* FROM `reader`@`%`", "REVOKE ALL PRIVILEGES, GRANT OPTION FROM `joe`@`%`",
		"RENAME USER joe TO jim", "DROP USER jim, ann@localhost",
	} {
		require.Equal(t, "test: "+want, hash.ReplaceAllString(r.next(), "<hash>"))
	}
}

// If GC passes the end of the log while there is no writer, the log is reset with a new UUID.
func TestLogResetsAfterGCPassesIt(t *testing.T) {
	if testing.Short() {
		t.Skip("waits until the store learns the GC safe point")
	}
	t.Parallel()
	r := newFixture(t, 1)
	ctx := context.Background()
	stop := r.startWriter(r.log)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)")
	r.next()
	r.next()
	stop()
	before := r.log.UUID()
	require.NoError(t, r.cluster.PD().DeleteGCBarrier(ctx, "test"))
	r.exec("INSERT INTO t VALUES (1)")
	now, err := r.client.TS(ctx)
	require.NoError(t, err)
	_, _, err = r.cluster.PD().AdvanceTxnSafePoint(ctx, now)
	require.NoError(t, err)
	require.NoError(t, r.cluster.PD().AdvanceGCSafePoint(ctx, now))
	require.Eventually(t, func() bool {
		_, err := r.client.Snapshot(now-1).Get(ctx, []byte("k"))
		var old *kvclient.GCTooEarlyError
		return errors.As(err, &old)
	}, time.Minute, 10*time.Millisecond)
	defer r.startWriter(r.log)()
	require.Eventually(t, func() bool { return r.log.UUID() != before }, time.Minute, 10*time.Millisecond)
	state, err := r.log.State(ctx)
	require.NoError(t, err)
	require.EqualValues(t, 2, state.Oldest)
	r.reader, err = r.log.Read(ctx, 2)
	require.NoError(t, err)
	r.exec("INSERT INTO t VALUES (2)")
	require.Equal(t, "t ->2", r.next())
}
