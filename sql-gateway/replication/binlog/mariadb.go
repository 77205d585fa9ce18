package binlog

import (
	"context"
	"encoding/binary"
	"strconv"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// MariaDB replicas accept MySQL's events, with these differences:
//
//   - They ignore MySQL's GTID events, so none are sent.
//   - They store JSON as text, and vectors as VARBINARY.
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
	if column.IsVector(f.ft) {
		f.setText()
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

// A transaction can be longer for MariaDB than its place in the log, because JSON text can be longer than binary JSON. The
// replica's position would then pass the end of the transaction, and it would lose events if it reconnected. Such a transaction
// therefore continues in an overflow file, whose name includes the transaction's offset, and ends with a rotation back.
// These ROTATE events are not artificial: at an artificial one with another name, MariaDB silently rolls back the transaction.

// overflowSeparator separates the file name and the transaction's offset in the name of an overflow file.
const overflowSeparator = "+"

func overflowName(start changes.Position) string {
	return FileName(start.File) + overflowSeparator + strconv.FormatUint(start.Offset, 10)
}

// beginInOverflow starts a dump in the overflow file of the transaction that begins at offset in file.
func (d *dump) beginInOverflow(ctx context.Context, state changes.State, files []changes.File, file, offset string) error {
	start, err := strconv.ParseUint(offset, 10, 64)
	if err != nil || !d.MariaDB {
		return errNoFile
	}
	if err := d.beginAt(ctx, state, files, file, start+1); err != nil { // any offset within the transaction finds it
		return err
	}
	if d.ahead == nil || d.ahead.Start.Offset != start {
		return errNoFile
	}
	d.at.Offset, d.skip, d.overflow = d.req.Offset, d.req.Offset, d.req.File
	return nil
}

// sendToMariaDB sends the events of t that end after the offset skip.
func (d *dump) sendToMariaDB(ctx context.Context, t *changes.Transaction, skip uint64) error {
	at := t.Start.Offset // the replica's position
	err := d.Write(ctx, t, func(b []byte) error {
		from, last := at, b[4] == eventXID || t.Statement != nil
		if at = max(at+uint64(len(b)), uint64(binary.LittleEndian.Uint32(b[13:]))); at <= skip {
			return nil
		}
		if d.overflow == "" && (at > t.End.Offset || at == t.End.Offset && !last) {
			d.overflow, d.at.Offset = overflowName(t.Start), from
			if err := d.announce(0, true); err != nil {
				return err
			}
		}
		return d.sink.Send(b)
	})
	if d.at = t.End; err != nil || d.overflow == "" {
		return err
	}
	d.overflow = ""
	return d.announce(0, true)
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
