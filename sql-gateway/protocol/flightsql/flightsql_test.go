package flightsql_test

import (
	"context"
	"crypto/tls"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	_ "github.com/apache/arrow/go/v17/arrow/flight/flightsql/driver"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	scree "github.com/scree-db/scree/sql-gateway/protocol/flightsql"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

const password = "s3cret"

// addr is the address of the service that the tests share. gateway serves it, on a cluster of one store.
var (
	addr    string
	gateway scree.Gateway
)

func TestMain(m *testing.M) {
	zaplog.ReplaceGlobals(slog.New(slog.DiscardHandler))
	code, err := withService(m.Run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func withService(run func() int) (code int, err error) {
	dir, err := os.MkdirTemp("", "flightsql-test")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)
	ctx := context.Background()
	cluster, err := node.StartCluster(ctx, node.ClusterOptions{Dir: dir, Stores: 1})
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if err := cluster.WaitReady(ctx); err != nil {
		return 1, err
	}
	g, err := sqlgateway.Start(cluster, sqlserver.Config{Addr: "127.0.0.1:0", Version: "test", RootPassword: password})
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	server := g.SQL
	service, err := scree.Start("127.0.0.1:0", server, slog.New(slog.DiscardHandler))
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, service.Close()) }()
	gateway, addr = server, service.Addr().String()
	return run(), nil
}

// client is Arrow's Flight SQL client, logged in as root with a token.
type client struct {
	*testing.T
	*flightsql.Client
	ctx context.Context
}

