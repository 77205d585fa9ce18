package plans

import (
	"context"
	"database/sql"
	"encoding/base64"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/executor/wasm/wasmtest"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

func languageWasm(module []byte) string {
	return " LANGUAGE WASM AS '" + base64.StdEncoding.EncodeToString(module) + "'"
}

// exampleFunctions returns the statements that create the functions of the example module.
func exampleFunctions(module []byte) []string {
	stored := " LANGUAGE WASM AS 'sha256:" + wasm.Digest(module) + "'"
	return []string{
		"CREATE FUNCTION score(x BIGINT) RETURNS BIGINT DETERMINISTIC" + languageWasm(module),
		"CREATE AGGREGATE FUNCTION weighted_mean(x DOUBLE, weight DOUBLE) RETURNS DOUBLE" + stored,
		"CREATE FUNCTION proto_int(message BLOB, field INT) RETURNS BIGINT" + stored,
		"CREATE FUNCTION proto_string(message BLOB, field INT) RETURNS VARCHAR(100)" + stored,
		"CREATE AGGREGATE FUNCTION proto_sum(k BLOB, v BLOB, field BLOB) RETURNS BIGINT" + stored,
	}
}

// TestWasmFunctions compares the example module with built-in expressions, and with sums that the test computes.
func TestWasmFunctions(t *testing.T) {
	t.Parallel()
	c, module := startCluster(t), wasmtest.Build(t, wasmtest.Example)
	orders := c.load(t)
	c.loadMessages(t, orders)
	c.Exec(exampleFunctions(module)...)
	c.Exec("INSERT INTO orders VALUES (-1, 'Rome', NULL, NULL)",
		"CREATE FUNCTION bonus(x BIGINT) RETURNS BIGINT RETURN score(x) + 1",
		"CREATE TABLE sizes (e ENUM('s', 'm'))", "INSERT INTO sizes VALUES ('m')")
	agree := func(t *testing.T) {
		c.testWasmSQL(t)
		c.requireRows(t, totals(orders), `{"from": {"prefix": "order/pb/", "value": "bytes"}, "where": "test.proto_int(value, 2) > 100",
			"select": ["test.proto_string(value, 1) AS city", "COUNT(*)", "SUM(test.proto_int(value, 2))"],
			"group_by": ["city"], "order_by": ["city"]}`)
		c.requireRows(t, c.sqlRows(t, "SELECT SUM(amount*2+1) FROM orders"), `{"from": "test.orders", "select": ["SUM(score(amount))"]}`)
		c.requireRows(t, c.sqlRows(t, "SELECT SUM(amount*2+2) FROM orders"), `{"from": "test.orders", "select": ["SUM(bonus(amount))"]}`)
		c.requireRows(t, c.sqlRows(t, "SELECT SUM(amount*1e0*id) / SUM(id*1e0) FROM orders WHERE id >= 0"),
			`{"from": "test.orders", "select": ["weighted_mean(amount, id)"]}`)
	}
	t.Run("one region", agree)
	t.Run("RawCoprocessor", func(t *testing.T) { c.testRawCoprocessor(t, orders) })
	t.Run("errors and privileges", func(t *testing.T) { c.testWasmErrors(t, module) })
	t.Run("hostile modules", c.testHostileModules)
	t.Run("dump and backup", func(t *testing.T) { c.testWasmCopies(t, module) })
	t.Run("after splits and the loss of a store", func(t *testing.T) {
		require.NoError(t, c.Client.Split(t.Context(), [][]byte{orderKey("order/pb/", 1000), orderKey("order/pb/", 4000)}))
		c.awaitVoters(t)
		require.NoError(t, c.Nodes.Stores()[0].Close())
		agree(t)
	})
}

// loadMessages stores the orders as protobuf messages with the fields city = 1 and amount = 2.
func (c *cluster) loadMessages(t *testing.T, orders []order) {
	txn, err := c.client.Begin(t.Context())
	require.NoError(t, err)
	var pairs []kvclient.Pair
	for id, o := range orders {
		message := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), o.City)
		message = protowire.AppendVarint(protowire.AppendTag(message, 2, protowire.VarintType), uint64(o.Amount))
		pairs = append(pairs, kvclient.Pair{Key: orderKey("cache/pb/", id), Value: message})
		require.NoError(t, txn.Set(orderKey("order/pb/", id), message))
	}
	require.NoError(t, txn.Commit(t.Context()))
	require.NoError(t, c.client.Raw(kvclient.RawOptions{}).BatchPut(t.Context(), pairs))
}

