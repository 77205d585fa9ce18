package record

import (
	"encoding/binary"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// HandleOfEntry reads the handle of the record that an entry of a unique index leads to from the entry's value. ok is false for a value that leads
// nowhere.
func HandleOfEntry(t *schema.Table, val []byte) (handle []byte, ok bool) {
	if t.CommonHandle {
		const commonHandle = 127
		if len(val) < 6 || val[3] != commonHandle {
			return nil, false
		}
		n := int(binary.BigEndian.Uint16(val[4:]))
		if len(val) < 6+n {
			return nil, false
		}
		return val[6 : 6+n], true
	}
	at := 0
	switch n := len(val); {
	case n < 8:
		return nil, false
	case n >= 10:
		if at = n - int(val[0]); at < 1 || n-at < 8 {
			return nil, false
		}
	}
	return memcmp.AppendInt64(nil, int64(binary.BigEndian.Uint64(val[at:]))), true
}

// KeyOfEntry is HandleOfEntry for the record's key, in a table without partitions.
func KeyOfEntry(t *schema.Table, val []byte) (key []byte, ok bool) {
	handle, ok := HandleOfEntry(t, val)
	return append(tablekey.RecordPrefix(t.ID), handle...), ok
}
