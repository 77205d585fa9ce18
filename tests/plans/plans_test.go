// Package plans tests JSON plans on whole clusters, against SQL and against computations in the client.
package plans

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/sql-gateway/directplan"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/planclient"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// cluster has three stores with TLS. The client "app" may read only its own keys.
type cluster struct {
	*testcluster.Cluster
	client    *kvclient.Client // over gRPC
	sql       *sql.DB          // of a gateway that also uses gRPC, and so survives a store
	node, app *certificate.Mutual
}

func startCluster(t *testing.T) *cluster {
	dir, now := t.TempDir(), time.Now()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	identity := func(name string) *certificate.Mutual {
		cert, key, err := ca.Make(dir, name, []string{"127.0.0.1"}, time.Hour, now)
		require.NoError(t, err)
		m, err := certificate.OpenMutual(certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key}, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		return m
	}
	c := &cluster{node: identity("node"), app: identity("app")}
	c.Cluster = testcluster.Start(t, testcluster.Options{Stores: 3, TLS: c.node, Access: authz.Config{
		AllowedCN: []string{"node"}, Clients: []authz.Client{{Name: "app", Read: []string{"txn:order/", "raw:cache/"}}},
	}})
	c.client, c.sql = c.open(t, c.node), c.Remote()
	return c
}

func (c *cluster) open(t *testing.T, as *certificate.Mutual) *kvclient.Client {
	o := kvclient.Options{TLS: as.Files(), Logger: slog.New(slog.DiscardHandler)}
	client, err := kvclient.Open(t.Context(), c.Nodes.PDAddr(), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	return client
}

func appendRows(rows []string, r arrow.Record) []string {
	for i := range int(r.NumRows()) {
		var cells []string
		for _, col := range r.Columns() {
			cells = append(cells, strings.Clone(col.ValueStr(i))) // it aliases the record
		}
		rows = append(rows, strings.Join(cells, " "))
	}
	return rows
}

// run runs a plan in the client.
func run(ctx context.Context, client *kvclient.Client, plan string) (rows []string, err error) {
	for r, err := range planclient.Run(ctx, client, plan) {
		if err != nil {
			return nil, err
		}
		rows = appendRows(rows, r)
	}
	return rows, nil
}

// runAtStore sends a plan to the last store as a Flight ticket.
func (c *cluster) runAtStore(t *testing.T, as *certificate.Mutual, plan string) (rows []string, err error) {
	client, err := flight.NewClientWithMiddleware(c.Nodes.Stores()[2].Addr(), nil, nil,
		grpc.WithTransportCredentials(as.Credentials()))
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	info, err := client.GetFlightInfo(t.Context(), &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: []byte(plan)})
	if err == nil && directplan.IsPlan([]byte(plan)) {
		require.Equal(t, plan, string(info.Endpoint[0].Ticket.Ticket))
	}
	stream, err := client.DoGet(t.Context(), &flight.Ticket{Ticket: []byte(plan)})
	require.NoError(t, err)
	reader, err := flight.NewRecordReader(stream)
	if err != nil {
		return nil, err
	}
	defer reader.Release()
	for reader.Next() {
		rows = appendRows(rows, reader.Record())
	}
	return rows, reader.Err()
}

func (c *cluster) requireRows(t *testing.T, want []string, plan string) {
	t.Helper()
	got, err := run(t.Context(), c.client, plan)
	require.NoError(t, err, plan)
	require.Equal(t, want, got, plan)
	got, err = c.runAtStore(t, c.node, plan)
	require.NoError(t, err, plan)
	require.Equal(t, want, got, plan)
}

func (c *cluster) sqlRows(t *testing.T, query string) []string {
	t.Helper()
	return sqltest.Column[string](t, c.sql, query)
}

type order struct {
	City   string `json:"city"`
	Amount int    `json:"amount"`
}

const orderCount = 6000

func orderKey(prefix string, id int) []byte { return fmt.Appendf(nil, "%s%05d", prefix, id) }

// load stores the same orders in a partitioned table, in transactional keys and in raw keys.
func (c *cluster) load(t *testing.T) []order {
	r := rand.New(rand.NewPCG(1, 2))
	orders := make([]order, orderCount)
	var values []string
	var pairs []kvclient.Pair
	txn, err := c.client.Begin(t.Context())
	require.NoError(t, err)
	for id := range orders {
		o := order{[]string{"Lima", "Oslo", "Pune"}[r.IntN(3)], r.IntN(1000)}
		doc, err := json.Marshal(o)
		require.NoError(t, err)
		orders[id] = o
		values = append(values, fmt.Sprintf("(%d, '%s', %d, FROM_UNIXTIME(%d))", id, o.City, o.Amount, 1_770_000_000+id*60))
		pairs = append(pairs, kvclient.Pair{Key: orderKey("cache/", id), Value: doc})
		require.NoError(t, txn.Set(orderKey("order/", id), doc))
	}
	require.NoError(t, txn.Commit(t.Context()))
	require.NoError(t, c.client.Raw(kvclient.RawOptions{}).BatchPut(t.Context(), pairs))
	c.Exec("CREATE TABLE orders (id INT PRIMARY KEY, city VARCHAR(10), amount INT, at TIMESTAMP, KEY (amount)) "+
		"PARTITION BY HASH (id) PARTITIONS 2",
		"INSERT INTO orders VALUES "+strings.Join(values, ","))
	return orders
}

