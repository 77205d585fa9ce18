package plans

import (
	"database/sql/driver"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// explain returns the DAG requests of a query as the gateway prints them.
func (c *cluster) explain(t *testing.T, query string) string {
	return strings.Join(c.sqlRows(t, "EXPLAIN FORMAT='dag' "+query), "\n")
}

func (c *cluster) flightInfo(t *testing.T, as *certificate.Mutual, command string) (*flight.FlightInfo, error) {
	client, err := flight.NewClientWithMiddleware(c.Nodes.Stores()[1].Addr(), nil, nil,
		grpc.WithTransportCredentials(as.Credentials()))
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	return client.GetFlightInfo(t.Context(), &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: []byte(command)})
}

// readEndpoints returns the rows of all tickets by the metadata of their endpoints.
func (c *cluster) readEndpoints(t *testing.T, info *flight.FlightInfo) map[string][]string {
	rows := map[string][]string{}
	for _, e := range info.Endpoint {
		part, err := c.runAtStore(t, c.node, string(e.Ticket.Ticket))
		require.NoError(t, err)
		rows[string(e.AppMetadata)] = append(rows[string(e.AppMetadata)], part...)
	}
	return rows
}

func (c *cluster) testDocuments(t *testing.T) {
	const query = "SELECT city FROM towns WHERE size > 1"
	c.Exec("CREATE TABLE towns (id INT PRIMARY KEY, city VARCHAR(10), size INT)",
		"INSERT INTO towns VALUES (1, 'Århus', 2), (2, 'Lima', 1), (5, 'Київ', 3), (7, '東京', 4), (9, 'Pune', 5)",
		"SPLIT TABLE towns BY (5)")
	request, want := c.explain(t, query), c.sqlRows(t, query+" ORDER BY id")
	got, err := c.runAtStore(t, c.node, request)
	require.NoError(t, err)
	require.Equal(t, want, got)

	info, err := c.flightInfo(t, c.node, request)
	require.NoError(t, err)
	require.NotEmpty(t, info.Schema)
	c.Exec("DELETE FROM towns WHERE id = 7", "SPLIT TABLE towns BY (2), (8)")
	require.Equal(t, map[string][]string{"0": want}, c.readEndpoints(t, info), "tickets outlive regions, and keep their snapshot")

	both := c.explain(t, "SELECT city FROM towns WHERE size = 1 UNION ALL SELECT city FROM towns WHERE size = 5")
	info, err = c.flightInfo(t, c.node, both)
	require.NoError(t, err)
	require.Equal(t, map[string][]string{"0": {"Lima"}, "1": {"Pune"}}, c.readEndpoints(t, info))

	c.Exec("CREATE TABLE parts (id INT PRIMARY KEY, k INT) PARTITION BY HASH (id) PARTITIONS 2",
		"INSERT INTO parts SELECT generate_series, generate_series % 2 * 5 FROM generate_series(1, 20000)",
		"CREATE TABLE runs (id INT, k INT, KEY (k, id))", "INSERT INTO runs SELECT * FROM parts")
	_, err = c.sql.Exec("ANALYZE TABLE runs, parts") // at the gateway that plans the queries
	require.NoError(t, err)
	for _, from := range []string{"parts", "runs WHERE k IN (0, 5)"} {
		info, err = c.flightInfo(t, c.node, c.explain(t, "SELECT id FROM "+from+" ORDER BY id LIMIT 2"))
		require.NoError(t, err)
		require.Equal(t, map[string][]string{"0": {"2", "4"}, "1": {"1", "3"}}, c.readEndpoints(t, info), from)
	}

	c.Exec("CREATE TABLE wraps (id BIGINT UNSIGNED PRIMARY KEY, k INT, KEY (k))",
		"INSERT INTO wraps VALUES (1, 0), (2, 0), (1 << 63, 0)")
	for query, row := range map[string]string{
		"SELECT MAX(id) FROM wraps": "9223372036854775808", "SELECT id FROM wraps ORDER BY id LIMIT 1": "1",
		"SELECT id FROM wraps FORCE INDEX (k) WHERE k = 0 ORDER BY id LIMIT 1": "1",
	} {
		info, err = c.flightInfo(t, c.node, c.explain(t, query))
		require.NoError(t, err)
		require.Equal(t, []string{row}, c.readEndpoints(t, info)["0"], query)
	}

	for text, problem := range map[string]string{
		both: "2 documents",
		strings.Replace(request, "{", fmt.Sprintf(`{"snapshot": %d,`, uint64(1)<<62), 1): "in the future",
		strings.Replace(request, "{", `{"snapshot": 1, "raw": true,`, 1):                 "no snapshots",
		strings.Replace(request, "tblScan", "tableScan", 1):                              "tableScan",
	} {
		_, err := c.runAtStore(t, c.node, text)
		require.ErrorContains(t, err, problem)
		require.Equal(t, codes.InvalidArgument, status.Code(err), problem)
	}
	c.testAccessOfDocuments(t, request)
	c.testOrderOfEndpoints(t)
	c.testIncompleteDocuments(t)
	c.testHistoricalDocuments(t)
	c.testDocumentsOfSearches(t)
}

