package dml

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

var utcZone = time.UTC

// Entry is a key to write with its value. Unique: at most one row can have the key.
type Entry struct {
	Key, Value []byte
	Unique     bool
}

// handleOf encodes the handle of a row; rowID is the hidden one of tables without a clustered key. Keys are those of the row's partition from
// now on.
func (tg *target) handleOf(r []datum.Datum, rowID int64) ([]byte, error) {
	if tg.partitions != nil {
		if err := tg.partitions.route(r); err != nil {
			return nil, err
		}
	}
	return tg.encodeHandle(r, rowID)
}

func (tg *target) encodeHandle(r []datum.Datum, rowID int64) ([]byte, error) {
	if tg.table.CommonHandle {
		return tg.commonHandle(r)
	}
	if tg.table.IntHandle >= 0 {
		rowID = r[tg.table.IntHandle].Int64()
	}
	return tg.mem.keep(memcmp.AppendInt64(tg.mem.buffer(), rowID)), nil
}

func (tg *target) commonHandle(r []datum.Datum) (_ []byte, err error) {
	b := tg.mem.buffer()
	for _, part := range tg.primary.Columns {
		if b, err = tg.appendKeyPart(b, r, part); err != nil {
			return nil, err
		}
	}
	return tg.mem.keep(b), nil
}

// appendKeyPart appends a column, its prefix or its spatial key, in key form.
func (tg *target) appendKeyPart(b []byte, r []datum.Datum, part schema.IndexColumn) ([]byte, error) {
	f := tg.fields[part.Offset]
	d, err := tg.stored(f, r[part.Offset])
	if err != nil {
		return nil, err
	}
	if column.IsGeometry(f.ft) {
		key, err := spatial.AppendIndexKey(nil, d.Bytes())
		if err != nil {
			return nil, err
		}
		d = datum.NewBytes(key)
	} else if part.Length >= 0 && d.Kind() == datum.Bytes {
		d = datum.NewBytes(assign.Prefix(f.ft, d.Bytes(), part.Length))
	}
	return appendKeyDatum(b, d, f, part.StoredDesc)
}

// appendKeyDatum appends a stored value of f in key form, which is the descending one if desc is set.
func appendKeyDatum(b []byte, d datum.Datum, f *field, desc bool) ([]byte, error) {
	key, err := datum.AppendKey(b, d, f.ft)
	if err == nil && desc {
		datum.Invert(key[len(b):])
	}
	return key, err
}

func (tg *target) recordKey(handle []byte) []byte {
	return tg.mem.keep(append(append(tg.mem.buffer(), tg.prefix...), handle...))
}

// record encodes the row's value.
func (tg *target) record(r []datum.Datum) ([]byte, error) {
	if tg.enc == nil {
		tg.enc = new(row.Encoder)
	}
	tg.enc.Reset()
	for i, f := range tg.fields {
		if !f.inRow {
			continue
		}
		d := &r[i]
		if f.toUTC {
			utc, err := tg.stored(f, *d)
			if err != nil {
				return nil, err
			}
			d = &utc
		}
		if err := tg.enc.AppendFrom(f.ID, d, f.ft); err != nil {
			return nil, err
		}
	}
	b, err := tg.enc.Encode(tg.mem.buffer())
	if err != nil {
		return nil, err
	}
	tg.largestRecord = max(tg.largestRecord, len(b))
	return tg.mem.keep(b), nil
}

// indexKey encodes the key of the row's entry; distinct tells that the handle is not in it.
func (tg *target) indexKey(ix *index, r []datum.Datum, handle []byte) (key []byte, distinct bool, err error) {
	b := append(tg.mem.buffer(), ix.prefix...)
	distinct = ix.Unique
	for _, part := range ix.Columns {
		if r[part.Offset].IsNull() {
			distinct = false // NULLs are not equal to each other
		}
		if b, err = tg.appendKeyPart(b, r, part); err != nil {
			return nil, false, err
		}
	}
	switch {
	case distinct:
	case tg.table.CommonHandle:
		b = append(b, handle...)
	default:
		b = append(append(b, datum.FlagInt), handle...)
	}
	return tg.mem.keep(b), distinct, nil
}

// indexEntry encodes the row's entry of an index.
func (tg *target) indexEntry(ix *index, r []datum.Datum, handle []byte) (e Entry, err error) {
	if e.Key, e.Unique, err = tg.indexKey(ix, r, handle); err != nil {
		return e, err
	}
	restored, err := tg.restoredData(ix, r)
	if err != nil {
		return e, err
	}
	b := tg.mem.buffer()
	if !tg.table.CommonHandle {
		e.Value = tg.mem.keep(row.AppendIndexValue(b, e.Unique, intHandle(handle), restored))
		return e, nil
	}
	inValue := handle
	if !e.Unique {
		inValue = nil
	}
	b, err = row.AppendCommonIndexValue(b, inValue, restored)
	if err != nil {
		return e, err
	}
	e.Value = tg.mem.keep(b)
	return e, nil
}

// restoredData is a small row with what the sort keys of strings do not give back, see row.Encoder.AppendRestored. It is nil where nothing is
// lost, and valid until the next call.
func (tg *target) restoredData(ix *index, r []datum.Datum) ([]byte, error) {
	if !ix.restored {
		return nil, nil
	}
	tg.scratch.Reset()
	done := make([]int, 0, 8)
	add := func(col int) {
		if !slices.Contains(done, col) && tg.restore(tg.fields[col], r[col]) {
			done = append(done, col)
		}
	}
	for _, part := range ix.Columns {
		if part.Length < 0 {
			add(part.Offset)
		}
	}
	if tg.table.CommonHandle {
		for _, c := range tg.handles {
			add(c)
		}
	}
	if len(done) == 0 {
		return nil, nil
	}
	var err error
	tg.restored, err = tg.scratch.Encode(tg.restored[:0])
	return tg.restored, err
}

// restore adds what a sort key loses of a value to the restored data, and reports whether that is anything.
func (tg *target) restore(f *field, d datum.Datum) bool {
	return f.Collator != nil && !f.isNumber() && !d.IsNull() && tg.scratch.AppendRestored(f.ID, d.Bytes(), f.Collator, tg.table.CommonHandle)
}

func intHandle(handle []byte) int64 {
	return int64(binary.BigEndian.Uint64(handle) ^ 1<<63)
}

// handleOfEntry reads the handle from the value of a distinct index entry.
func (tg *target) handleOfEntry(val []byte) ([]byte, bool) {
	return record.HandleOfEntry(tg.table, val)
}
