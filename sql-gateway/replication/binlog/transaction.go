package binlog

import (
	"context"
	"encoding/binary"
	"strings"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Source is who writes a log, as its events name it.
type Source struct {
	UUID    [16]byte
	Server  uint32 // server_id. Replicas skip events with their own
	Version string // such as 8.0.11-Scree
}

// Writer makes events of transactions. One goroutine.
type Writer struct {
	Source
	// MariaDB makes events for its replicas; see mariadb.go.
	MariaDB bool
	// First is the sequence number that the file of the transactions begins with.
	First uint64

	forms   map[*schema.Table]*tableForm
	buf     []byte
	depends dependencies
	held    []byte
}

// keptForms bounds how many tables a Writer remembers.
const keptForms = 1000

// transaction is one whose events are made.
type transaction struct {
	*Writer
	*changes.Transaction
	at   uint64             // position behind the last event
	emit func([]byte) error // nil: only at is asked for
	// longest is where the last event would end by the lengths of all.
	longest uint64
	// holds: events are held back, as the first one tells what the replica learns from the others.
	holds bool
}

// heldMax is how much of a transaction is held back at most, in bytes.
const heldMax = 1 << 20

// Write gives the events of a transaction to emit, which must not keep them.
func (w *Writer) Write(ctx context.Context, t *changes.Transaction, emit func([]byte) error) error {
	tx := &transaction{Writer: w, Transaction: t, at: t.Start.Offset, emit: emit}
	if w.MariaDB {
		return tx.writeMariaDB(ctx)
	}
	w.depends.begin()
	w.held, tx.holds = w.held[:0], true
	tx.at += tx.gtidSize(t.End.Offset - t.Start.Offset)
	if err := tx.content(ctx); err != nil {
		return err
	}
	return tx.release()
}

// release lets the events go that are held back, behind the GTID.
func (tx *transaction) release() error {
	if !tx.holds {
		return nil
	}
	tx.holds = false
	size := tx.End.Offset - tx.Start.Offset
	gtid := event{typ: eventGTID, seconds: seconds(tx.Transaction), end: tx.Start.Offset + tx.gtidSize(size)}
	if err := tx.emit(gtid.finish(tx.appendGTID(beginEvent(nil), size, tx.depends.end(tx.Seq)), tx.Server)); err != nil {
		return err
	}
	for b := tx.held; len(b) > 0; {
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
	if err := tx.content(ctx); err != nil {
		return 0, err
	}
	// The GTID event tells the length of all, in one to nine bytes that are part of it.
	size := tx.at + tx.gtidSize(0) - lengthSize(0)
	return size + lengthSize(size+lengthSize(size)), nil
}

// gtidSize is the length of the GTID event of a transaction of a size.
func (tx *transaction) gtidSize(size uint64) uint64 {
	return headerSize + uint64(len(tx.appendGTID(nil, size, 0))) + checksumSize
}

// content is what follows the GTID.
func (tx *transaction) content(ctx context.Context) error {
	if s := tx.Statement; s != nil {
		status, err := statementStatus(tx.Transaction, tx.MariaDB)
		if err != nil {
			return err
		}
		tx.depends.alone = true
		text := withDefiner(s)
		if tx.MariaDB && s.Accounts {
			text = nothing + strings.Repeat(" ", max(0, len(text)-len(nothing)))
		}
		flags := uint16(0)
		if makesDatabase(s) {
			flags = flagSuppressUse
		}
		return tx.last(eventQuery, flags, func(b []byte) []byte { return appendQuery(b, s.DB, status, text) })
	}
	err := tx.event(eventQuery, flagSuppressUse, func(b []byte) []byte { return appendQuery(b, "", beginStatus, "BEGIN") })
	if err != nil {
		return err
	}
	return tx.rows(ctx)
}

// rows are the row events, and the one that commits them.
func (tx *transaction) rows(ctx context.Context) error {
	if tx.forms == nil || len(tx.forms) > keptForms {
		tx.forms = make(map[*schema.Table]*tableForm)
	}
	events := rowEvents{forms: tx.forms, mariaDB: tx.MariaDB, emit: func(typ byte, body []byte) error {
		return tx.event(typ, 0, func(b []byte) []byte { return append(b, body...) })
	}}
	for row, err := range tx.Rows(ctx) {
		if err == nil && tx.holds {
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
	return tx.last(eventXID, 0, func(b []byte) []byte { return binary.LittleEndian.AppendUint64(b, tx.Seq) })
}

// event makes an event of the body that is appended.
func (tx *transaction) event(typ byte, flags uint16, body func([]byte) []byte) error {
	tx.buf = body(beginEvent(tx.buf[:0]))
	tx.at += uint64(len(tx.buf)) + checksumSize
	if tx.emit == nil {
		return nil
	}
	e := event{typ: typ, flags: flags, seconds: seconds(tx.Transaction), end: min(tx.at, tx.End.Offset)}
	tx.buf = e.finish(tx.buf, tx.Server)
	if !tx.holds {
		return tx.emit(tx.buf)
	}
	if tx.held = append(tx.held, tx.buf...); len(tx.held) < heldMax {
		return nil
	}
	tx.depends.alone = true // the rest is not known yet
	return tx.release()
}

// last is the last event of a transaction. It ends where the log says, even if its writer made events of other lengths.
func (tx *transaction) last(typ byte, flags uint16, body func([]byte) []byte) error {
	if tx.emit != nil {
		tx.buf = body(beginEvent(tx.buf[:0]))
		size := uint64(len(tx.buf)) + checksumSize
		tx.longest, tx.at = tx.at+size, tx.End.Offset-size
	}
	return tx.event(typ, flags, body)
}

func seconds(t *changes.Transaction) uint32 { return uint32(tso.Physical(t.CommitTS) / 1000) }

// gtidStatement: the transaction is not made of rows.
const gtidStatement = 1

// gtidClock announces two numbers by which replicas know what they may apply at the same time.
const gtidClock = 2

// serverVersion is that of MySQL whose events these are, as a number.
const serverVersion = 90704

// appendGTID appends the body of a GTID event:
//
//	flags u8 | UUID | number u64 | 2 | the one that must be committed before, and its own, as counted in the file, u64 |
//	microseconds of the commit u56 | length of the transaction | version of the server u32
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
