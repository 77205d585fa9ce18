package replica

import (
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Transactions share a conflict key exactly if their order matters: they have an equal primary or unique key, or they change a
// parent row and its child.
func TestConflictKeys(t *testing.T) {
	number, text := &tipb.FieldType{Tp: column.TypeLong}, &tipb.FieldType{Tp: column.TypeVarchar, Charset: "utf8mb4", Collate: -45}
	unique := func(id int64, offset int) *schema.Index {
		return &schema.Index{ID: id, Unique: true, Columns: []schema.IndexColumn{{Offset: offset, Length: -1}}}
	}
	key := &schema.ForeignKey{Columns: []int64{3}, RefDB: "d", RefTable: "parent", RefColumns: []string{"id"}}
	parent := &schema.Table{
		ID: 1, DB: "d", Name: "parent",
		Columns:      []*schema.Column{{ID: 1, Name: "id", Type: number}, {ID: 2, Name: "name", Offset: 1, Type: text}},
		Indexes:      []*schema.Index{unique(1, 0), unique(2, 1)},
		ReferencedBy: []schema.Referrer{{Child: schema.TableName{DB: "d", Name: "child"}, Key: key}},
	}
	child := &schema.Table{ID: 2, DB: "d", Name: "child",
		Columns: []*schema.Column{{ID: 1, Name: "id", Type: number}, {ID: 3, Name: "parent", Offset: 1, Type: number}},
		Indexes: []*schema.Index{unique(1, 0)}, ForeignKeys: []*schema.ForeignKey{key}}
	keyless := &schema.Table{ID: 3, DB: "d", Name: "keyless", Columns: []*schema.Column{{ID: 1, Name: "a", Type: number}}}
	tables := map[string]*schema.Table{"parent": parent, "child": child, "keyless": keyless}
	change := func(table string, before, after []any) []uint64 {
		c := Change{DB: "d", Table: table, Kind: Update}
		if before != nil {
			c.Before = &Row{Values: before}
		}
		if after != nil {
			c.After = &Row{Values: after}
		}
		keys, serial := conflictKeys(&Transaction{Changes: []Change{c}}, func(_, name string) *schema.Table { return tables[name] })
		require.False(t, serial)
		return keys
	}
	row := func(values ...any) []any { return values }
	for _, c := range []struct {
		name     string
		a, b     []uint64
		conflict bool
	}{
		{"the same row", change("parent", row(int32(1), "a"), row(int32(1), "b")), change("parent", row(int32(1), "b"), nil), true},
		{"other rows", change("parent", row(int32(1), "a"), row(int32(1), "b")), change("parent", row(int32(2), "c"), nil), false},
		{
			"a freed unique value, equal under the collation",
			change("parent", row(int32(1), "X"), row(int32(1), "y")), change("parent", nil, row(int32(2), "x")), true,
		},
		{"NULL values", change("parent", nil, row(int32(1), nil)), change("parent", nil, row(int32(2), nil)), false},
		{"a parent and its child", change("parent", nil, row(int32(7), "p")), change("child", nil, row(int32(1), int32(7))), true},
		{"another parent", change("parent", nil, row(int32(8), "p")), change("child", nil, row(int32(1), int32(7))), false},
		{"rows without keys", change("keyless", nil, row(int32(1))), change("keyless", nil, row(int32(2))), true},
	} {
		met := slices.ContainsFunc(c.a, func(k uint64) bool { return slices.Contains(c.b, k) })
		require.Equal(t, c.conflict, met, c.name)
	}
	missing := &Transaction{Changes: []Change{{DB: "d", Table: "missing", After: &Row{}}}}
	_, serial := conflictKeys(missing, func(_, name string) *schema.Table { return tables[name] })
	require.True(t, serial)
}
