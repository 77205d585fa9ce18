package binlog

import (
	"context"
	"encoding/binary"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// MariaDB replicas accept MySQL's events, with these differences:
//
//   - They ignore MySQL's GTID events, so none are sent.
//   - They store JSON as text.
//   - Some releases do not know the collations added in MySQL 8.
//   - They lack MySQL's authentication plugins, so account statements are replaced by no-op statements of the same length.
//   - They replicate by position. They advance by the lengths of the events received, or to an event's end position if that is
//     greater.

// noopStatement is a statement without effect.
const noopStatement = "DO 0"

// forMariaDB returns f with an encoding that MariaDB replicas can read.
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

// writeMariaDB implements Write for a MariaDB replica.
func (tx *transaction) writeMariaDB(ctx context.Context) error {
	tx.at += tx.gtidSize(tx.End.Offset - tx.Start.Offset)
	if err := tx.writeBody(ctx); err != nil || tx.actualEnd <= tx.End.Offset {
		return err
	}
	// JSON text was longer than binary JSON, so the replica's position is past the end of the transaction. Reset it.
	return tx.emit(tx.rotateTo(tx.End))
}

// Collations added in MySQL 8 are replaced by one that every MariaDB release knows.
const (
	firstMySQL8Collation = 255
	utf8mb4Unicode       = 246 // utf8mb4_unicode_520_ci
)

func collationForMariaDB(collation uint16) uint16 {
	if collation >= firstMySQL8Collation {
		return utf8mb4Unicode
	}
	return collation
}
