package plans

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/internal/net/certificate"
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
