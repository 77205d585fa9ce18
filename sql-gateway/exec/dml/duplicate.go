package dml

import (
	"bytes"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// duplicate is error 1062 for a row and the index that has its values already; -1 is the clustered primary key.
func (tg *target) duplicate(ix int, r []datum.Datum) *value.Error {
	index := tg.indexAt(ix)
	var text []byte
	for i, part := range index.Columns {
		if i > 0 {
			text = append(text, '-')
		}
		text = appendEntryText(text, r[part.Offset], tg.fields[part.Offset].ft)
	}
	return duplicateError(tg.table, index, text)
}

func appendEntryText(dst []byte, d datum.Datum, ft *tipb.FieldType) []byte {
	if d.IsNull() {
		return append(dst, "NULL"...)
	}
	return d.AppendText(dst, ft)
}

// duplicateError is error 1062 in MySQL's words.
func duplicateError(t *schema.Table, ix *schema.Index, text []byte) *value.Error {
	name := "PRIMARY"
	if ix != nil && !ix.Primary {
		name = ix.Name
	}
	const most = 64
	if len(text) > most {
		text = append(text[:most:most], "..."...)
	}
	return value.Errorf(value.CodeDupEntry, "Duplicate entry '%s' for key '%s.%s'", text, t.Name, name)
}

// RecordReader returns the value of a record key, or nil if there is none.
type RecordReader func(key []byte) ([]byte, error)

// DuplicateError tells the client about a key that a store reported to exist at COMMIT. t is the table with the key's table id;
// val is what the transaction wanted to write there, or nil, in which case text is shown as its sort key. Times are in UTC.
// An entry has only the sort key of a column prefix, so its text is taken from the row, if read is not nil and finds that.
func DuplicateError(t *schema.Table, key, val []byte, read RecordReader) *value.Error {
	k, err := tablekey.Decode(key)
	if err != nil {
		return duplicateError(t, nil, assign.Printable(key))
	}
	if !k.Index {
		ix := t.PrimaryKey()
		text, err := recordText(t, k.Rest, val)
		if err != nil {
			text = assign.Printable(k.Rest)
		}
		return duplicateError(t, ix, text)
	}
	for _, ix := range t.Keys() {
		if ix.ID != k.IndexID {
			continue
		}
		of, entries := t, ix
		if t.ArrayOf(ix) >= 0 {
			of = t.ElementsOf(ix)
			entries = of.Indexes[len(of.Indexes)-1]
		}
		text, err := indexText(of, entries, key, val, prefixTexts(t, ix, k.TableID, val, read))
		if err != nil {
			text = assign.Printable(k.Rest)
		}
		return duplicateError(t, ix, text)
	}
	return duplicateError(t, nil, assign.Printable(key))
}

// recordText shows the primary key of a record.
func recordText(t *schema.Table, handle, val []byte) ([]byte, error) {
	out, err := decodeColumns(t, t.HandleColumns(), handle, val)
	return builtText(out, nil), err
}

// prefixTexts reads the values of the column prefixes of ix from the row that an entry with the value val refers to. It maps the
// positions of key parts to their text, and omits those that it cannot read: the error message then shows their sort keys.
func prefixTexts(t *schema.Table, ix *schema.Index, physicalID int64, val []byte, read RecordReader) map[int][]byte {
	handle, ok := record.HandleOfEntry(t, val)
	if !ok || read == nil || !slices.ContainsFunc(ix.Columns, func(p schema.IndexColumn) bool { return p.Length > 0 }) {
		return nil
	}
	stored, err := read(tablekey.AppendRecordKey(nil, physicalID, handle))
	if err != nil || stored == nil {
		return nil
	}
	texts := make(map[int][]byte)
	for i, part := range ix.Columns {
		ft := t.Columns[part.Offset].Type
		if part.Length <= 0 || !schema.HasCollation(ft) {
			continue
		}
		out, err := decodeColumns(t, []int{part.Offset}, handle, stored)
		if err != nil {
			continue
		}
		if d := datum.FromColumn(out[0].Array(), 0, ft); !d.IsNull() { // a virtual column is not in the row
			chars := bytes.Runes(d.Bytes())
			texts[i] = []byte(string(chars[:min(part.Length, len(chars))]))
		}
	}
	return texts
}

// decodeColumns decodes the columns at the given offsets from a record.
func decodeColumns(t *schema.Table, offsets []int, handle, val []byte) ([]*column.Builder, error) {
	var cols []row.Column
	var ids []int64
	for _, c := range offsets {
		cols = append(cols, row.Column{ID: t.Columns[c].ID, Type: t.Columns[c].Type, PKHandle: t.IntHandle == c})
	}
	if t.CommonHandle {
		for _, c := range t.HandleColumns() {
			ids = append(ids, t.Columns[c].ID)
		}
	}
	if val == nil {
		var enc row.Encoder
		var err error
		if val, err = enc.Encode(nil); err != nil {
			return nil, err
		}
	}
	dec, err := row.NewDecoder(cols, ids, utcZone)
	if err != nil {
		return nil, err
	}
	out := builders(cols)
	if err := dec.Decode(handle, val, out); err != nil {
		return nil, err
	}
	return out, nil
}

// indexText shows the columns of an index entry. known overrides the text of key parts.
func indexText(t *schema.Table, ix *schema.Index, key, val []byte, known map[int][]byte) ([]byte, error) {
	var cols []row.Column
	for _, part := range ix.Columns {
		col := t.Columns[part.Offset]
		cols = append(cols, row.Column{ID: col.ID, Type: col.Type})
	}
	dec, err := row.NewIndexDecoder(cols, nil, utcZone)
	if err != nil {
		return nil, err
	}
	out := builders(cols)
	if err := dec.Decode(key, val, out); err != nil {
		return nil, err
	}
	return builtText(out, known), nil
}

func builders(cols []row.Column) []*column.Builder {
	out := make([]*column.Builder, len(cols))
	for i, c := range cols {
		out[i] = column.NewBuilder(c.Type, 1)
	}
	return out
}

func builtText(out []*column.Builder, known map[int][]byte) (text []byte) {
	for i, b := range out {
		if i > 0 {
			text = append(text, '-')
		}
		if part, ok := known[i]; ok {
			text = append(text, part...)
			continue
		}
		text = appendEntryText(text, datum.FromColumn(b.Array(), 0, b.Type), b.Type)
	}
	return text
}
