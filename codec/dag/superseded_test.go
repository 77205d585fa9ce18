package dag

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

// A store finds the collation that a gateway means, whichever of them knows of the finalization. Before it, a request has only IDs
// that release 0.8.0 knows.
func TestCollationsOfRequests(t *testing.T) {
	plan := func(id int32, flags uint64) *tipb.DAGRequest {
		ft := &tipb.FieldType{Collate: id}
		parameters, err := ft.Marshal()
		require.NoError(t, err)
		text := &tipb.Expr{Tp: tipb.ExprType_String, Val: encodedID(value.Current0900), FieldType: ft}
		return &tipb.DAGRequest{Flags: flags, Executors: []*tipb.Executor{
			{TblScan: &tipb.TableScan{Columns: []*tipb.ColumnInfo{{Collation: id}, {Collation: -46}}}},
			{Aggregation: &tipb.Aggregation{AggFunc: []*tipb.Expr{{Val: parameters, Children: []*tipb.Expr{text}, FieldType: ft}}}},
		}}
	}
	encode := func(p *tipb.DAGRequest) []byte {
		data, err := p.Marshal()
		require.NoError(t, err)
		return data
	}
	const before, after = FlagMySQLErrors, FlagMySQLErrors | FlagCurrentCollations
	for name, c := range map[string]struct {
		id, sent  int32
		flags     uint64
		finalized bool
	}{
		"before the finalization": {value.Superseded0900, value.Current0900, before, false},
		"old table during it":     {value.Superseded0900, value.Superseded0900, before, true},
		"new table during it":     {value.Current0900, value.Current0900, before, true},
		"old table after it":      {value.Superseded0900, value.Superseded0900, after, true},
		"new table after it":      {value.Current0900, value.Current0900, after, true},
		"client of TiKV":          {value.Current0900, value.Current0900, 0, false},
	} {
		p := plan(c.id, c.flags)
		data, err := ForStores(p, encode(p), c.finalized)
		require.NoError(t, err, name)
		require.Equal(t, plan(c.id, c.flags), p, name)
		got := new(tipb.DAGRequest)
		require.NoError(t, got.Unmarshal(data), name)
		require.Equal(t, encode(plan(c.sent, got.Flags)), data, name)
		ResolveCollations(got, data, got.Flags)
		require.Equal(t, encode(plan(c.id, got.Flags)), encode(got), name)
	}
}