func dial(t *testing.T) *flightsql.Client {
	t.Helper()
	c, err := flightsql.NewClient(addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

func connect(t *testing.T) *client {
	t.Helper()
	c := dial(t)
	ctx, err := c.Client.AuthenticateBasicToken(
		metadata.AppendToOutgoingContext(context.Background(), "database", "test"), "root", password)
	require.NoError(t, err)
	return &client{t, c, ctx}
}

func (c *client) exec(text string) int64 {
	c.Helper()
	n, err := c.ExecuteUpdate(c.ctx, text)
	require.NoError(c, err, text)
	return n
}

// rows reads a result and formats its rows.
func (c *client) rows(info *flight.FlightInfo, err error) []string {
	c.Helper()
	require.NoError(c, err)
	schema, err := flight.DeserializeSchema(info.Schema, memory.DefaultAllocator)
	require.NoError(c, err)
	var out []string
	for _, e := range info.Endpoint {
		r, err := c.DoGet(c.ctx, e.Ticket)
		require.NoError(c, err)
		require.True(c, schema.Equal(r.Schema()), "%s, but %s", schema, r.Schema())
		for r.Next() {
			for i := range int(r.Record().NumRows()) {
				var row []string
				for _, a := range r.Record().Columns() {
					row = append(row, a.ValueStr(i))
				}
				out = append(out, strings.Join(row, "|"))
			}
		}
		require.NoError(c, r.Err())
		r.Release()
	}
	return out
}

func (c *client) query(text string) []string {
	c.Helper()
	return c.rows(c.Execute(c.ctx, text))
}

// A statement returns rows with Arrow types, or the number of rows that it changed.
func TestStatements(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE kinds (id INT PRIMARY KEY, price DECIMAL(8,2), day DATE, at DATETIME(3), " +
		"name VARCHAR(20), doc JSON, raw_ BLOB)")
	require.EqualValues(t, 2, c.exec(`INSERT INTO kinds VALUES `+
		`(1, 9.50, '2024-02-29', '2024-02-29 12:00:00.5', 'Ärger', '{"a": 1}', x'00'), (2, NULL, NULL, NULL, NULL, NULL, NULL)`))
	info, err := c.Execute(c.ctx, "SELECT * FROM kinds ORDER BY id")
	require.NoError(t, err)
	schema, err := flight.DeserializeSchema(info.Schema, memory.DefaultAllocator)
	require.NoError(t, err)
	require.Equal(t, "decimal(8, 2)", schema.Field(1).Type.String())
	require.Equal(t, "price", schema.Field(1).Name)
	require.Equal(t, []string{
		`1|9.5|2024-02-29|2024-02-29 12:00:00.5Z|Ärger|{"a": 1}|AA==`, "2|(null)|(null)|(null)|(null)|(null)|(null)",
	}, c.rows(info, nil))

	info, err = c.Execute(c.ctx, "UPDATE kinds SET name = 'x'") // some drivers send updates as queries
	require.NoError(t, err)
	require.EqualValues(t, 2, info.TotalRecords)
	require.Empty(t, info.Endpoint)
	require.Empty(t, c.query("SELECT * FROM kinds WHERE id > 5"))
	require.Len(t, c.query("SHOW TABLES LIKE 'kinds'"), 1)
	result, err := c.GetExecuteSchema(c.ctx, "SELECT name, id FROM kinds")
	require.NoError(t, err)
	schema, err = flight.DeserializeSchema(result.Schema, memory.DefaultAllocator)
	require.NoError(t, err)
	require.Equal(t, "utf8", schema.Field(0).Type.String())
}

// Errors carry a matching gRPC status and the MySQL error code.
func TestErrors(t *testing.T) {
	c := connect(t)
	for text, want := range map[string]codes.Code{
		"SELEC 1":                     codes.InvalidArgument,
		"SELECT * FROM missing_table": codes.NotFound,
		"SELECT missing_column":       codes.InvalidArgument,
		"CREATE DATABASE test":        codes.AlreadyExists,
	} {
		_, err := c.Execute(c.ctx, text)
		require.Equal(t, want, status.Code(err), "%s: %v", text, err)
	}
	_, err := c.Execute(c.ctx, "SELECT * FROM missing_table")
	require.ErrorContains(t, err, "1146 (42S02): Table 'test.missing_table' doesn't exist")
	_, err = c.DoGet(c.ctx, &flight.Ticket{Ticket: []byte("x")})
	require.Equal(t, codes.InvalidArgument, status.Code(err))
}

func TestLogin(t *testing.T) {
	c := dial(t)
	_, err := c.Execute(context.Background(), "SELECT 1")
	require.Equal(t, codes.Unauthenticated, status.Code(err))
	_, err = c.Client.AuthenticateBasicToken(context.Background(), "root", "wrong")
	require.Equal(t, codes.Unauthenticated, status.Code(err))
	require.ErrorContains(t, err, "Access denied for user 'root'")
	_, err = c.Execute(metadata.AppendToOutgoingContext(context.Background(), "authorization", "Bearer unknown"), "SELECT 1")
	require.Equal(t, codes.Unauthenticated, status.Code(err))

	// A token is also valid on other connections.
	token := connect(t).ctx
	other := &client{t, dial(t), token}
	require.Equal(t, []string{"root"}, other.query("SELECT SUBSTRING_INDEX(USER(), '@', 1)"))
}

// A client's statements share a session: variables, temporary tables and the default database persist.
func TestSession(t *testing.T) {
	c := connect(t)
	c.exec("SET @x = 5")
	c.exec("CREATE TEMPORARY TABLE mine (a INT)")
	require.Equal(t, []string{"5|0"}, c.query("SELECT @x, COUNT(*) FROM mine"))
	options, err := flight.NewSessionOptionValues(map[string]any{"schema": "mysql", "nonsense": true})
	require.NoError(t, err)
	set, err := c.SetSessionOptions(c.ctx, &flight.SetSessionOptionsRequest{SessionOptions: options})
	require.NoError(t, err)
	require.Len(t, set.Errors, 1)
	require.Equal(t, []string{"mysql"}, c.query("SELECT DATABASE()"))
	got, err := c.GetSessionOptions(c.ctx, &flight.GetSessionOptionsRequest{})
	require.NoError(t, err)
	require.Equal(t, "mysql", got.SessionOptions["schema"].GetStringValue())
	_, err = c.CloseSession(c.ctx, &flight.CloseSessionRequest{})
	require.NoError(t, err)
	require.Equal(t, []string{"(null)"}, c.query("SELECT @x"))
}

// createDigits creates a table of the ten digits. Self-joins of it produce results of any size.
func createDigits(c *client) {
	c.exec("CREATE TABLE IF NOT EXISTS digits (d INT PRIMARY KEY)")
	c.exec("REPLACE INTO digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)")
}

const manyRows = "SELECT a.d + 10 * b.d + 100 * c.d + 1000 * d.d + 10000 * e.d AS n, REPEAT('x', 100) AS x " +
	"FROM digits a, digits b, digits c, digits d, digits e ORDER BY n"

// Several results can be open at once. An unread result does not block other statements and loses no rows.
func TestUnreadResultsDoNotBlock(t *testing.T) {
	c := connect(t)
	createDigits(c)
	var infos []*flight.FlightInfo
	for range 3 {
		info, err := c.Execute(c.ctx, manyRows)
		require.NoError(t, err)
		infos = append(infos, info)
	}
	require.Equal(t, []string{"1"}, c.query("SELECT 1"))
	for _, info := range infos {
		rows := c.rows(info, nil)
		require.Len(t, rows, 100_000)
		for i, row := range rows {
			require.True(t, strings.HasPrefix(row, fmt.Sprintf("%d|", i)), row)
		}
	}
	_, err := c.DoGet(c.ctx, infos[0].Endpoint[0].Ticket)
	require.Equal(t, codes.NotFound, status.Code(err), "a result is read once")
}

// A client that stops reading cancels only the statement; its session survives.
func TestCancelledReadKeepsSession(t *testing.T) {
	c := connect(t)
	createDigits(c)
	c.exec("SET @kept = 1")
	info, err := c.Execute(c.ctx, manyRows)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(c.ctx)
	r, err := c.DoGet(ctx, info.Endpoint[0].Ticket)
	require.NoError(t, err)
	require.True(t, r.Next())
	cancel()
	r.Release()
	require.Equal(t, []string{"1"}, c.query("SELECT @kept"))
}

func TestTransactions(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE account (id INT PRIMARY KEY, balance INT)")
	c.exec("INSERT INTO account VALUES (1, 100)")
	balance := func() []string { return c.query("SELECT balance FROM account") }
	for _, commit := range []bool{false, true} {
		tx, err := c.BeginTransaction(c.ctx)
		require.NoError(t, err)
		n, err := tx.ExecuteUpdate(c.ctx, "UPDATE account SET balance = balance + 1")
		require.NoError(t, err)
		require.EqualValues(t, 1, n)
		require.Equal(t, []string{"101"}, c.rows(tx.Execute(c.ctx, "SELECT balance FROM account")))
		require.Equal(t, []string{"100"}, balance(), "others do not see it")
		st, err := tx.Prepare(c.ctx, "SELECT balance FROM account")
		require.NoError(t, err)
		require.Equal(t, []string{"101"}, c.rows(st.Execute(c.ctx)))
		require.NoError(t, st.Close(c.ctx))
		if !commit {
			require.NoError(t, tx.Rollback(c.ctx))
			require.Equal(t, []string{"100"}, balance())
			continue
		}
		require.NoError(t, tx.Commit(c.ctx))
		require.Equal(t, []string{"101"}, balance())
		require.Error(t, tx.Commit(c.ctx))
	}
	tx, err := c.BeginTransaction(c.ctx)
	require.NoError(t, err)
	_, err = tx.ExecuteUpdate(c.ctx, "CREATE TABLE other (i INT)") // commits
	require.NoError(t, err)
	_, err = tx.ExecuteUpdate(c.ctx, "INSERT INTO other VALUES (1)")
	require.NoError(t, err)
	require.NoError(t, tx.Rollback(c.ctx))
	require.Equal(t, []string{"0"}, c.query("SELECT COUNT(*) FROM other"))
	c.exec("INSERT INTO other VALUES (2)")
	require.Equal(t, []string{"1"}, connect(t).query("SELECT COUNT(*) FROM other"), "autocommit is on again after the transaction")
}

// Clients choose between TLS and plaintext on one port. REQUIRE SSL is checked against the client's own connection.
func TestTLS(t *testing.T) {
	ca, _, err := certificate.OpenAuthority(t.TempDir(), time.Hour, time.Now())
	require.NoError(t, err)
	dir := t.TempDir()
	cert, key, err := ca.Make(dir, "gateway", []string{"127.0.0.1"}, time.Hour, time.Now())
	require.NoError(t, err)
	pair, err := tls.LoadX509KeyPair(cert, key)
	require.NoError(t, err)
	service, err := scree.Start("127.0.0.1:0", withTLS{gateway, &tls.Config{Certificates: []tls.Certificate{pair}}},
		slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer func() { require.NoError(t, service.Close()) }()
	admin := connect(t)
	admin.exec("CREATE USER careful IDENTIFIED BY 'x' REQUIRE SSL")
	for _, c := range []struct {
		transport credentials.TransportCredentials
		code      codes.Code
	}{{insecure.NewCredentials(), codes.Unauthenticated}, {credentials.NewTLS(&tls.Config{InsecureSkipVerify: true}), codes.OK}} {
		client, err := flightsql.NewClient(service.Addr().String(), nil, nil, grpc.WithTransportCredentials(c.transport))
		require.NoError(t, err)
		_, err = client.Client.AuthenticateBasicToken(context.Background(), "careful", "x")
		require.Equal(t, c.code, status.Code(err), "%v", err)
		require.NoError(t, client.Close())
	}

	// The token of an open session is refused on a connection that its account does not accept.
	secure, err := flightsql.NewClient(service.Addr().String(), nil, nil,
		grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{InsecureSkipVerify: true})))
	require.NoError(t, err)
	defer secure.Close()
	token, err := secure.Client.AuthenticateBasicToken(context.Background(), "careful", "x")
	require.NoError(t, err)
	plain, err := flightsql.NewClient(service.Addr().String(), nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer plain.Close()
	_, err = plain.Execute(token, "SELECT 1")
	require.Equal(t, codes.Unauthenticated, status.Code(err))
}

type withTLS struct {
	scree.Gateway
	config *tls.Config
}

func (w withTLS) TLS() *tls.Config { return w.config }

// record builds a record from JSON rows.
func record(t *testing.T, schema *arrow.Schema, rows string) arrow.Record {
	t.Helper()
	r, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(rows))
	require.NoError(t, err)
	return r
}

// Prepared statements report their parameter types and accept Arrow values. Updates accept several rows of parameters.
func TestPrepared(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE item (id BIGINT UNSIGNED PRIMARY KEY, price DECIMAL(8,2), name VARCHAR(20), " +
		"at DATETIME(6), length TIME(6), ok BOOL)")
	st, err := c.Prepare(c.ctx, "INSERT INTO item VALUES (?, ?, ?, ?, ?, ?)")
	require.NoError(t, err)
	var types []string
	for _, f := range st.ParameterSchema().Fields() {
		types = append(types, f.Type.String())
	}
	require.Equal(t, []string{"int64", "decimal(8, 2)", "utf8", "timestamp[us]", "utf8", "int64"}, types)
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "0", Type: arrow.PrimitiveTypes.Uint32}, {Name: "1", Type: &arrow.Decimal128Type{Precision: 8, Scale: 2}, Nullable: true},
		{Name: "2", Type: arrow.BinaryTypes.LargeString}, {Name: "3", Type: arrow.FixedWidthTypes.Timestamp_us},
		{Name: "4", Type: arrow.FixedWidthTypes.Duration_ms}, {Name: "5", Type: arrow.FixedWidthTypes.Boolean},
	}, nil)
	st.SetParameters(record(t, schema, `[
		{"0": 1, "1": "1.25", "2": "a", "3": "2024-02-29 12:00:00.000001", "4": 90061001, "5": true},
		{"0": 2, "1": null, "2": "b", "3": "1969-12-31 23:59:59", "4": -1000, "5": false}]`))
	c.exec("SET time_zone = '+01:00'")
	n, err := st.ExecuteUpdate(c.ctx)
	require.NoError(t, err)
	require.EqualValues(t, 2, n)
	require.Equal(t,
		[]string{"1|1.25|a|2024-02-29 13:00:00.000001|25:01:01.001000|1", "2|(null)|b|1970-01-01 00:59:59.000000|-00:00:01.000000|0"},
		c.query("SELECT id, price, name, CAST(at AS CHAR), CAST(length AS CHAR), ok FROM item"))
	st.SetParameters(record(t, schema, `[{"0": 3, "1": null, "2": "c", "3": "2024-02-29", "4": 0, "5": true}, `+
		`{"0": 1, "1": null, "2": "d", "3": "2024-02-29", "4": 0, "5": true}]`))
	_, err = st.ExecuteUpdate(c.ctx)
	require.Equal(t, codes.AlreadyExists, status.Code(err))
	require.Equal(t, []string{"2"}, c.query("SELECT COUNT(*) FROM item"), "all rows or none")

	query, err := c.Prepare(c.ctx, "SELECT name, ? + 1 FROM item WHERE id = ?")
	require.NoError(t, err)
	require.Equal(t, "utf8", query.DatasetSchema().Field(0).Type.String())
	_, err = query.Execute(c.ctx)
	require.Equal(t, codes.InvalidArgument, status.Code(err), "values are missing")
	numbers := arrow.NewSchema([]arrow.Field{
		{Name: "0", Type: arrow.PrimitiveTypes.Int8}, {Name: "1", Type: arrow.PrimitiveTypes.Int64},
	}, nil)
	for id, name := range map[int]string{1: "a", 2: "b"} {
		query.SetParameters(record(t, numbers, fmt.Sprintf(`[{"0": 41, "1": %d}]`, id)))
		require.Equal(t, []string{name + "|42"}, c.rows(query.Execute(c.ctx)))
	}
	require.NoError(t, query.Close(c.ctx))
	_, err = query.Execute(c.ctx)
	require.Error(t, err)
}

