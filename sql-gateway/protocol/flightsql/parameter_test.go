package flightsql

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/stretchr/testify/require"
)

// schemaStream is a stream that holds one message.
type schemaStream struct{ header []byte }

func (s *schemaStream) Send(d *flight.FlightData) error {
	s.header = bytes.Clone(d.DataHeader)
	return nil
}

func (s *schemaStream) Recv() (*flight.FlightData, error) {
	return &flight.FlightData{DataHeader: s.header}, nil
}

func TestNarrowDecimalsAreNamed(t *testing.T) {
	for _, bits := range []byte{32, 64} {
		s := new(schemaStream)
		schema := arrow.NewSchema([]arrow.Field{{Name: "d", Type: &arrow.Decimal256Type{Precision: 5, Scale: 2}}}, nil)
		require.NoError(t, flight.NewRecordWriter(s, ipc.WithSchema(schema)).Close())
		// The library cannot write narrow decimals, so patch the bit width, which precedes scale and precision.
		wide, narrow := []byte{0, 1, 0, 0, 2, 0, 0, 0, 5}, []byte{bits, 0, 0, 0, 2, 0, 0, 0, 5}
		require.Equal(t, 1, bytes.Count(s.header, wide))
		s.header = bytes.Replace(s.header, wide, narrow, 1)
		open := func() *flight.Reader {
			r, err := flight.NewRecordReader(s, ipc.WithDelayReadSchema(true))
			require.NoError(t, err)
			return r
		}
		want := fmt.Sprintf("decimal%d are not supported", bits)
		_, err := new(Service).DoPutCommandStatementIngest(t.Context(), nil, open())
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, eachRow(t.Context(), open(), nil), want)
	}
}