func (c *cluster) testWasmSQL(t *testing.T) {
	user := strings.NewReplacer("$score", "score(amount)", "$mean", "weighted_mean(amount, id + 2)")
	builtin := strings.NewReplacer("$score", "(amount*2+1)", "$mean", "(SUM(amount*1e0*(id+2)) / SUM(amount*0e0+id+2))")
	for _, query := range []string{
		"SELECT CONCAT_WS(' ', id, $score) FROM orders WHERE id % 7 = -1 OR id % 500 = 0 ORDER BY id",
		"SELECT CONCAT_WS(' ', city, SUM($score), MAX(IF(id % 2, $score, 0))) FROM orders WHERE $score > 99 GROUP BY city ORDER BY 1",
		"SELECT CONCAT_WS(' ', city, $mean) FROM orders GROUP BY city WITH ROLLUP ORDER BY 1",
		"SELECT CONCAT_WS(' ', city, id % 3, id % 2, $mean) FROM orders GROUP BY city, id % 3, id % 2, id % 5 WITH ROLLUP ORDER BY 1",
		"SELECT city FROM orders GROUP BY city HAVING $mean > 0 ORDER BY $mean",
		"SELECT CONCAT_WS(' ', $mean, COUNT(DISTINCT city)) FROM orders",
		"SELECT IFNULL($mean, 'none') FROM orders WHERE id > 9999",
		"SELECT SUM(m > 500) FROM (SELECT $mean AS m FROM orders GROUP BY id) AS t",
		"SELECT IFNULL((SELECT $mean FROM orders WHERE city = c), 'none') FROM (SELECT 'Oslo' AS c UNION SELECT 'X') AS t ORDER BY c",
		"SELECT (SELECT $mean) FROM orders",
		"SELECT /*+ SET_VAR(scree_disabled_optimizations='size_thresholds') */ $mean " +
			"FROM orders WHERE id >= 0 GROUP BY amount ORDER BY 1",
		"SELECT $mean FROM (SELECT id, amount FROM orders UNION ALL SELECT id, amount + 1 FROM orders) AS t",
	} {
		require.Equal(t, c.sqlRows(t, builtin.Replace(query)), c.sqlRows(t, user.Replace(query)), query)
	}
	require.Equal(t, []string{"7 5 -5 131 3"}, c.sqlRows(t, "SELECT CONCAT_WS(' ', score(2.5), score('2'), score(-3e0), score(0x41), "+
		"score(TRUE), score(NULL))"))
	require.Equal(t, []string{"5"}, c.sqlRows(t, "SELECT score(e) FROM sizes"))
	require.Equal(t, []string{"34 8"}, c.sqlRows(t, "SELECT CONCAT_WS(' ', bonus(0x10), bonus(b'11'))"))
	require.Equal(t, []string{"4"}, c.sqlRows(t, "SELECT COERCIBILITY(proto_string(city, 1)) FROM orders WHERE id = -1"))
	var pushed string
	for scan := range sqltest.Each(t, c.sql, "EXPLAIN FORMAT=ROW SELECT weighted_mean(amount, 1) FROM orders WHERE score(id) > 5") {
		var task, info string
		scan(new(any), new(any), &task, new(any), &info)
		if strings.HasPrefix(task, "cop") {
			pushed += info
		}
	}
	require.Contains(t, pushed, "test.weighted_mean(")
	require.Contains(t, pushed, "test.score(orders.id)")
}

func (c *cluster) rawCoprocessor(t *testing.T, as *certificate.Mutual, req *kvrpcpb.RawCoprocessorRequest) (string, string) {
	regions, err := c.Nodes.Placement().ScanRegions(t.Context(), memcmp.AppendBytes(nil, req.Ranges[0].StartKey), nil, 1)
	require.NoError(t, err)
	r := regions[0]
	store, err := c.Nodes.Placement().Store(t.Context(), r.Leader.GetStoreId())
	require.NoError(t, err)
	conn, err := grpc.NewClient(store.Address, grpc.WithTransportCredentials(as.Credentials()))
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close()) }()
	req.Context = &kvrpcpb.Context{RegionId: r.Region.Id, RegionEpoch: r.Region.RegionEpoch, Peer: r.Leader}
	resp, err := tikvpb.NewTikvClient(conn).RawCoprocessor(t.Context(), req)
	if err != nil {
		return "", err.Error()
	}
	if resp.RegionError != nil {
		return c.rawCoprocessor(t, as, req)
	}
	return string(resp.Data), resp.Error
}