func (c *cluster) testDocumentsOfSearches(t *testing.T) {
	c.Exec("CREATE TABLE spots (id INT PRIMARY KEY, e VECTOR(2) NOT NULL, VECTOR INDEX ((VEC_L2_DISTANCE(e))))",
		"INSERT INTO spots VALUES (1, '[1,1]'), (2, '[5,1]')", "CREATE TABLE notes (s TEXT, FULLTEXT (s)) COLLATE utf8mb4_0900_ai_ci")
	request := c.explain(t, "SELECT id FROM spots ORDER BY VEC_L2_DISTANCE(e, '[5,1]') LIMIT 1")
	require.Contains(t, request, "TypeVector")
	rows, err := c.runAtStore(t, c.node, request)
	require.NoError(t, err)
	require.Len(t, rows, 1)
	require.Regexp(t, "^2", rows[0])
	for _, line := range c.sqlRows(t, "EXPLAIN ANALYZE FORMAT='tree' SELECT s FROM notes WHERE MATCH (s) AGAINST ('école')") {
		require.True(t, utf8.ValidString(line) && strings.Contains(line, "\uFFFD"), "%q", line)
	}
}

func (c *cluster) testOrderOfEndpoints(t *testing.T) {
	const query = "SELECT id FROM towns ORDER BY id DESC"
	info, err := c.flightInfo(t, c.node, c.explain(t, query))
	require.NoError(t, err)
	require.Greater(t, len(info.Endpoint), 1)
	require.Equal(t, map[string][]string{"0": c.sqlRows(t, query)}, c.readEndpoints(t, info))
}

// explainAfter is explain in a session that has run some statements.
func (c *cluster) explainAfter(t *testing.T, query string, statements ...string) string {
	conn, err := c.sql.Conn(t.Context())
	require.NoError(t, err)
	defer func() { // no other test may get the session
		require.ErrorIs(t, conn.Raw(func(any) error { return driver.ErrBadConn }), driver.ErrBadConn)
	}()
	sqltest.Exec(t, conn, statements...)
	return sqltest.Value[string](t, conn, "EXPLAIN FORMAT='dag' "+query)
}