// totals computes what the grouping plans return.
func totals(orders []order) (rows []string) {
	counts, sums := map[string]int{}, map[string]int{}
	for _, o := range orders {
		if o.Amount > 100 {
			counts[o.City]++
			sums[o.City] += o.Amount
		}
	}
	for _, city := range slices.Sorted(maps.Keys(counts)) {
		rows = append(rows, fmt.Sprint(city, " ", counts[city], " ", sums[city]))
	}
	return rows
}

func keyTotals(from string) string {
	return `{"from": ` + from + `, "where": "value->'$.amount' > 100", "group_by": ["city"], "order_by": ["city"],
		"select": ["value->>'$.city' AS city", "COUNT(*)", "CAST(SUM(value->'$.amount') AS SIGNED)"]}`
}

func (c *cluster) requireAgreement(t *testing.T, orders []order) {
	want := totals(orders)
	require.Equal(t, want, c.sqlRows(t,
		"SELECT CONCAT_WS(' ', city, COUNT(*), SUM(amount)) FROM orders WHERE amount > 100 GROUP BY city ORDER BY city"))
	c.requireRows(t, want, `{"from": "test.orders", "where": "amount > 100", "group_by": ["city"],
		"select": ["city", "COUNT(*)", "SUM(amount)"], "order_by": ["1"]}`)
	c.requireRows(t, want, keyTotals(`{"prefix": "order/"}`))
	c.requireRows(t, want, keyTotals(`{"prefix": "cache/", "raw": true}`))
	c.requireRows(t, []string{"6000"}, `{"from": {"prefix": "order/"}, "select": ["COUNT(*)"]}`)
	c.requireRows(t, []string{"0"}, `{"from": {"prefix": "order/", "raw": true}, "select": ["COUNT(*)"]}`)
	c.requireRows(t, []string{"0"}, `{"from": {"prefix": "order/"}, "where": "1 = 0", "select": ["COUNT(*)"]}`)
	c.requireRows(t, []string{"cache/04998", "cache/04997"},
		`{"from": {"start": "cache/01", "end": "cache/05", "raw": true},
		"select": ["key"], "order_by": ["key DESC"], "limit": 2, "offset": 1}`)
	for plan, query := range map[string]string{
		`"select": ["id"], "where": "amount = 7", "order_by": ["id"]`:     "SELECT id FROM orders WHERE amount = 7 ORDER BY id",
		`"select": ["city"], "where": "id IN (5, 6)", "order_by": ["id"]`: "SELECT city FROM orders WHERE id IN (5, 6) ORDER BY id",
		`"select": ["id"], "order_by": ["id DESC"], "limit": 3`:           "SELECT id FROM orders ORDER BY id DESC LIMIT 3",
		`"select": ["COUNT(DISTINCT amount)"]`:                            "SELECT COUNT(DISTINCT amount) FROM orders",
		`"select": ["CAST(AVG(amount) AS CHAR)"]`:                         "SELECT AVG(amount) FROM orders",
		`"select": ["amount"], "group_by": ["amount"], "having": "COUNT(*) > 12", "order_by": ["amount"]`: "" +
			"SELECT amount FROM orders GROUP BY amount HAVING COUNT(*) > 12 ORDER BY amount",
	} {
		want := c.sqlRows(t, query)
		require.NotEmpty(t, want, query)
		c.requireRows(t, want, `{"from": "test.orders", `+plan+`}`)
	}
	const literals = `{"from": "test.orders", "select": ["'a' = 'A'"], "limit": 1`
	c.requireRows(t, c.sqlRows(t, "SELECT 'a' = 'A'"), literals+`}`)
	c.requireRows(t, []string{"0"}, literals+`, "collation": "utf8mb4_bin"}`)
	c.requireRows(t, []string{"2026-02-02 08:25:00"},
		`{"from": "test.orders", "select": ["CAST(MIN(at) AS CHAR)"], "time_zone": "Asia/Kathmandu"}`)
}