func (c *cluster) testRawCoprocessor(t *testing.T, orders []order) {
	sum := 0
	for id, o := range orders {
		if id < 10 || id >= 1000 && id < 5500 {
			sum += o.Amount
		}
	}
	// Together, these messages exceed the size limit of a batch twice.
	for id := range 40 {
		message := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), make([]byte, 60<<10))
		message = protowire.AppendVarint(protowire.AppendTag(message, 2, protowire.VarintType), 1<<id)
		pair := kvclient.Pair{Key: orderKey("cache/pb/", 9000+id), Value: message}
		require.NoError(t, c.client.Raw(kvclient.RawOptions{}).BatchPut(t.Context(), []kvclient.Pair{pair}))
	}
	keys := func(from, to int) *kvrpcpb.KeyRange {
		return &kvrpcpb.KeyRange{StartKey: orderKey("cache/pb/", from), EndKey: orderKey("cache/pb/", to)}
	}
	for _, test := range []struct {
		name, version string
		ranges        []*kvrpcpb.KeyRange
		data, problem string
	}{
		{"test.proto_sum", "*", []*kvrpcpb.KeyRange{keys(0, 10), keys(1000, 5500)}, strconv.Itoa(sum), ""},
		{"test.proto_sum", "", []*kvrpcpb.KeyRange{keys(7000, 8000)}, "", ""},
		{"test.proto_sum", "", []*kvrpcpb.KeyRange{keys(9000, 9040)}, strconv.Itoa(1<<40 - 1), ""},
		{"test.proto_sum", "", []*kvrpcpb.KeyRange{keys(0, 10), keys(5, 20)}, "", "must ascend"},
		{"test.proto_sum", "1.0.0", []*kvrpcpb.KeyRange{keys(0, 10)}, "", "the version of test.proto_sum is sha256:"},
		{"test.proto_sum", "", []*kvrpcpb.KeyRange{{StartKey: []byte("a"), EndKey: []byte("b")}}, "", "permission denied"},
		{"test.score", "", []*kvrpcpb.KeyRange{keys(0, 10)}, "", "not an aggregate function"},
		{"test.other", "", []*kvrpcpb.KeyRange{keys(0, 10)}, "", "No registered coprocessor"},
	} {
		data, problem := c.rawCoprocessor(t, c.app,
			&kvrpcpb.RawCoprocessorRequest{CoprName: test.name, CoprVersionReq: test.version, Ranges: test.ranges, Data: []byte{2}})
		require.Contains(t, problem, test.problem)
		require.Equal(t, test.problem == "", problem == "", problem)
		require.Equal(t, test.data, data)
	}
}

func (c *cluster) testWasmErrors(t *testing.T, module []byte) {
	stored := " LANGUAGE WASM AS 'sha256:" + wasm.Digest(module) + "'"
	c.Exec("CREATE VIEW means AS SELECT weighted_mean(amount, id) AS m FROM orders", "CREATE USER ann", "GRANT ALL ON test.* TO ann",
		"CREATE USER bob", "GRANT SELECT ON test.* TO bob")
	for statement, want := range map[string]string{
		"CREATE OR REPLACE FUNCTION score(x DOUBLE) RETURNS BIGINT" + stored: "3200 (HY000): test.score UDF failed; the module declares",
		"CREATE FUNCTION f(x TIME) RETURNS BIGINT" + stored:                  "1235",
		"CREATE FUNCTION f() RETURNS INT LANGUAGE WASM AS '!'":               "must be a module in base64",
		"CREATE FUNCTION f() RETURNS INT LANGUAGE WASM AS 'AAAA'":            "not in the WebAssembly binary format",
		"CREATE PROCEDURE p()" + stored:                                      "1235",
		"CREATE AGGREGATE FUNCTION f(x INT) RETURNS INT RETURN x":            "1235",
		"ALTER FUNCTION score LANGUAGE WASM":                                 "1064",
		"SELECT score(1, 2)":                                                 "1318",
		"SELECT score(amount * 1e30) FROM orders":                            "1264 (22003): Argument 1 of function test.score",
		"SELECT proto_int(city, 1) FROM orders":                              "3200 (HY000): test.proto_int UDF failed",
		"SELECT 1 FROM orders WHERE weighted_mean(id, 1) > 0":                "1111",
		"SELECT SUM(weighted_mean(id, 1)) FROM orders":                       "1111",
		"SELECT weighted_mean(SUM(id), 1) FROM orders":                       "1111",
		"SELECT city, weighted_mean(id, 1) FROM orders":                      "1140",
		"DELETE FROM means":                                                  "1288",
	} {
		_, err := c.sql.ExecContext(t.Context(), statement)
		require.ErrorContains(t, err, want, statement)
	}
	for user, test := range map[string][2]string{
		"ann": {"CREATE OR REPLACE FUNCTION score(x INT) RETURNS INT" + stored, "SUPER"},
		"bob": {"SELECT score(1)", "execute command denied"},
	} {
		db, err := sql.Open("mysql", strings.Replace(c.DSN("test"), "root", user, 1))
		require.NoError(t, err)
		_, err = db.ExecContext(t.Context(), test[0])
		require.ErrorContains(t, err, test[1])
		require.NoError(t, db.Close())
	}
}