func TestCatalog(t *testing.T) {
	c := connect(t)
	c.exec("CREATE DATABASE shop")
	c.exec("CREATE TABLE shop.buyer (region INT, id INT, name VARCHAR(9), PRIMARY KEY (region, id))")
	c.exec("CREATE TABLE shop.deal (id INT PRIMARY KEY, r INT, b INT, " +
		"CONSTRAINT of_buyer FOREIGN KEY (r, b) REFERENCES shop.buyer (region, id) ON DELETE CASCADE)")
	c.exec("CREATE VIEW shop.names AS SELECT name FROM shop.buyer")
	shop := "shop"
	require.Equal(t, []string{"def"}, c.rows(c.GetCatalogs(c.ctx)))
	require.Equal(t, []string{"def|shop"}, c.rows(c.GetDBSchemas(c.ctx, &flightsql.GetDBSchemasOpts{DbSchemaFilterPattern: &shop})))
	require.Equal(t, []string{"def|shop|buyer|BASE TABLE", "def|shop|deal|BASE TABLE", "def|shop|names|VIEW"},
		c.rows(c.GetTables(c.ctx, &flightsql.GetTablesOpts{DbSchemaFilterPattern: &shop})))
	require.Equal(t, []string{"def|shop|buyer|TABLE", "def|shop|deal|TABLE"},
		c.rows(c.GetTables(c.ctx, &flightsql.GetTablesOpts{DbSchemaFilterPattern: &shop, TableTypes: []string{"TABLE"}})))
	require.Contains(t, c.rows(c.GetTableTypes(c.ctx)), "VIEW")
	require.Equal(t, []string{"def|shop|buyer|region|1|PRIMARY", "def|shop|buyer|id|2|PRIMARY"},
		c.rows(c.GetPrimaryKeys(c.ctx, flightsql.TableRef{DBSchema: &shop, Table: "buyer"})))
	keys := []string{
		"def|shop|buyer|region|def|shop|deal|r|1|of_buyer|PRIMARY|3|0",
		"def|shop|buyer|id|def|shop|deal|b|2|of_buyer|PRIMARY|3|0",
	}
	buyer, deal := flightsql.TableRef{DBSchema: &shop, Table: "buyer"}, flightsql.TableRef{DBSchema: &shop, Table: "deal"}
	require.Equal(t, keys, c.rows(c.GetExportedKeys(c.ctx, buyer)))
	require.Equal(t, keys, c.rows(c.GetImportedKeys(c.ctx, deal)))
	require.Equal(t, keys, c.rows(c.GetCrossReference(c.ctx, buyer, deal)))
	require.Empty(t, c.rows(c.GetExportedKeys(c.ctx, deal)))
	require.Len(t, c.rows(c.GetXdbcTypeInfo(c.ctx, nil)), 17)

	info, err := c.GetTables(c.ctx,
		&flightsql.GetTablesOpts{DbSchemaFilterPattern: &shop, TableTypes: []string{"VIEW"}, IncludeSchema: true})
	require.NoError(t, err)
	r, err := c.DoGet(c.ctx, info.Endpoint[0].Ticket)
	require.NoError(t, err)
	defer r.Release()
	require.True(t, r.Next())
	schema, err := flight.DeserializeSchema(r.Record().Column(4).(*array.Binary).Value(0), memory.DefaultAllocator)
	require.NoError(t, err)
	require.Equal(t, "name", schema.Field(0).Name)
	require.Contains(t, c.rows(c.GetSqlInfo(c.ctx, []flightsql.SqlInfo{flightsql.SqlInfoFlightSqlServerName, 9999}))[0], "Scree")
}

