package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// writeObserver dials stores that count the requests with writes, and optionally disturb them.
type writeObserver struct {
	kvclient.Dialer
	interrupt atomic.Bool // break plain scans once they have returned the rows before the first write

	requests, joins, sends, interrupted atomic.Int64
	// bytes counts the data of requests with writes, and keys those of batch reads.
	bytes, keys atomic.Int64
}

func (d *writeObserver) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return observedStore{st.(distsql.Store), d}, nil
}

type observedStore struct {
	distsql.Store
	d *writeObserver
}

func (s observedStore) Query(
	ctx context.Context, req *copb.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
) (*copb.Response, error) {
	if req.Tp != dag.RequestSelectWithWrites {
		return s.Store.Query(ctx, req, given, sink)
	}
	s.d.bytes.Add(int64(len(req.Data)))
	if len(given) > 0 {
		s.d.joins.Add(1)
	}
	s.d.requests.Add(1)
	if s.d.interrupt.Load() {
		return s.interrupted(ctx, req, sink)
	}
	return s.Store.Query(ctx, req, given, sink)
}

func (s observedStore) KvBatchGet(ctx context.Context, req *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	s.d.keys.Add(int64(len(req.Keys)))
	return s.Store.KvBatchGet(ctx, req)
}

// interrupted answers an ascending scan of one range up to and including its first write, and then fails if more writes follow.
func (s observedStore) interrupted(
	ctx context.Context, req *copb.Request, sink func(executor.Batch) error,
) (*copb.Response, error) {
	plan, data, splitErr := dag.SplitWrites(req.Tp, req.Data)
	writes, err := dag.DecodeWrites[dag.Write](data)
	if err := errors.Join(splitErr, err); err != nil {
		return nil, kvclient.Permanent(err)
	}
	if len(writes) == 1 {
		return s.Store.Query(ctx, req, nil, sink)
	}
	head, done := *req, &copb.KeyRange{Start: req.Ranges[0].Start, End: []byte(string(writes[0].Key) + "\x00")}
	head.Ranges, head.Data = []*copb.KeyRange{done}, dag.EncodeWithWrites(plan, writes[:1])
	resp, err := s.Store.Query(ctx, &head, nil, sink)
	if err != nil || resp.RegionError != nil || resp.Locked != nil || resp.OtherError != "" {
		return resp, err
	}
	s.d.interrupted.Add(1)
	return &copb.Response{Range: done}, errors.New("the connection broke")
}

func (s observedStore) RunSender(
	ctx context.Context, req *copb.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
) (*copb.Response, error) {
	resp, err := s.Store.RunSender(ctx, req, given, sink)
	if req.Tp == dag.RequestSelectWithWrites && err == nil && resp.OtherError == "" {
		s.d.sends.Add(1)
	}
	return resp, err
}

// observedGateway starts a gateway that reaches the stores over Arrow Flight, through a writeObserver.
func observedGateway(c *testcluster.Cluster) (*sql.DB, *writeObserver) {
	stores := new(writeObserver)
	db, _ := c.StartRemote("observed", func(client *sqlgateway.ClientConfig) {
		stores.Dialer, client.Dialer = client.Dialer, stores
	})
	return db, stores
}

const ownRows = 3000

