package flightsql_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var errSource = errors.New("the source of rows has failed")

// failingReader fails after its records. Arrow's client then returns and leaves the stream open.
type failingReader struct{ array.RecordReader }

func (failingReader) Err() error { return errSource }

// abandonIngestion leaves an ingestion of the number 1 open, and returns when the server has inserted it.
func (c *client) abandonIngestion(table string) {
	one := numbers(c.T, "1")
	r, err := array.NewRecordReader(one.Schema(), []arrow.Record{one})
	require.NoError(c, err)
	_, err = c.ExecuteIngest(c.ctx, failingReader{r}, into(table, ifExistsAppend))
	require.ErrorIs(c, err, errSource)
	other := connect(c.T)
	require.Eventually(c, func() bool {
		return len(other.query("SELECT 1 FROM information_schema.statements_summary "+
			"WHERE stmt_type = 'Insert' AND digest_text LIKE '%"+table+"%'")) > 0
	}, time.Minute, time.Millisecond)
}

func TestRollbackEndsAbandonedIngestion(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE abandoned (n INT PRIMARY KEY)")
	tx := c.begin()
	c.abandonIngestion("abandoned")
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	require.NoError(t, tx.Rollback(ctx))
	c.exec("INSERT INTO abandoned VALUES (1)")
}

// Any other request ends an abandoned ingestion once that has stalled. Dropping its table does not commit that request.
func TestWaitingRequestEndsAbandonedIngestion(t *testing.T) {
	t.Parallel()
	c := connect(t)
	c.exec("CREATE TABLE waiting (n INT)")
	tx := c.begin()
	c.abandonIngestion("stalled")
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	_, err := tx.ExecuteUpdate(ctx, "INSERT INTO waiting VALUES (1)")
	require.NoError(t, err)
	require.NoError(t, tx.Rollback(ctx))
	require.Empty(t, c.query("SELECT n FROM waiting"))
	require.Empty(t, c.query("SHOW TABLES LIKE 'stalled'"))
}

// A message may exceed 64 MiB. Most of this one is an unused dictionary entry, which costs no time to store.
func TestIngestLargeMessage(t *testing.T) {
	values := array.NewStringBuilder(memory.DefaultAllocator)
	values.AppendValues([]string{"a", strings.Repeat("x", 65<<20)}, nil)
	kind := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}
	column := array.NewDictionaryArray(kind, numbers(t, "0").Column(0), values.NewArray())
	rows := array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "s", Type: kind}}, nil), []arrow.Array{column}, 1)
	c := connect(t)
	require.Equal(t, codes.OK, c.ingest(into("large_message", ifExistsFail), rows))
	require.Equal(t, []string{"a"}, c.query("SELECT s FROM large_message"))
}

// A caller without a password is refused before its request is read, so it cannot occupy memory.
func TestLoginPrecedesRequest(t *testing.T) {
	conn := openChannel(t, byPasswordOnly).conn
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, method := range []string{"GetFlightInfo", "PollFlightInfo", "GetSchema", "DoPut", "DoAction"} {
		stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true},
			"/arrow.flight.protocol.FlightService/"+method)
		require.NoError(t, err)
		require.Equal(t, codes.Unauthenticated, status.Code(stream.RecvMsg(new(flight.Empty))), method)
	}
}

func TestPutWithoutDescriptor(t *testing.T) {
	c := connect(t)
	stream, err := c.Client.Client.DoPut(c.ctx)
	require.NoError(t, err)
	require.NoError(t, stream.Send(new(flight.FlightData)))
	_, err = stream.Recv()
	require.Equal(t, codes.InvalidArgument, status.Code(err))
}