// Arrow's database/sql driver sends the user and password with each call.
func TestDatabaseSQL(t *testing.T) {
	db, err := sql.Open("flightsql", fmt.Sprintf("flightsql://root:%s@%s?database=test", password, addr))
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	sqltest.Exec(t, db, "CREATE TABLE people (id INT PRIMARY KEY, name VARCHAR(20))")
	done, err := db.Exec("INSERT INTO people VALUES (?, ?)", 1, "Ada")
	require.NoError(t, err)
	n, err := done.RowsAffected()
	require.NoError(t, err)
	require.EqualValues(t, 1, n)
	name := sqltest.Value[string](t, db, "SELECT name FROM people WHERE id = ?", 1)
	require.Equal(t, "Ada", name)
	tx, err := db.Begin()
	require.NoError(t, err)
	sqltest.Exec(t, tx, "DELETE FROM people")
	require.NoError(t, tx.Rollback())
	require.NoError(t, db.QueryRow("SELECT name FROM people").Scan(&name))
}

// A parameter has the type of the expression that it is compared with.
func TestParameterTypesOfExpressions(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE typed (a INT, d DATE, s VARCHAR(9), f DOUBLE)")
	c.exec("CREATE VIEW typed_view AS SELECT a + 1 AS next FROM typed")
	for text, want := range map[string]string{
		"SELECT 1 FROM typed WHERE YEAR(d) = ? AND a + 1 > ? AND ? < f * 2":                 "int64 int64 float64",
		"SELECT 1 FROM typed WHERE a + ? > (?) AND UPPER(s) = ? AND s LIKE ?":               "int64 int64 utf8 utf8",
		"SELECT 1 FROM typed WHERE MONTH(d) IN (?, ?) AND ? BETWEEN d AND CURDATE()":        "int64 int64 date32",
		"SELECT s, SUM(f) AS total FROM typed GROUP BY s HAVING COUNT(*) > ? AND total > ?": "int64 float64",
		"SELECT 1 FROM typed_view WHERE next = ? AND (SELECT MAX(d) FROM typed) > ?":        "int64 date32",
		"SELECT CASE DAY(d) WHEN ? THEN 1 END FROM typed WHERE (a, LENGTH(s)) = (?, ?)":     "int64 int64 int64",
		"UPDATE typed SET s = ? WHERE YEAR(d) = ?":                                          "utf8 int64",
		"DELETE FROM typed WHERE d + INTERVAL 1 DAY < ?":                                    "date32",
		"SELECT ?, ? = ?": "utf8 utf8 utf8",
		"INSERT INTO typed (d, f) VALUES (?, 1) AS n ON DUPLICATE KEY UPDATE a = n.d > ?, s = n.f * ?":      "date32 date32 float64",
		"INSERT INTO typed (d, f) VALUES (NULL, 1) AS n (x, y) ON DUPLICATE KEY UPDATE a = x > ? AND y > ?": "date32 float64",
	} {
		st, err := c.Prepare(c.ctx, text)
		require.NoError(t, err, text)
		var types []string
		for _, f := range st.ParameterSchema().Fields() {
			types = append(types, f.Type.String())
		}
		require.Equal(t, want, strings.Join(types, " "), text)
		require.NoError(t, st.Close(c.ctx))
	}
}