// Scans with the transaction's writes return the same rows in the stores as in the gateway.
func TestOwnWritesPushdown(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{Stores: 2})
	c.Exec("CREATE TABLE o (id INT PRIMARY KEY, k INT, u INT, s TEXT, KEY (k), UNIQUE KEY (u))",
		"CREATE TABLE named (name VARCHAR(20) PRIMARY KEY CLUSTERED, n INT)",
		"CREATE TABLE parts (id INT PRIMARY KEY, n INT) PARTITION BY HASH (id) PARTITIONS 3",
		"CREATE TABLE few (n INT PRIMARY KEY, label INT)", "INSERT INTO few VALUES (3, 1), (50, 2), (51, 1)")
	insertMany(c, "o", ownRows, func(i int) string { return fmt.Sprintf("(%d, %d, %d, 'row %d')", 2*i, i%97, 2*i, i) })
	c.Exec("INSERT INTO named SELECT id, k FROM o WHERE id < 800", "INSERT INTO parts SELECT id, k FROM o WHERE id < 800",
		fmt.Sprintf("SPLIT TABLE o BETWEEN (0) AND (%d) REGIONS 4", 2*ownRows), "ANALYZE TABLE o, named, parts, few")
	db, stores := observedGateway(c)
	remote := sqltest.Connect(t, db)

	t.Run("in process", func(t *testing.T) { compareOwnWrites(t, sqltest.Connect(t, c.DB), 1) })
	t.Run("over Flight", func(t *testing.T) { compareOwnWrites(t, remote, 2) })
	t.Run("regions with different writes share a broadcast", func(t *testing.T) {
		const query = "SELECT label, SUM(id * n) FROM o IGNORE INDEX (k) JOIN few ON k + 0 = n GROUP BY label ORDER BY label"
		beginWith(t, remote, "UPDATE o SET k = 50 WHERE id IN (10, 2000, 3500)")
		want, before := rowsWithout(t, remote, "own_writes_pushdown", query), stores.joins.Load()
		require.Equal(t, want, rowsWithout(t, remote, "size_thresholds", query))
		require.GreaterOrEqual(t, stores.joins.Load()-before, int64(3))
	})
	t.Run("exchange", func(t *testing.T) {
		compareOwnWrites(t, sqltest.Connect(t, db, exchanged), 3)
		require.Positive(t, stores.sends.Load())
	})
	t.Run("interrupted and split", func(t *testing.T) {
		const query = "SELECT id, k FROM o IGNORE INDEX (k) ORDER BY id"
		beginWith(t, remote, "UPDATE o SET k = -1 WHERE id % 500 = 10")
		want := rowsWithout(t, remote, "own_writes_pushdown", query)
		splitTable(t, c, sqltest.Connect(t, c.DB), "o", 700, 3300) // the observed gateway still has the old regions
		require.Equal(t, want, rowsWithout(t, remote, "", query))
		stores.interrupt.Store(true)
		defer stores.interrupt.Store(false)
		require.Equal(t, want, rowsWithout(t, remote, "", query))
		require.Positive(t, stores.interrupted.Load())
	})
	t.Run("small reads stay in the gateway", func(t *testing.T) {
		beginWith(t, remote, "UPDATE o SET s = 'own' WHERE id = 10")
		for query, pushed := range map[string]bool{
			"SELECT s FROM o WHERE id = 10":                       false,
			"SELECT s FROM o WHERE id BETWEEN 5 AND 50":           false,
			"SELECT s FROM o ORDER BY id LIMIT 10":                false,
			"SELECT s FROM o WHERE s <> 'x' ORDER BY id LIMIT 10": true,
			"SELECT MAX(s) FROM o":                                true,
		} {
			before := stores.requests.Load()
			rowsWithout(t, remote, "", query)
			require.Equal(t, pushed, stores.requests.Load() > before, query)
		}
	})
	t.Run("first rows do not cost all writes", func(t *testing.T) {
		beginWith(t, remote, "SELECT COUNT(*) FROM few")
		require.NoError(t, exec(remote, "INSERT INTO o SELECT id + 1, k, id + 1, s FROM o"))
		for i, query := range []string{
			"SELECT id FROM o WHERE s <> 'x' ORDER BY id LIMIT 3",
			"SELECT id FROM o WHERE s <> 'x' ORDER BY id DESC LIMIT 3",
			"SELECT id FROM o FORCE INDEX (k) WHERE k IN (1, 3, 5, 7, 9, 11, 13) OR k > 20 ORDER BY k, id LIMIT 3",
			"SELECT u FROM o FORCE INDEX (u) ORDER BY u DESC LIMIT 3",
			"SELECT u FROM o FORCE INDEX (u) WHERE u % 5 = 1 ORDER BY u LIMIT 3",
		} {
			want := rowsWithout(t, remote, "own_writes_pushdown", query)
			require.NoError(t, exec(remote, fmt.Sprintf("INSERT INTO o VALUES (%d, 2, NULL, 'x')", -1-i)))
			bytes, keys := stores.bytes.Load(), stores.keys.Load()
			require.Equal(t, want, rowsWithout(t, remote, "", query))
			require.Less(t, stores.bytes.Load()-bytes, int64(16<<10), query)
			require.Less(t, stores.keys.Load()-keys, int64(50), query)
		}
	})
	t.Run("large writes stay in the gateway", func(t *testing.T) {
		beginWith(t, remote, "UPDATE o SET s = REPEAT('x', 60000) WHERE id < 2400")
		before := stores.requests.Load()
		require.Equal(t, []string{"1200"}, rowsWithout(t, remote, "size_thresholds", "SELECT COUNT(*) FROM o WHERE LENGTH(s) = 60000"))
		require.Equal(t, before, stores.requests.Load())
	})
	t.Run("timestamps", func(t *testing.T) {
		const count = "SELECT COUNT(*) FROM o WHERE s = 'new'"
		beginWith(t, remote, "SELECT COUNT(*) FROM few") // the first plain query takes the snapshot
		require.NoError(t, exec(remote, "UPDATE o SET s = 'new' WHERE id = 10"))
		c.Exec("UPDATE o SET s = 'new' WHERE id = 12")
		require.Equal(t, []string{"1"}, rowsWithout(t, remote, "", count))
		require.Equal(t, []string{"2"}, rowsWithout(t, remote, "", count+" FOR UPDATE"))
		require.NoError(t, exec(remote, "ROLLBACK"))
		require.NoError(t, exec(remote, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED"))
		beginWith(t, remote, "UPDATE o SET s = 'new' WHERE id = 10")
		c.Exec("UPDATE o SET s = 'new' WHERE id = 14")
		require.Equal(t, []string{"3"}, rowsWithout(t, remote, "", count))
	})
}

// beginWith starts a transaction, which is rolled back when the test ends, and runs a statement in it.
func beginWith(t *testing.T, conn *sql.Conn, stmt string) {
	require.NoError(t, exec(conn, "BEGIN"))
	t.Cleanup(func() { require.NoError(t, exec(conn, "ROLLBACK")) })
	require.NoError(t, exec(conn, stmt))
}

// rowsWithout runs a statement without some optimizations, and returns its rows.
func rowsWithout(t *testing.T, conn *sql.Conn, disabled, query string) []string {
	t.Helper()
	sqltest.Exec(t, conn, "SET scree_disabled_optimizations = '"+disabled+"'")
	return sqltest.Query(t, conn, query).NotNull(t).Lines("|", "")
}

// compareOwnWrites runs the same random transactions with and without the pushdown.
func compareOwnWrites(t *testing.T, conn *sql.Conn, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 0))
	t.Cleanup(func() { require.NoError(t, exec(conn, "ROLLBACK")) })
	for round, mode := range []string{"PESSIMISTIC", "OPTIMISTIC"} {
		script := []string{"BEGIN " + mode, "SAVEPOINT p"}
		for range 3 {
			for range 5 {
				script = append(script, randomOwnWrite(rng))
			}
			script = append(script, ownReads(rng)...)
		}
		script = append(script, "ROLLBACK")
		var want [][]string
		for _, stmt := range script {
			want = append(want, rowsWithout(t, conn, "own_writes_pushdown", stmt))
		}
		for i, stmt := range script {
			got := rowsWithout(t, conn, []string{"", "size_thresholds"}[(round+int(seed))%2], stmt)
			require.Equal(t, want[i], got, strings.Join(script[:i+1], ";\n"))
		}
	}
}

