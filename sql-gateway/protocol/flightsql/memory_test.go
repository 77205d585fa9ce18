package flightsql_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/files/arrowfile"
	scree "github.com/scree-db/scree/sql-gateway/protocol/flightsql"
)

type withMemory struct {
	scree.Gateway
	memory *executor.Memory
}

func (g withMemory) Memory() charge.Account { return g.memory.Values() }

// A message that does not fit in memory ends its call while it arrives. The connection goes on.
func TestLargeMessagesAreCharged(t *testing.T) {
	const ceiling = 8 << 20
	process := executor.NewMemory(0)
	process.SetCeiling(executor.Ceiling{Bytes: ceiling})
	service, err := scree.Start("127.0.0.1:0", withMemory{gateway, process}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer func() { require.NoError(t, service.Close()) }()
	raw, err := flightsql.NewClient(service.Addr().String(), nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer raw.Close()
	ctx, err := raw.Client.AuthenticateBasicToken(
		metadata.AppendToOutgoingContext(context.Background(), "database", "test"), "root", password)
	require.NoError(t, err)
	c := &client{t, raw, ctx}
	c.exec("CREATE TABLE charged (v LONGTEXT)")
	defer c.exec("DROP TABLE charged")

	to := into("charged", flightsql.TableDefinitionOptionsTableExistsOptionAppend)
	require.Equal(t, codes.ResourceExhausted, c.ingest(to, longText(t, 3*ceiling)))
	_, err = c.Execute(c.ctx, "SELECT 1"+strings.Repeat(" ", 3*ceiling))
	require.Equal(t, codes.ResourceExhausted, status.Code(err))
	require.Equal(t, codes.OK, c.ingest(to, longText(t, ceiling/4)))
	require.Eventually(t, func() bool { return process.Values().Used() == 0 }, time.Minute, time.Millisecond)
}

func longText(t *testing.T, size int) arrow.Record {
	schema := arrow.NewSchema([]arrow.Field{{Name: "v", Type: arrow.BinaryTypes.String}}, nil)
	return record(t, schema, `[{"v": "`+strings.Repeat("x", size)+`"}]`)
}

type sentMessages []*flight.FlightData

func (s *sentMessages) Send(data *flight.FlightData) error {
	*s = append(*s, &flight.FlightData{DataHeader: slices.Clone(data.DataHeader), DataBody: slices.Clone(data.DataBody)})
	return nil
}

// A compressed batch counts with the size that it has after decompression.
func TestSizeOfCompressedMessages(t *testing.T) {
	const size = 1 << 20
	batch := longText(t, size)
	for want, options := range map[int][]ipc.Option{0: nil, size: {ipc.WithZstd()}} {
		var sent sentMessages
		w := flight.NewRecordWriter(&sent, append(options, ipc.WithSchema(batch.Schema()))...)
		require.NoError(t, w.Write(batch))
		require.Zero(t, arrowfile.DecompressedSize(sent[0].DataHeader, sent[0].DataBody))
		require.InDelta(t, want, arrowfile.DecompressedSize(sent[1].DataHeader, sent[1].DataBody), 100)
	}
}
