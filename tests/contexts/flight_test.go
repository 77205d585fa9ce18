package contexts

import (
	"context"
	"database/sql"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// flightClient uses Arrow Flight SQL.
type flightClient struct {
	conn  *flightsql.Client
	token metadata.MD
}

func dialFlight(t *testing.T, addr string) *flightClient {
	conn, err := flightsql.NewClient(addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	ctx, err := conn.Client.AuthenticateBasicToken(t.Context(), "root", "")
	require.NoError(t, err)
	token, _ := metadata.FromOutgoingContext(ctx)
	t.Cleanup(func() { // a session outlives its connection
		_, err := conn.CloseSession(context.WithoutCancel(ctx), &flight.CloseSessionRequest{})
		require.NoError(t, err)
	})
	return &flightClient{conn, token}
}

func (c *flightClient) exec(ctx context.Context, text string) result {
	n, err := c.conn.ExecuteUpdate(metadata.NewOutgoingContext(ctx, c.token), text)
	return result{affected: n, err: err}
}

func (c *flightClient) query(ctx context.Context, text string, like []column) (r result) {
	ctx = metadata.NewOutgoingContext(ctx, c.token)
	info, err := c.conn.Execute(ctx, text)
	if err != nil {
		return result{err: err}
	}
	for _, endpoint := range info.Endpoint {
		if err := c.read(ctx, endpoint.Ticket, like, &r); err != nil {
			return result{err: err}
		}
	}
	return r
}

// read appends the rows of an endpoint to r.
func (c *flightClient) read(ctx context.Context, ticket *flight.Ticket, like []column, r *result) error {
	reader, err := c.conn.DoGet(ctx, ticket)
	if err != nil {
		return err
	}
	defer reader.Release()
	if n := reader.Schema().NumFields(); n != len(like) {
		return fmt.Errorf("got %d columns, want %d", n, len(like))
	}
	for reader.Next() {
		for i := range int(reader.Record().NumRows()) {
			row := make([]sql.NullString, len(like))
			for j, values := range reader.Record().Columns() {
				if values.IsValid(i) {
					row[j] = sql.NullString{String: formatArrow(values, i, like[j]), Valid: true}
				}
			}
			r.rows = append(r.rows, row)
		}
	}
	return reader.Err()
}

// formatArrow formats a value as MySQL's text protocol does.
func formatArrow(values arrow.Array, i int, like column) string {
	fraction := func(nanoseconds int) string {
		digits := fmt.Sprintf(".%09d", nanoseconds)
		return strings.TrimSuffix(digits[:max(1+min(like.scale, 6), len(strings.TrimRight(digits, "0")))], ".")
	}
	switch a := values.(type) {
	case *array.String:
		return strings.Clone(a.Value(i))
	case *array.Binary:
		return string(a.Value(i))
	case *array.Uint64:
		if like.typeName == "BIT" {
			return string(new(big.Int).SetUint64(a.Value(i)).Bytes())
		}
	case *array.Float64:
		return strconv.FormatFloat(a.Value(i), 'g', -1, 64)
	case *array.Decimal128:
		return formatDecimal(a.Value(i).BigInt(), a.DataType())
	case *array.Decimal256:
		return formatDecimal(a.Value(i).BigInt(), a.DataType())
	case *array.Timestamp:
		at := time.UnixMicro(int64(a.Value(i))).UTC()
		return at.Format(time.DateTime) + fraction(at.Nanosecond())
	case *array.Duration:
		d, sign := time.Duration(a.Value(i)), ""
		if d < 0 {
			d, sign = -d, "-"
		}
		return fmt.Sprintf("%s%02d:%02d:%02d%s", sign, d/time.Hour, d/time.Minute%60, d/time.Second%60, fraction(int(d%time.Second)))
	}
	return values.ValueStr(i)
}

func formatDecimal(unscaled *big.Int, t arrow.DataType) string {
	scale := int64(t.(arrow.DecimalType).GetScale())
	return new(big.Rat).SetFrac(unscaled, new(big.Int).Exp(big.NewInt(10), big.NewInt(scale), nil)).FloatString(int(scale))
}
