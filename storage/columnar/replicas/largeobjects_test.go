package replicas

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
)

func TestIngestionOmitsJSONOfLongRows(t *testing.T) {
	columns := []*tipb.ColumnInfo{{Tp: column.TypeJSON}, {Tp: column.TypeLongLong}}
	in := Ingestion{Pairs: new(kvbatch.Pairs), Scan: &tipb.TableScan{Columns: columns}}
	in.Pairs.Append([]byte("a"), make([]byte, shortRowBytes))
	require.Equal(t, in, in.withoutLongJSON())
	in.Pairs.Append([]byte("b"), make([]byte, shortRowBytes+1))
	require.Equal(t, columns[1:], in.withoutLongJSON().Scan.Columns)
	columns[1].Tp = column.TypeMySQLVector
	require.Equal(t, in, in.withoutLongJSON())
}