func TestPlans(t *testing.T) {
	c := startCluster(t)
	orders := c.load(t)
	t.Run("one region", func(t *testing.T) { c.requireAgreement(t, orders) })
	t.Run("snapshot", c.testSnapshot)
	t.Run("parameters", c.testParams)
	t.Run("DAG requests", c.testDocuments)
	t.Run("errors", c.testErrors)
	t.Run("invalid JSON", c.testInvalidJSON)
	t.Run("long intermediate strings", func(t *testing.T) { // a full batch of them would exceed the limit of 256 MiB
		c.requireRows(t, []string{"6000"}, `{"from": "test.orders", "select": ["COUNT(*)"],
			"where": "ASCII(REPEAT('x', 150000 + id)) = 120"}`)
	})
	t.Run("access rules", func(t *testing.T) { c.testAccess(t, orders) })
	t.Run("after splits", func(t *testing.T) {
		keys := [][]byte{orderKey("cache/", 2000), orderKey("order/", 1000), orderKey("order/", 4000)}
		tables, err := catalog.Read(t.Context(), catalog.FromClient(c.Client))
		require.NoError(t, err)
		table, err := tables.Table("test", "orders")
		require.NoError(t, err)
		for _, id := range table.PhysicalIDs() {
			keys = append(keys, tablekey.AppendRecordKey(nil, id, tablekey.IntHandle(3000)))
		}
		require.NoError(t, c.Client.Split(t.Context(), keys))
		c.requireAgreement(t, orders)
	})
	t.Run("store dies during a stream", func(t *testing.T) {
		c.testStoreFailure(t)
		c.requireAgreement(t, orders)
	})
}

func (c *cluster) testSnapshot(t *testing.T) {
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	ts, err := c.client.TS(t.Context())
	require.NoError(t, err)
	c.Exec("INSERT INTO t VALUES (2)")
	plan := fmt.Sprintf(`{"from": "test.t", "snapshot": %d}`, ts)
	c.requireRows(t, []string{"1"}, plan)
	c.Exec("TRUNCATE TABLE t")
	_, err = run(t.Context(), c.client, plan)
	require.ErrorContains(t, err, "rows may be missing")
}

func (c *cluster) testErrors(t *testing.T) {
	const orders = `{"from": "test.orders", `
	for plan, want := range map[string]string{
		`{"from": "orders"}`:                                `field from: "orders" has no database`,
		`{"from": "test.missing"}`:                          "field from: Table 'test.missing' doesn't exist",
		`{"from": {"prefx": "a"}}`:                          "field from.prefx: unknown field (did you mean prefix?)",
		`{"from": {"prefix": "a", "value": "json"}}`:        `field from.value: want "text" or "bytes"`,
		`{"from": {"prefix": "hex:zz"}}`:                    "field from.prefix: want a key",
		`{"from": {"prefix": "a"}, "where": "_tidb_rowid"}`: "field where: key-value pairs have no row ID",
		orders + `"limit": "10"}`:                           "field limit: want a whole number",
		orders + `"where": "1", "where": "0"}`:              "field where: given twice",
		orders + `"where": "amont > 1"}`:                    "field where: Unknown column 'amont'",
		orders + `"where": "1 UNION SELECT 1"}`:             "field where: \"1 UNION SELECT 1\" is not valid",
		orders + `"where": "id IN (SELECT 1)"}`:             "field where: subqueries are not supported",
		orders + `"select": ["id", "id FROM t"]}`:           "field select[1]: \"id FROM t\" is not valid",
		orders + `"select": ["id", "nothing(id)"]}`:         "field select[1]: FUNCTION test.nothing does not exist",
		orders + `"select": ["id"], "group_by": ["city"]}`:  "field select: Expression #1",
		orders + `"order_by": ["x"]}`:                       "field order_by: Unknown column 'x'",
		orders + `"collation": "latin1_bin"}`:               "field collation: want a collation of utf8mb4",
		orders + `"time_zone": "Mars"}`:                     "field time_zone: ",
		orders + "\n\"limit\" 1}":                           "invalid JSON in line 2",
		orders + `"select": ["id + 9223372036854775807"]}`:  "BIGINT value is out of range",
	} {
		_, err := run(t.Context(), c.client, plan)
		require.ErrorContains(t, err, want, plan)
		_, err = c.runAtStore(t, c.node, plan)
		require.ErrorContains(t, err, want, plan)
		require.Equal(t, codes.InvalidArgument, status.Code(err), plan)
	}
	_, err := run(t.Context(), c.client, `{"from": {"prefix": "t"}, "select": ["key"]}`)
	require.ErrorContains(t, err, "is not UTF-8 text")
}

