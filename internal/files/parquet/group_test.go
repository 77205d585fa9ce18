package parquet

import (
	"testing"

	"github.com/parquet-go/parquet-go/format"
	"github.com/stretchr/testify/require"
)

func TestOnlySoundBoundsAreKept(t *testing.T) {
	low, high := []byte{1, 0, 0, 0}, []byte{2, 0, 0, 0}
	current, legacy := statistics{Min: low, Max: high}, statistics{SignedMin: low, SignedMax: high}
	for name, c := range map[string]struct {
		physical      format.Type
		logical       format.LogicalTypeValue
		writer        string
		stated        statistics
		ordered, kept bool
	}{
		"legacy signed":          {physical: format.Int32, stated: legacy, kept: true},
		"legacy unsigned":        {physical: format.Int32, logical: new(format.IntType), stated: legacy, ordered: true},
		"legacy strings":         {physical: format.ByteArray, stated: legacy, ordered: true},
		"unsigned":               {physical: format.Int32, logical: new(format.IntType), stated: current, ordered: true, kept: true},
		"strings":                {physical: format.ByteArray, stated: current, ordered: true, kept: true},
		"strings without order":  {physical: format.ByteArray, stated: current},
		"bounds of another size": {physical: format.Int64, stated: current, ordered: true},
		"decimals of an old Arrow": {
			physical: format.ByteArray, logical: new(format.DecimalType), writer: "parquet-cpp version 1.5.1", stated: current,
			ordered: true,
		},
	} {
		n := &Node{SchemaElement: new(format.SchemaElement)}
		n.Type.V, n.LogicalType.Value = c.physical, c.logical
		f := &File{Leaves: []*Node{n}, CreatedBy: c.writer}
		if c.ordered {
			f.schema.Orders = []columnOrder{{ByType: new(struct{})}}
		}
		got := f.soundStatistics(0, &c.stated)
		require.Equal(t, c.kept, len(got.Max) > 0, name)
		require.Negative(t, got.Nulls, name)
	}
}