// testHostileModules occupies every coprocessor slot with an endless loop, and expects other scans to finish meanwhile.
func (c *cluster) testHostileModules(t *testing.T) {
	create := func(name string, code []byte) {
		c.Exec("CREATE FUNCTION " + name + "(x INT) RETURNS INT" + languageWasm(wasmtest.Assemble(wasmtest.WithRows(code))))
	}
	create("spin", wasmtest.EndlessLoop)
	create("grow", wasmtest.GrowMemory)
	create("bad_output", nil)
	c.Exec("CREATE TABLE small (id INT PRIMARY KEY)", "INSERT INTO small SELECT id FROM orders WHERE id BETWEEN 0 AND 5999")
	loops, failures := 3*runtime.GOMAXPROCS(0), make(chan error)
	for range loops {
		go func() {
			_, err := c.sql.ExecContext(context.Background(), "SELECT SUM(IF(id > 5900, spin(id), 0)) FROM small")
			failures <- err
		}()
	}
	var running []string
	require.Eventually(t, func() bool {
		running = c.sqlRows(t, "SELECT id FROM information_schema.processlist WHERE info LIKE 'SELECT SUM(IF(%'")
		return len(running) == loops
	}, time.Minute, 10*time.Millisecond)
	for query, want := range map[string]string{
		"SELECT SUM(grow(id)) FROM small WHERE id < 9":       "test.grow UDF failed",
		"SELECT SUM(bad_output(id)) FROM small WHERE id < 9": "invalid result",
		"SELECT /*+ MAX_EXECUTION_TIME(50) */ spin(1)":       "3024",
	} {
		_, err := c.sql.ExecContext(t.Context(), query)
		require.ErrorContains(t, err, want)
	}
	require.Equal(t, []string{"36000000"}, c.sqlRows(t, "SELECT SUM(score(id)) FROM small"))
	for _, id := range running {
		sqltest.Exec(t, c.sql, "KILL QUERY "+id)
		require.ErrorContains(t, <-failures, "1317")
	}
}

func (c *cluster) testWasmCopies(t *testing.T, module []byte) {
	var text string
	require.NoError(t, c.sql.QueryRowContext(t.Context(), "SHOW CREATE FUNCTION weighted_mean").
		Scan(new(any), new(any), &text, new(any), new(any), new(any)))
	require.True(t, strings.HasSuffix(text, "LANGUAGE WASM\nAS '"+base64.StdEncoding.EncodeToString(module)+"' */"))
	constant := wasmtest.Assemble(wasmtest.WithRows(append(wasmtest.Const(20), 0x0f)), 0, 0, 0, 0, 0, 0, 0, 0, 40, 8, 42)
	isStored := func() bool {
		ts, err := c.client.TS(t.Context())
		require.NoError(t, err)
		stored, err := c.client.Snapshot(ts).Get(t.Context(), []byte("m_z"+wasm.Digest(constant)))
		require.NoError(t, err)
		return stored != nil
	}
	dir := objectstoretest.Start(t).URL("bucket/lib")
	c.Exec("CREATE DATABASE lib", strings.Replace(text, "AGGREGATE FUNCTION ", "AGGREGATE FUNCTION lib.", 1),
		"CREATE FUNCTION lib.a() RETURNS INT"+languageWasm(constant), "CREATE FUNCTION lib.b() RETURNS INT"+languageWasm(constant),
		fmt.Sprintf("BACKUP DATABASE lib TO '%s'", dir), "DROP FUNCTION lib.a")
	require.True(t, isStored())
	c.Exec("DROP DATABASE lib")
	require.False(t, isStored())
	c.Exec(fmt.Sprintf("RESTORE DATABASE lib FROM '%s'", dir))
	require.True(t, isStored())
	require.Equal(t, []string{"42 3"}, c.sqlRows(t, "SELECT CONCAT_WS(' ', lib.a(), lib.weighted_mean(3, 1))"))
	c.Exec("CREATE DATABASE ci COLLATE utf8mb4_0900_ai_ci",
		"CREATE FUNCTION ci.f() RETURNS TEXT CHARSET utf8mb4 COLLATE utf8mb4_bin RETURN 'a'")
	require.NoError(t, c.sql.QueryRowContext(t.Context(), "SHOW CREATE FUNCTION ci.f").
		Scan(new(any), new(any), &text, new(any), new(any), new(any)))
	require.Contains(t, text, "COLLATE utf8mb4_bin")
	c.Exec("DROP FUNCTION lib.a", "CREATE OR REPLACE FUNCTION lib.b() RETURNS INT RETURN 1")
	require.False(t, isStored())
}