// testInvalidJSON checks that the error names a key that the plan fails on, and not an invalid value that it skips.
func (c *cluster) testInvalidJSON(t *testing.T) {
	txn, err := c.client.Begin(t.Context())
	require.NoError(t, err)
	var pairs []kvclient.Pair
	for id := range 200 {
		doc := []byte([]string{`{"a": "text"}`, "plain"}[id%2])
		if id == 150 {
			doc = doc[:8]
		}
		pairs = append(pairs, kvclient.Pair{Key: orderKey("mixed/", id), Value: doc})
		require.NoError(t, txn.Set(orderKey("mixed/", id), doc))
	}
	require.NoError(t, txn.Commit(t.Context()))
	require.NoError(t, c.client.Raw(kvclient.RawOptions{}).BatchPut(t.Context(), pairs))
	for _, from := range []string{`{"prefix": "mixed/"}`, `{"prefix": "mixed/", "raw": true}`} {
		for fields, want := range map[string]string{
			`"where": "value->'$.a' = 1"`:                                             `key "mixed/00001"`,
			`"select": ["value->'$.a'"], "limit": 5`:                                  `key "mixed/00001"`,
			`"select": ["COUNT(value->'$.a')"], "where": "RIGHT(key, 1) % 2 = 0"`:     `key "mixed/00150"`,
			`"select": ["CAST(value->>'$.a' AS JSON)"], "where": "RIGHT(key, 1) = 2"`: `position 0\.[^"]*$`,
		} {
			plan := `{"from": ` + from + ", " + fields + "}"
			_, err := run(t.Context(), c.client, plan)
			require.Regexp(t, "Invalid JSON text.*"+want, err, plan)
			_, err = c.runAtStore(t, c.node, plan)
			require.Regexp(t, "Invalid JSON text.*"+want, err, plan)
		}
		q, err := directplan.Compile(t.Context(), c.client,
			[]byte(`{"from": `+from+`, "where": "IF(RIGHT(key, 1) % 2 = 0, value->'$.a' = 1, FALSE)"}`), directplan.Options{})
		require.NoError(t, err)
		docs, err := q.Documents()
		require.NoError(t, err)
		fields, err := coprocessor.Fields(docs[0].DAG)
		require.NoError(t, err)
		ts, err := c.client.TS(t.Context())
		require.NoError(t, err)
		rows, err := directplan.OpenDocument(t.Context(), c.client, ts, docs[0], fields, new(expr.Warnings))
		for err == nil {
			_, err = rows.Next(t.Context())
		}
		require.ErrorContains(t, directplan.WithInvalidKey(t.Context(), c.client, ts, *docs[0], fields, err), `key "mixed/00150"`)
		require.NoError(t, rows.Close())
	}
}

func (c *cluster) testAccess(t *testing.T, orders []order) {
	app := c.open(t, c.app)
	for _, runAsApp := range []func(plan string) ([]string, error){
		func(plan string) ([]string, error) { return run(t.Context(), app, plan) },
		func(plan string) ([]string, error) { return c.runAtStore(t, c.app, plan) },
	} {
		for _, from := range []string{`{"prefix": "order/"}`, `{"prefix": "cache/", "raw": true}`} {
			got, err := runAsApp(keyTotals(from))
			require.NoError(t, err)
			require.Equal(t, totals(orders), got)
		}
		for _, from := range []string{`{"prefix": "cache/"}`, `{"prefix": "order/", "raw": true}`, `{"start": "order/"}`} {
			_, err := runAsApp(`{"from": ` + from + `}`)
			require.ErrorContains(t, err, "permission denied", from)
		}
		for _, table := range []string{"test.orders", "test.missing", "missing.orders"} { // the client does not learn which exist
			_, err := runAsApp(`{"from": "` + table + `", "where": "amont > 1"}`)
			require.ErrorContains(t, err, "permission denied", table)
		}
	}
}

func (c *cluster) awaitVoters(t *testing.T) {
	require.Eventually(t, func() bool {
		regions, err := c.Nodes.Placement().ScanRegions(t.Context(), nil, nil, 1000)
		require.NoError(t, err)
		for _, r := range regions {
			if len(r.Region.Peers) < 3 || len(r.PendingPeers) > 0 || r.Region.Peers[1].Role != 0 || r.Region.Peers[2].Role != 0 {
				return false
			}
		}
		return true
	}, time.Minute, 10*time.Millisecond, "regions have three voters")
}

// testStoreFailure stops a store while results are under way that are larger than all buffers. Each row must still arrive once.
func (c *cluster) testStoreFailure(t *testing.T) {
	c.awaitVoters(t)
	next := 0
	const plan = `{"from": {"prefix": "order/"}, "select": ["key", "LPAD(value, 4000, ' ')"]}`
	for r, err := range planclient.Run(t.Context(), c.client, plan) {
		require.NoError(t, err)
		if next == 0 {
			require.NoError(t, c.Nodes.Stores()[0].Close())
		}
		for i := range int(r.NumRows()) {
			require.Equal(t, string(orderKey("order/", next)), r.Column(0).ValueStr(i))
			next++
		}
	}
	require.Equal(t, orderCount, next)
}
