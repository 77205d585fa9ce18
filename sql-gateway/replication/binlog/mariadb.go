package binlog

import (
	"context"
	"encoding/binary"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// MariaDB's replicas take MySQL's events, with these differences. They skip GTIDs, and so get none. JSON is text there, and collations that came with
// MySQL 8 are unknown to some releases. Accounts have plugins that MariaDB lacks: it gets statements of the same length that do nothing. They go by positions: to that of an event if it is beyond the lengths of those that they got.

// nothing is a statement without effect.
const nothing = "DO 0"

// forMariaDB is a field as MariaDB's replicas can read it.
func (f field) forMariaDB() field {
	if f.ft.Tp == column.TypeJSON {
		f.typ, f.textJSON = column.TypeBlob, true
	}
	return f
}

func appendJSONText(dst, doc []byte) ([]byte, error) {
	text, err := value.AppendJSONText(nil, doc)
	if err != nil {
		return nil, err
	}
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(text))), text...), nil
}

// writeMariaDB is Write for MariaDB.
func (tx *transaction) writeMariaDB(ctx context.Context) error {
	tx.at += tx.gtidSize(tx.End.Offset - tx.Start.Offset)
	if err := tx.content(ctx); err != nil || tx.longest <= tx.End.Offset {
		return err
	}
	// The replica has counted beyond the transaction, as text was longer than binary JSON.
	return tx.emit(tx.rotateTo(tx.End))
}

// Collations that all releases of MariaDB know stand for those that begin with MySQL 8.
const (
	firstOfMySQL8  = 255
	utf8mb4Unicode = 246 // utf8mb4_unicode_520_ci
)

func forMariaDB(collation uint16) uint16 {
	if collation >= firstOfMySQL8 {
		return utf8mb4Unicode
	}
	return collation
}