// A request that the gateway completes at run time is refused, because it would return other rows.
func (c *cluster) testIncompleteDocuments(t *testing.T) {
	c.Exec("CREATE TABLE ports (id INT PRIMARY KEY, k INT, name VARCHAR(10), KEY (k))",
		"INSERT INTO ports VALUES (1, 1, 'Åbo'), (2, 2, 'Köln')")
	const all, change = "SELECT name FROM ports", "DELETE FROM ports WHERE id = 1"
	for _, incomplete := range [][2]string{
		{c.explain(t, "SELECT name FROM ports FORCE INDEX (k) WHERE k = 2"), "the keys"},
		{c.explain(t, "SELECT /*+ INL_JOIN(p) */ name FROM towns t JOIN ports p ON p.id = t.size"), "the keys"},
		{c.explain(t, all+" WHERE id = (SELECT MIN(size) FROM towns)"), "a value"},
		{c.explain(t, all+" WHERE name > (SELECT MIN(city) FROM towns)"), "a value"},
		{c.explain(t, "SELECT (SELECT city FROM towns WHERE size > k ORDER BY city LIMIT 1) FROM ports"), "a value"},
		{c.explain(t, "SELECT COUNT(*) FROM parts JOIN towns ON parts.k = towns.size"), "the rows of the other side"},
		{c.explainAfter(t, all, "BEGIN", change), "the uncommitted changes"},
		{c.explainAfter(t, "SELECT * FROM scratch", "CREATE TEMPORARY TABLE scratch (id INT)"), "the rows of a temporary table"},
	} {
		_, err := c.flightInfo(t, c.node, incomplete[0])
		require.ErrorContains(t, err, "lacks "+incomplete[1], incomplete[0])
		require.Equal(t, codes.InvalidArgument, status.Code(err))
	}
	rows, err := c.runAtStore(t, c.node, c.explainAfter(t, all, "BEGIN", "DELETE FROM towns WHERE id = 1"))
	require.NoError(t, err)
	require.Equal(t, []string{"Åbo", "Köln"}, rows, "changes of other tables do not matter")
}

func (c *cluster) testHistoricalDocuments(t *testing.T) {
	const query = "SELECT city FROM towns"
	txn, err := c.sql.Begin()
	require.NoError(t, err)
	ts := sqltest.Value[uint64](t, txn, "SELECT @@tidb_current_ts FROM towns LIMIT 1")
	require.NoError(t, txn.Rollback())
	want := c.sqlRows(t, query+" ORDER BY id")
	c.Exec("UPDATE towns SET city = 'Łódź'")
	rows, err := c.runAtStore(t, c.node, c.explainAfter(t, query, fmt.Sprint("SET tidb_snapshot = ", ts)))
	require.NoError(t, err)
	require.Equal(t, want, rows)

	asOf := fmt.Sprintf(" AS OF TIMESTAMP TIDB_PARSE_TSO(%d)", ts)
	for _, request := range []string{c.explainAfter(t, query+asOf), c.explainAfter(t, query, "START TRANSACTION READ ONLY"+asOf)} {
		doc, err := dagjson.Unmarshal([]byte(request))
		require.NoError(t, err)
		require.Equal(t, tso.Physical(ts), tso.Physical(doc.Snapshot))
	}
}

// testAccessOfDocuments shows that a store, which reads with its own rights, applies those of its client.
func (c *cluster) testAccessOfDocuments(t *testing.T, ofTable string) {
	doc, err := dagjson.Unmarshal([]byte(ofTable))
	require.NoError(t, err)
	scan := doc.DAG.Executors[0]
	doc.Ranges = []dagjson.Range{{Start: []byte("order/"), End: tablekey.PrefixNext([]byte("order/"))}}
	doc.DAG = &tipb.DAGRequest{RootExecutor: &tipb.Executor{
		Tp: tipb.ExecType_TypeIndexLookUp, IndexLookup: &tipb.IndexLookUp{Children: []*tipb.Executor{scan, scan}},
	}}
	lookup, err := dagjson.Marshal(doc)
	require.NoError(t, err)
	for _, text := range []string{ofTable, string(lookup)} {
		_, err := c.runAtStore(t, c.app, text)
		require.ErrorContains(t, err, "permission denied")
		_, err = c.flightInfo(t, c.app, text)
		require.ErrorContains(t, err, "permission denied")
	}
}
