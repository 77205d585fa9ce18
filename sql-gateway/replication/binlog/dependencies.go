package binlog

import (
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// dependencies tell replicas which transactions they may apply at the same time: those that have changed rows with none of the same unique keys.
type dependencies struct {
	// last is the transaction that changed a key last, by a hash of the key.
	last map[uint64]uint64
	// floor is a transaction that all later ones wait for, because of what is not remembered any more.
	floor uint64
	// keys are those of the transaction under way; alone: it has to wait for all before it, and all after wait for it.
	keys  []uint64
	alone bool
	buf   []byte
}

// keysMax bounds what is remembered.
const keysMax = 100_000

func (d *dependencies) begin() { d.keys, d.alone = d.keys[:0], false }

// add notes the keys of a changed row.
func (d *dependencies) add(row *changes.Row) error {
	if d.alone = d.alone || len(d.keys) > keysMax; d.alone {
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
	d.alone = !found || slices.ContainsFunc(row.Table.Arrays, func(ix *schema.Index) bool { return ix.Unique })
	return nil
}

// addKey leaves out columns of which the key has a prefix: then too many keys are the same, and none too few. With a NULL in it a key is like no other.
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

// end returns the transaction that the one under way has to wait for.
func (d *dependencies) end(seq uint64) (after uint64) {
	if d.alone || len(d.last)+len(d.keys) > keysMax {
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
