package binlog

import (
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// dependencies implements write-set dependency tracking, from which replicas learn which transactions they may apply in parallel.
// Two transactions are independent if their changed rows share no unique key value.
type dependencies struct {
	// last maps the hash of a key to the last transaction that changed it.
	last map[uint64]uint64
	// floor is the transaction at which last was cleared. All later transactions depend on it.
	floor uint64
	// keys is the write set of the current transaction. If serial is set, the transaction waits for all earlier ones, and all later
	// ones wait for it.
	keys   []uint64
	serial bool
	buf    []byte
}

// keysMax bounds the number of key hashes in memory.
const keysMax = 100_000

func (d *dependencies) begin() { d.keys, d.serial = d.keys[:0], false }

// add adds the unique keys of a changed row to the write set. A table without a primary key, or with a unique multi-valued index,
// makes the transaction serial.
func (d *dependencies) add(row *changes.Row) error {
	if d.serial = d.serial || len(d.keys) > keysMax; d.serial {
		return nil
	}
	found := false
	for _, ix := range row.Table.Indexes {
		if !ix.Unique && !ix.Primary {
			continue
		}
		found = found || ix.Primary
		for _, image := range [][]datum.Datum{row.Before, row.After} {
			if image == nil {
				continue
			}
			if err := d.addKey(row.Table, ix, image); err != nil {
				return err
			}
		}
	}
	d.serial = !found || slices.ContainsFunc(row.Table.Arrays, func(ix *schema.Index) bool { return ix.Unique })
	return nil
}

// addKey adds the key of index ix in a row image. It omits prefix-indexed columns, which can cause false conflicts but cannot hide
// a real one. A key that contains NULL conflicts with nothing and is skipped.
func (d *dependencies) addKey(t *schema.Table, ix *schema.Index, image []datum.Datum) (err error) {
	d.buf = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(d.buf[:0], uint64(t.ID)), uint64(ix.ID))
	for _, part := range ix.Columns {
		value := image[part.Offset]
		if value.IsNull() {
			return nil
		}
		if part.Length >= 0 {
			continue
		}
		if d.buf, err = datum.AppendKey(d.buf, value, t.Columns[part.Offset].Type); err != nil {
			return err
		}
	}
	d.keys = append(d.keys, xxh3.Hash(d.buf))
	return nil
}

// end finishes the transaction seq and returns the newest transaction that it depends on.
func (d *dependencies) end(seq uint64) (after uint64) {
	if d.serial || len(d.last)+len(d.keys) > keysMax {
		clear(d.last)
		d.floor = seq
		return seq - 1
	}
	if d.last == nil {
		d.last = make(map[uint64]uint64)
	}
	after = d.floor
	for _, k := range d.keys {
		after = max(after, d.last[k])
	}
	for _, k := range d.keys {
		d.last[k] = seq
	}
	return after
}
