package dml

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The indexed columns and the handle can be decoded from an index entry in every collation.
func TestIndexEntriesRestoreColumnValues(t *testing.T) {
	if testing.Short() {
		t.Skip("tries every collation with every kind of key")
	}
	r := rand.New(rand.NewPCG(1, 0))
	text := func() string {
		var b strings.Builder
		for range r.IntN(5) {
			b.WriteString(chars[r.IntN(len(chars))])
		}
		return b.String()
	}
	for _, c := range value.Collations() {
		for _, primary := range []string{"KEY (n)", "PRIMARY KEY (n)", "PRIMARY KEY (v, n)", "PRIMARY KEY (c, n)"} {
			t.Run(c.Name+" "+primary, func(t *testing.T) {
				w := newFixture(t)
				w.Strict = false // characters outside the character set become question marks
				table := w.Create(fmt.Sprintf("CREATE TABLE t (n INT NOT NULL, v VARCHAR(9) COLLATE %[1]s, c CHAR(9) COLLATE %[1]s, %s, "+
					"KEY v (v), UNIQUE KEY cv (c, v), KEY part (v(1), c))", c.Name, primary))
				rows := make([]string, 16)
				for n := range rows {
					rows[n] = fmt.Sprintf("(%d, '%s', '%s')", n, text(), text())
				}
				w.exec([]string{"INSERT IGNORE INTO t VALUES " + strings.Join(rows, ", ")}, true)
				w.requireColumns(table)
			})
		}
	}
}

var chars = []string{"a", "A", "B", "ß", "é", "e", "Ä", "中", "か", "カ", "я", "ł", "😀", "%", "\t", " ", "  "}

// requireColumns compares each index entry of a table with the row that it points to.
func (w *fixture) requireColumns(table *schema.Table) {
	tg, err := newTarget(w.env(context.Background()), table)
	require.NoError(w.T, err)
	w.each(func(k tablekey.Key, key, val []byte) {
		if !k.Index {
			return
		}
		ix := table.Indexes[k.IndexID-1]
		entry := w.decodeEntry(table, ix, key, val)
		handle, err := tg.encodeHandle(entry, entry[len(table.Columns)].Int64())
		require.NoError(w.T, err)
		record, ok := w.Store.Data[string(tg.recordKey(handle))]
		require.True(w.T, ok, "entry %x points to no row", key)
		r, err := tg.read(handle, record)
		require.NoError(w.T, err)
		for i, f := range tg.fields {
			if ix.HasWhole(i) || slices.Contains(tg.handles, i) {
				require.Equal(w.T, show(r[i], f), show(entry[i], f), "%s in %s", f.Name, ix.Name)
			}
		}
	})
}

// decodeEntry returns the columns stored in an index entry at their table offsets, followed by the hidden row id.
func (w *fixture) decodeEntry(table *schema.Table, ix *schema.Index, key, val []byte) []datum.Datum {
	var cols []row.Column
	var at []int
	var primary []int64
	add := func(off int, handle bool) {
		c := table.Columns[off]
		cols, at = append(cols, row.Column{ID: c.ID, Type: c.Type, PKHandle: handle}), append(at, off)
	}
	for _, p := range ix.Columns {
		add(p.Offset, false)
	}
	for _, off := range table.HandleColumns() {
		add(off, table.IntHandle >= 0)
		if table.CommonHandle {
			primary = append(primary, table.Columns[off].ID)
		}
	}
	if table.HandleColumns() == nil {
		cols, at = append(cols, row.Column{ID: row.ColumnHandle, Type: handleType}), append(at, len(table.Columns))
	}
	dec, err := row.NewIndexDecoder(cols, primary, nil)
	require.NoError(w.T, err)
	out := builders(cols)
	require.NoError(w.T, dec.Decode(key, val, out))
	columns := make([]datum.Datum, len(table.Columns)+1)
	for i, c := range cols {
		columns[at[i]] = datum.FromColumn(out[i].Array(), 0, c.Type)
	}
	return columns
}
