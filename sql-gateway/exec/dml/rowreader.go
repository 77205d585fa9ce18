package dml

import (
	"time"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// rowReader decodes stored rows to datums, one at a time.
type rowReader struct {
	zone *time.Location
	*record.Decoder
}

func newRowReader(t *schema.Table, zone *time.Location) (*rowReader, error) {
	var cols []row.Column
	for i, c := range t.Columns {
		cols = append(cols, row.Column{ID: c.ID, Type: c.Type, Default: c.OrigDefault, PKHandle: i == t.IntHandle, Skip: c.IsVirtual()})
	}
	dec, err := record.NewDecoder(cols, t.PrimaryIDs(), utcZone)
	return &rowReader{zone, dec}, err
}

// read decodes one row into out, which is zero. Its strings go to mem, or with inPlace may stay in val.
func (rr *rowReader) read(out []datum.Datum, handle, val []byte, fields []*field, mem *arena, inPlace bool) ([]datum.Datum, error) {
	if err := rr.Decode(handle, val); err != nil {
		return nil, err
	}
	for i, f := range fields {
		if f.IsVirtual() {
			continue
		}
		if out[i] = rr.Value(i); !inPlace || !rr.InRecord(i) {
			out[i] = mem.own(out[i])
		}
		if f.toUTC && !out[i].IsNull() {
			local, again, err := out[i].Time().Local(rr.zone)
			if err != nil {
				return nil, err
			}
			out[i] = datum.NewLocalTime(local, again)
		}
	}
	return out, nil
}

// rowReader is one for the session's time zone. Those of earlier statements are used again: what they have learnt of how rows are
// stored is worth more than reading one.
func (tg *target) rowReader() (*rowReader, error) {
	if tg.reader != nil {
		return tg.reader, nil
	}
	zone := tg.env.Location()
	if rr, _ := tg.readers.Get().(*rowReader); rr != nil && rr.zone == zone {
		tg.reader = rr
		return rr, nil
	}
	rr, err := newRowReader(tg.table, zone)
	if err == nil {
		tg.reader = rr
	}
	return rr, err
}

// read decodes a stored row of the table.
func (tg *target) read(handle, val []byte) ([]datum.Datum, error) {
	return tg.decode(handle, val, false)
}

// decode is read. With inPlace, the result aliases val, which must never change.
func (tg *target) decode(handle, val []byte, inPlace bool) ([]datum.Datum, error) {
	rr, err := tg.rowReader()
	if err != nil {
		return nil, err
	}
	r, err := rr.read(tg.work.datums.alloc(len(tg.fields)), handle, val, tg.fields, &tg.texts, inPlace)
	if err != nil {
		return nil, err
	}
	return r, tg.computeVirtual(r)
}

// done lets later statements have what this one does not need any more.
func (tg *target) done() {
	tg.releaseWorkspace()
	if tg.reader != nil {
		tg.readers.Put(tg.reader)
		tg.reader = nil
	}
}
