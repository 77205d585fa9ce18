package record

import (
	"encoding/binary"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// HandleOfEntry extracts the row handle from the value of a unique index entry. ok is false if val contains no handle.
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

// KeyOfEntry is like HandleOfEntry but returns the record key. t must not be partitioned.
func KeyOfEntry(t *schema.Table, val []byte) (key []byte, ok bool) {
	handle, ok := HandleOfEntry(t, val)
	return append(tablekey.RecordPrefix(t.ID), handle...), ok
}
