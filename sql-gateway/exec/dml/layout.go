package dml

import (
	"slices"
	"sync"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// layout is the statement-independent description of how a table's rows are encoded. It is built once per table definition and
// shared between sessions. Apart from readers, it is immutable.
type layout struct {
	fields  []*field
	handles []int // the columns of the handle; empty if rows have a hidden row id
	indexes []*index
	order   []int         // clustered, and then the positions in indexes by rank
	primary *schema.Index // nil if there is no primary key
	autoInc int           // offset of the AUTO_INCREMENT column, or -1
	prefix  []byte        // prefix of the record keys
	// changeLog is the key prefix of the change log if a DDL job is backfilling the table, and otherwise nil. See logChange.
	changeLog []byte
	// cascadeTarget is set if a referential action can change rows of the table. See target.latest.
	cascadeTarget bool
	readers       sync.Pool // holds *rowReader, for any time zone
}

// field is a column with the properties that conversion and encoding need for every row.
type field struct {
	convert.Field
	ft    *tipb.FieldType
	inRow bool // stored in the row's value, not only in its key
	toUTC bool // the column is a TIMESTAMP and the session's time zone is not UTC
}

// index is an index that has entries of its own.
type index struct {
	*schema.Index
	prefix   []byte
	restored bool // entries need restored data: some value cannot be decoded from its sort key
}

// layoutOf returns the layout of t for sessions in the given time zone.
func layoutOf(t *schema.Table, zone *time.Location) (*layout, error) {
	utc := zone == time.UTC || zone.String() == "UTC"
	made := t.Layout(utc, func() any {
		l, err := newLayout(t, utc)
		if err != nil {
			return err
		}
		return l
	})
	if err, failed := made.(error); failed {
		return nil, err
	}
	return made.(*layout), nil
}

func newLayout(t *schema.Table, utc bool) (*layout, error) {
	l := &layout{
		primary: t.PrimaryKey(), handles: t.HandleColumns(), autoInc: -1,
		prefix: tablekey.RecordPrefix(t.ID), changeLog: t.ChangeLogPrefix(),
		cascadeTarget: t.IsCascadeTarget(),
	}
	for i, c := range t.Columns {
		f, err := newField(c, utc)
		if err != nil {
			return nil, err
		}
		l.fields = append(l.fields, f)
		if c.Type.Flag&column.FlagAutoIncr != 0 {
			l.autoInc = i
		}
	}
	l.markKeyColumns(t)
	for _, ix := range t.Indexes {
		for _, part := range ix.Columns {
			// The entries of a virtual column are deleted by recomputing its value, which must not change.
			if f := l.fields[part.Offset]; (ix.Unique || ix.Primary) && !f.IsVirtual() {
				f.UnsignedZero = true
			}
		}
		if !ix.Clustered && !(ix.Primary && t.IntHandle >= 0) {
			l.indexes = append(l.indexes, l.newIndex(t, ix))
		}
	}
	for i := clustered; i < len(l.indexes); i++ {
		l.order = append(l.order, i)
	}
	slices.SortStableFunc(l.order[1:], func(a, b int) int { return l.rank(l.indexes[a]) - l.rank(l.indexes[b]) })
	return l, nil
}

// rank gives MySQL's order of indexes, in which rows are checked and written. It decides which of several conflicting rows an
// upsert updates, and which error a statement reports. Unique indexes come first. Among them, a nullable column moves an index back
// more than a column prefix does, and that more than a virtual column.
func (l *layout) rank(ix *index) (rank int) {
	const virtual, prefix, nullable, notUnique = 1, 2, 4, 8
	switch {
	case ix.Primary:
		return -1
	case !ix.Unique:
		return notUnique
	}
	for _, part := range ix.Columns {
		f := l.fields[part.Offset]
		if !f.NotNull {
			rank |= nullable
		}
		if part.Length > 0 {
			rank |= prefix
		}
		if f.IsVirtual() {
			rank |= virtual
		}
	}
	return rank
}

func newField(c *schema.Column, utc bool) (*field, error) {
	f, err := convert.NewField(c)
	if err != nil {
		return nil, err
	}
	return &field{Field: f, ft: c.Type, inRow: !c.IsVirtual(), toUTC: c.Type.Tp == column.TypeTimestamp && !utc}, nil
}

// decodableFromKey reports whether the column's value can be recovered from its key encoding.
func (f *field) decodableFromKey() bool {
	return f.Collator == nil || f.isNumber() || f.Collator.KeyIsIdentity()
}

func (f *field) isNumber() bool { return column.KindOf(f.ft) != column.Bytes }

// markKeyColumns excludes from the row's value the columns that can be recovered from the handle.
func (l *layout) markKeyColumns(t *schema.Table) {
	if t.IntHandle >= 0 {
		l.fields[t.IntHandle].inRow = false
		return
	}
	if !t.CommonHandle {
		return
	}
	for _, part := range l.primary.Columns {
		f := l.fields[part.Offset]
		f.inRow = part.Length >= 0 && f.Collator != nil || !f.decodableFromKey()
	}
}

func (l *layout) newIndex(t *schema.Table, ix *schema.Index) *index {
	out := &index{Index: ix, prefix: tablekey.IndexPrefix(t.ID, ix.ID)}
	for _, part := range ix.Columns {
		out.restored = out.restored || part.Length < 0 && !l.fields[part.Offset].decodableFromKey()
	}
	if t.CommonHandle {
		for _, c := range l.handles {
			out.restored = out.restored || !l.fields[c].decodableFromKey()
		}
	}
	return out
}
