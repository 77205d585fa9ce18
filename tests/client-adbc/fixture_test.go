// Package adbc_test runs Apache Arrow's unmodified ADBC driver for Flight SQL against the scree binary. The drivers for Python, R
// and C are builds of this one.
package adbc_test

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-adbc/go/adbc"
	"github.com/apache/arrow-adbc/go/adbc/driver/flightsql"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/client-adbc/launch"
	"github.com/scree-db/scree/tests/client-adbc/ports"
)

const flightSQLPort = 8815

// start starts a playground outside UTC, and returns the driver's options for its database test.
func start(t *testing.T) map[string]string {
	offset := ports.Offset(t)
	cmd := launch.Command(launch.Scree(t), "playground", "--data-dir", t.TempDir(), "--port-offset", strconv.Itoa(offset))
	cmd.Env = append(cmd.Environ(), "TZ=Europe/Berlin")
	p, _ := launch.Serve(t, cmd)
	t.Cleanup(func() { require.NoError(t, p.Stop()) })
	return map[string]string{
		adbc.OptionKeyURI: fmt.Sprintf("grpc://127.0.0.1:%d", flightSQLPort+offset), adbc.OptionKeyUsername: "root",
		adbc.OptionKeyPassword: "", flightsql.OptionRPCCallHeaderPrefix + "database": "test",
	}
}

// conn is a connection of the driver.
type conn struct {
	adbc.Connection
	t *testing.T
}

func open(t *testing.T, options map[string]string) (*conn, error) {
	db, err := flightsql.NewDriver(memory.DefaultAllocator).NewDatabase(maps.Clone(options))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	c, err := db.Open(t.Context())
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return &conn{c, t}, nil
}

func connect(t *testing.T, options map[string]string) *conn {
	c, err := open(t, options)
	require.NoError(t, err)
	return c
}

func (c *conn) set(key, val string) {
	c.t.Helper()
	require.NoError(c.t, c.Connection.(adbc.PostInitOptions).SetOption(key, val))
}

// prepare prepares a statement, as Python's cursors do with every one. params may be nil.
func (c *conn) prepare(ctx context.Context, text string, params arrow.RecordBatch) (adbc.Statement, error) {
	s, err := c.NewStatement()
	require.NoError(c.t, err)
	c.t.Cleanup(func() { require.NoError(c.t, s.Close()) })
	require.NoError(c.t, s.SetSqlQuery(text))
	if err = s.Prepare(ctx); err == nil && params != nil {
		err = s.Bind(ctx, params)
	}
	return s, err
}

// try runs a statement as a query, as Python's execute does, and returns its rows as text.
func (c *conn) try(ctx context.Context, text string, params arrow.RecordBatch) (string, error) {
	s, err := c.prepare(ctx, text, params)
	if err != nil {
		return "", err
	}
	r, _, err := s.ExecuteQuery(ctx)
	if err != nil {
		return "", err
	}
	return format(r)
}

func (c *conn) query(text string) string {
	c.t.Helper()
	out, err := c.try(c.t.Context(), text, nil)
	require.NoError(c.t, err, text)
	return out
}

// format reads all rows, and separates them by semicolons.
func format(r array.RecordReader) (string, error) {
	defer r.Release()
	var rows []string
	for r.Next() {
		batch := r.RecordBatch()
		for i := range int(batch.NumRows()) {
			var row []string
			for _, a := range batch.Columns() {
				row = append(row, a.ValueStr(i))
			}
			rows = append(rows, strings.Join(row, "|"))
		}
	}
	return strings.Join(rows, "; "), r.Err()
}

// ingest stores rows in a table. options are pairs of a key and a value.
func (c *conn) ingest(table, mode string, rows arrow.RecordBatch, options ...string) (int64, error) {
	s, err := c.NewStatement()
	require.NoError(c.t, err)
	defer func() { require.NoError(c.t, s.Close()) }()
	options = append(options, adbc.OptionKeyIngestTargetTable, table, adbc.OptionKeyIngestMode, mode)
	for i := 0; i < len(options); i += 2 {
		require.NoError(c.t, s.SetOption(options[i], options[i+1]))
	}
	require.NoError(c.t, s.Bind(context.Background(), rows))
	return s.ExecuteUpdate(context.Background())
}

// batch returns rows from JSON objects whose members are a, b, c and so on.
func batch(t *testing.T, rows string, types ...arrow.DataType) arrow.RecordBatch {
	var fields []arrow.Field
	for i, typ := range types {
		fields = append(fields, arrow.Field{Name: string(rune('a' + i)), Type: typ, Nullable: true})
	}
	b, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, nil), strings.NewReader(rows))
	require.NoError(t, err)
	return b
}

func requireStatus(t *testing.T, want adbc.Status, err error) {
	t.Helper()
	var got adbc.Error
	require.ErrorAs(t, err, &got)
	require.Equal(t, want.String(), got.Code.String(), got.Msg)
}