func randomOwnWrite(rng *rand.Rand) string {
	id, k := rng.IntN(2*ownRows), rng.IntN(97)
	return pickOf(rng,
		fmt.Sprintf("UPDATE o SET k = k + 1 WHERE k BETWEEN %d AND %d", k, k+2),
		fmt.Sprintf("UPDATE o SET s = REPEAT('long', %d) WHERE id %% 211 = %d", 50*k, k),
		fmt.Sprintf("DELETE FROM o WHERE id BETWEEN %d AND %d", id, id+5*k),
		fmt.Sprintf("DELETE FROM o WHERE id %% 97 = %d OR id < 3", k),
		fmt.Sprintf("REPLACE INTO o VALUES (%d, %d, %[1]d, 'replaced'), (0, 3, 0, 'first'), (-1, 50, -1, 'before')", id, k),
		fmt.Sprintf("INSERT IGNORE INTO o SELECT id + 1, k, id + 1, s FROM o WHERE k = %d", k),
		fmt.Sprintf("REPLACE INTO named SELECT id + 1, k FROM o WHERE id %% 31 = %d AND id < 900", k%31),
		fmt.Sprintf("DELETE FROM named WHERE n = %d", k),
		fmt.Sprintf("UPDATE parts SET n = 50 WHERE id %% 30 = %d", k%15*2),
		fmt.Sprintf("SELECT id FROM o WHERE k = %d ORDER BY id FOR UPDATE", k),
		pickOf(rng, "SAVEPOINT p", "ROLLBACK TO p"))
}

func ownReads(rng *rand.Rand) []string {
	id, k, order := rng.IntN(2*ownRows), rng.IntN(97), pickOf(rng, "ASC", "DESC")
	return []string{
		"SELECT COUNT(*), SUM(k), SUM(CRC32(CONCAT(id, s))) FROM o",
		"SELECT id, k, LENGTH(s) FROM o ORDER BY id " + order,
		"SELECT k, COUNT(*), MAX(id) FROM o GROUP BY k ORDER BY k",
		fmt.Sprintf("SELECT id FROM o WHERE id <= %d ORDER BY id DESC LIMIT %d", id, 5*k),
		fmt.Sprintf("SELECT k, id FROM o FORCE INDEX (k) WHERE k >= %d ORDER BY k %s, id %[2]s LIMIT 400", k, order),
		fmt.Sprintf("SELECT id, LENGTH(s) FROM o FORCE INDEX (k) WHERE k IN (3, 50, %d, %d) ORDER BY id", k, k+1),
		fmt.Sprintf("SELECT u FROM o WHERE u IN (-1, 0, 2, 4, %d, %d) OR u > 5900 ORDER BY u %s", id, id+1, order),
		"SELECT id FROM o ORDER BY LENGTH(s) DESC, id LIMIT 20",
		"SELECT name, n FROM named ORDER BY name " + order,
		"SELECT label, COUNT(*), SUM(LENGTH(s)) FROM o IGNORE INDEX (k) JOIN few ON k = n GROUP BY label ORDER BY label",
		"SELECT COUNT(*), SUM(LENGTH(a.s) + b.k) FROM o a JOIN o b ON a.u + 0 = b.id + b.k",
		"SELECT id, parts.n FROM parts JOIN few USING (n) ORDER BY id",
	}
}
