package replica

import (
	"sync"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// ordered reports whether the queue makes the second of two transactions wait for the first.
func ordered(first, second writeSet) bool {
	var q queue
	q.init(new(sync.Mutex))
	j := rowJob(1)
	q.add(rowJob(0), first)
	q.add(j, second)
	return j.blockers > 0
}

// Transactions are ordered if they may change the same row or unique value, or a parent row and its child.
func TestConflictKeys(t *testing.T) {
	number, text := &tipb.FieldType{Tp: column.TypeLong}, &tipb.FieldType{Tp: column.TypeVarchar, Charset: "latin1", Collate: -8}
	unique := func(id int64, offset int) *schema.Index {
		return &schema.Index{ID: id, Unique: true, Columns: []schema.IndexColumn{{Offset: offset, Length: -1}}}
	}
	id, other := &schema.Column{ID: 1, Name: "id", Type: number}, &schema.Column{ID: 3, Name: "v", Offset: 1, Type: number}
	key := &schema.ForeignKey{Columns: []int64{3}, RefTable: "parent", RefColumns: []string{"id"}, OnDelete: schema.Cascade}
	tables := map[string]*schema.Table{
		"parent": {
			ID: 1, Columns: []*schema.Column{id, {ID: 2, Name: "name", Offset: 1, Type: text}},
			Indexes:      []*schema.Index{unique(1, 0), unique(2, 1)},
			ReferencedBy: []schema.Referrer{{Child: schema.TableName{DB: "d", Name: "child"}, Key: key}},
		},
		"child": {
			ID: 2, Columns: []*schema.Column{id, other}, Indexes: []*schema.Index{unique(1, 0)}, ForeignKeys: []*schema.ForeignKey{key},
		},
		"keyless": {ID: 3, Columns: []*schema.Column{id}},
		"unique":  {ID: 4, Columns: []*schema.Column{id, other}, Indexes: []*schema.Index{unique(1, 0)}},
	}
	find := func(_, name string) *schema.Table { return tables[name] }
	type omitted struct{}
	row := func(values ...any) *Row {
		r := &Row{Values: values}
		for i, v := range values {
			if v == (omitted{}) {
				r.Values[i], r.missing = nil, append(r.missing, i)
			}
		}
		return r
	}
	change := func(kind ChangeKind, table string, before, after *Row) writeSet {
		c := Change{DB: "d", Table: table, Kind: kind, Before: before, After: after, ForeignKeyChecks: true}
		keys, serial := conflictKeys(&Transaction{Changes: []Change{c}}, find)
		require.False(t, serial)
		return keys
	}
	insert := func(table string, values ...any) writeSet { return change(Insert, table, nil, row(values...)) }
	remove := func(table string, values ...any) writeSet { return change(Delete, table, row(values...), nil) }
	update := func(table string, before, after *Row) writeSet { return change(Update, table, before, after) }
	x := omitted{}
	for _, c := range []struct {
		name     string
		a, b     writeSet
		conflict bool
	}{
		{"the same row", update("parent", row(1, "a"), row(1, "b")), remove("parent", 1, "b"), true},
		{"other rows", update("parent", row(1, "a"), row(1, "b")), insert("parent", 2, "c"), false},
		{"a freed value, equal under the collation", update("parent", row(1, "\xc9"), row(1, "y")), insert("parent", 2, "\xe9"), true},
		{"NULL values", insert("parent", 1, nil), insert("parent", 2, nil), false},
		{"a parent and its child", insert("parent", 7, "p"), insert("child", 1, 7), true},
		{"another parent", insert("parent", 8, "p"), insert("child", 1, 7), false},
		{"a key that a cascade may free", remove("parent", 8, "p"), insert("child", 1, 7), true},
		{"an update that does not cascade", update("parent", row(8, "p"), row(8, "q")), insert("child", 1, 7), false},
		{"rows without keys", insert("keyless", 1), insert("keyless", 2), true},
		{"a row whose only key is NULL", insert("unique", nil, 1), remove("unique", nil, 1), true},
		{"minimal: the same row", insert("unique", 1, 1), update("unique", row(1, x), row(x, 2)), true},
		{"minimal: other rows", update("unique", row(2, x), row(x, 2)), update("unique", row(1, x), row(x, 2)), false},
		{"minimal: a freed value", update("parent", row(1, x), row(x, "b")), insert("parent", 2, "a"), true},
		{"minimal: a child of any parent", remove("child", 1, x), update("parent", row(7, "p"), row(9, "p")), true},
	} {
		assert.Equal(t, c.conflict, ordered(c.a, c.b), c.name)
		assert.Equal(t, c.conflict, ordered(c.b, c.a), c.name)
	}
	_, serial := conflictKeys(&Transaction{Changes: []Change{{DB: "d", Table: "missing", After: &Row{}}}}, find)
	require.True(t, serial)
}
