package binlog

import (
	"context"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Source identifies the server in the events of a log.
type Source struct {
	UUID    [16]byte
	Server  uint32 // server_id; a replica skips events that carry its own ID
	Version string // such as 8.0.11-Scree
}

// Writer encodes transactions as events. It is not safe for concurrent use.
type Writer struct {
	Source
	// MariaDB selects the encoding for MariaDB replicas; see mariadb.go.
	MariaDB bool
	Vectors VectorForm
	// First is the sequence number of the first transaction in the current file.
	First uint64

	tableMaps map[*schema.Table]*tableMap
	events    []*rowsEvent // for reuse
	buf       []byte
	depends   dependencies
	buffered  []byte
}

// maxTableMaps bounds the table maps that a Writer caches.
const maxTableMaps = 1000

// transaction is the state of encoding one transaction.
type transaction struct {
	*Writer
	*changes.Transaction
	at   uint64             // end position of the last event
	emit func([]byte) error // nil if only the size is computed
	// buffering is set while events are buffered. The GTID event comes first, but its dependency is computed from the rows.
	buffering bool
}

// bufferedMax is the maximum number of bytes buffered for one transaction.
const bufferedMax = 1 << 20

// Write calls emit for each event of a transaction. emit must not retain the slice.
func (w *Writer) Write(ctx context.Context, t *changes.Transaction, emit func([]byte) error) error {
	tx := &transaction{Writer: w, Transaction: t, at: t.Start.Offset, emit: emit}
	tx.at += tx.gtidSize(t.End.Offset - t.Start.Offset)
	if w.MariaDB {
		return tx.writeBody(ctx)
	}
	w.depends.begin()
	w.buffered, tx.buffering = w.buffered[:0], true
	if err := tx.writeBody(ctx); err != nil {
		return err
	}
	return tx.flushBuffered()
}

// flushBuffered sends the GTID event, followed by the buffered events.
func (tx *transaction) flushBuffered() error {
	if !tx.buffering {
		return nil
	}
	tx.buffering = false
	size := tx.End.Offset - tx.Start.Offset
	gtid := event{typ: eventGTID, seconds: seconds(tx.Transaction), end: tx.Start.Offset + tx.gtidSize(size)}
	if err := tx.emit(gtid.finish(tx.appendGTID(beginEvent(nil), size, tx.depends.end(tx.Seq)), tx.Server)); err != nil {
		return err
	}
	for b := tx.buffered; len(b) > 0; {
		n := eventSize(b)
		if err := tx.emit(b[:n:n]); err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

// Size implements changes.Sizer.
func (w *Writer) Size(ctx context.Context, t *changes.Transaction) (uint64, error) {
	tx := &transaction{Writer: w, Transaction: t}
	if err := tx.writeBody(ctx); err != nil {
		return 0, err
	}
	// The GTID event stores the total length, which includes the 1 to 9 bytes of that length field.
	size := tx.at + tx.gtidSize(0) - lengthSize(0)
	return size + lengthSize(size+lengthSize(size)), nil
}

// gtidSize returns the length of the GTID event for a transaction of the given size.
func (tx *transaction) gtidSize(size uint64) uint64 {
	return headerSize + uint64(len(tx.appendGTID(nil, size, 0))) + checksumSize
}

// writeBody writes the events that follow the GTID event.
func (tx *transaction) writeBody(ctx context.Context) error {
	if s := tx.Statement; s != nil {
		status, err := statementStatus(tx.Transaction, tx.MariaDB)
		if err != nil {
			return err
		}
		tx.depends.serial = true
		text := tx.Vectors.statement(withDefiner(s))
		if tx.MariaDB && s.Accounts {
			text = noopStatement + strings.Repeat(" ", max(0, len(text)-len(noopStatement)))
		}
		flags := uint16(0)
		if createsOrDropsDatabase(s) {
			flags = flagSuppressUse
		}
		return tx.writeLastEvent(eventQuery, flags, func(b []byte) []byte { return appendQuery(b, s.DB, status, text) })
	}
	err := tx.writeEvent(eventQuery, flagSuppressUse, func(b []byte) []byte { return appendQuery(b, "", beginStatus, "BEGIN") })
	if err != nil {
		return err
	}
	return tx.writeRows(ctx)
}

// writeRows writes the row events and the XID event that commits them.
func (tx *transaction) writeRows(ctx context.Context) error {
	if tx.tableMaps == nil || len(tx.tableMaps) > maxTableMaps {
		tx.tableMaps = make(map[*schema.Table]*tableMap)
	}
	events := rowEvents{tableMaps: tx.tableMaps, mariaDB: tx.MariaDB, vectors: tx.Vectors, free: tx.events}
	events.emit = func(typ byte, body []byte) error {
		return tx.writeEvent(typ, 0, func(b []byte) []byte { return append(b, body...) })
	}
	tx.events = nil
	for row, err := range tx.Rows(ctx) {
		if err == nil && tx.buffering {
			err = tx.depends.add(row)
		}
		if err == nil {
			err = events.add(row)
		}
		if err != nil {
			return err
		}
	}
	if err := events.finish(); err != nil {
		return err
	}
	tx.events = slices.DeleteFunc(events.free, func(e *rowsEvent) bool { return cap(e.body) > 4*rowsEventSize })
	// Earlier releases have recorded too much space for large transactions. MySQL replicas add up the lengths of events, so the XID
	// event fills it. Readers ignore the rest of its body.
	body := binary.LittleEndian.AppendUint64(nil, tx.Seq)
	if end := tx.at + headerSize + uint64(len(body)) + checksumSize; tx.emit != nil && !tx.MariaDB && end < tx.End.Offset {
		body = append(body, make([]byte, tx.End.Offset-end)...)
	}
	return tx.writeLastEvent(eventXID, 0, func(b []byte) []byte { return append(b, body...) })
}

// writeEvent writes an event whose body is appended by the function body.
func (tx *transaction) writeEvent(typ byte, flags uint16, body func([]byte) []byte) error {
	tx.buf = body(beginEvent(tx.buf[:0]))
	tx.at += uint64(len(tx.buf)) + checksumSize
	if tx.emit == nil {
		return nil
	}
	e := event{typ: typ, flags: flags, seconds: seconds(tx.Transaction), end: min(tx.at, tx.End.Offset)}
	tx.buf = e.finish(tx.buf, tx.Server)
	if !tx.buffering {
		return tx.emit(tx.buf)
	}
	if tx.buffered = append(tx.buffered, tx.buf...); len(tx.buffered) < bufferedMax {
		return nil
	}
	tx.depends.serial = true // the rest of the write set is not known yet
	return tx.flushBuffered()
}

// writeLastEvent writes the last event of a transaction. The event ends at the position recorded in the log, even if that position
// was computed from different event lengths.
func (tx *transaction) writeLastEvent(typ byte, flags uint16, body func([]byte) []byte) error {
	if tx.emit != nil {
		tx.buf = body(beginEvent(tx.buf[:0]))
		size := uint64(len(tx.buf)) + checksumSize
		tx.at = tx.End.Offset - size
	}
	return tx.writeEvent(typ, flags, body)
}

func seconds(t *changes.Transaction) uint32 { return uint32(tso.Physical(t.CommitTS) / 1000) }

// gtidStatement is the GTID flag of a transaction that is logged as a statement instead of rows.
const gtidStatement = 1

// gtidClock is the type code of the logical clock: the two numbers from which replicas determine what they may apply in parallel.
const gtidClock = 2

// serverVersion is the MySQL version whose event format is used, as a number.
const serverVersion = 90704

// appendGTID appends the body of a GTID event:
//
//	flags u8 | UUID | number u64 | gtidClock u8 | last_committed u64 | sequence_number u64 |
//	commit time in microseconds u56 | transaction length | server version u32
//
// last_committed is the transaction that must commit before this one. It and sequence_number count from the start of the file.
func (tx *transaction) appendGTID(dst []byte, size, after uint64) []byte {
	flags := byte(0)
	if tx.Statement != nil {
		flags = gtidStatement
	}
	dst = append(append(dst, flags), tx.UUID[:]...)
	dst = append(binary.LittleEndian.AppendUint64(dst, tx.Seq), gtidClock)
	dst = binary.LittleEndian.AppendUint64(dst, max(after+1, tx.First)-tx.First)
	dst = binary.LittleEndian.AppendUint64(dst, tx.Seq-tx.First+1)
	dst = appendLittle(dst, uint64(tso.Physical(tx.CommitTS))*1000, 7)
	return binary.LittleEndian.AppendUint32(appendLength(dst, size), serverVersion)
}
