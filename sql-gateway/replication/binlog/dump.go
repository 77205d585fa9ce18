package binlog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Request is what a reader of the log asks for.
type Request struct {
	// ByGTID: the reader gets all transactions but those that it has. Otherwise it gets what follows a place.
	ByGTID bool
	Have   Numbers
	File   string // empty: the first one
	Offset uint64
	// NonBlocking readers are done at the end of the log, others wait there.
	NonBlocking bool
	// Heartbeat is after which silence the reader gets an event that says that there is nothing; 0: never.
	Heartbeat time.Duration
	// HeartbeatV2: heartbeats may tell positions beyond 32 bits.
	HeartbeatV2 bool
	// Checksum: the reader takes a checksum in the first event, before it has been told that there are some.
	Checksum bool
	MariaDB  bool
}

// Replica is what a reader says of itself.
type Replica struct {
	Server uint32 // its server_id
	Host   string
	Port   uint16
	UUID   string
}

// Sink takes events, which it must not keep.
type Sink interface {
	Send(event []byte) error
	// Flush has the reader get what was sent.
	Flush() error
}

// Error is why a reader cannot have what it asks for. MySQL has one code for all of them, 1236.
type Error string

func (e Error) Error() string { return string(e) }

func refusef(format string, args ...any) error { return Error(fmt.Sprintf(format, args...)) }

// dump is the state of a reader that is being served.
type dump struct {
	Writer
	log  changes.Log
	req  *Request
	sink Sink

	reader changes.Reader
	ahead  *changes.Transaction // has been read already
	seq    uint64               // of the next transaction
	at     changes.Position     // behind the last event that was sent
	began  uint32               // when the file did
	skip   uint64               // events that end up to here in the first transaction are not sent
	known  uint64               // the log has all transactions before this one
}

// Serve sends the events that a reader asks for, until ctx ends, or a reader that does not block is at the end of the log.
func Serve(ctx context.Context, log changes.Log, source Source, req *Request, sink Sink) error {
	d := &dump{Writer: Writer{Source: source, MariaDB: req.MariaDB}, log: log, req: req, sink: sink}
	if err := d.begin(ctx); err != nil {
		return err
	}
	defer d.reader.Close()
	for {
		t, err := d.next(ctx)
		if t == nil || err != nil {
			return err
		}
		if err := d.transaction(ctx, t); err != nil {
			return err
		}
	}
}

// begin finds the place, and tells the reader of it.
func (d *dump) begin(ctx context.Context) error {
	state, err := d.log.State(ctx)
	if err != nil {
		return err
	}
	files, err := d.log.Files(ctx) // after the state, so that they have its end
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return errNoFile
	}
	if d.req.ByGTID {
		err = d.beginByGTID(ctx, state, files)
	} else {
		err = d.beginAt(ctx, state, files)
	}
	if err != nil {
		return err
	}
	if !d.req.ByGTID || d.at.Offset <= fileHeaderSize {
		return d.beginFile(d.req.Checksum)
	}
	// Readers by GTIDs get the beginning of the file in any case, as from MySQL. Its replicas know by that that a transaction whose end they did not get comes
	// again: without, a worker that has begun to apply it crashes the server.
	at := d.at
	d.at.Offset = magicSize
	if err := d.beginFile(d.req.Checksum); err != nil {
		return err
	}
	d.at = at
	if d.req.Heartbeat == 0 {
		return nil
	}
	return d.heartbeat() // which says where the log goes on
}

const errNoFile = Error("Could not find first log file name in binary log index file")

func (d *dump) beginByGTID(ctx context.Context, state changes.State, files []changes.File) error {
	first := d.req.Have.Missing()
	switch {
	case d.req.Have.Last() >= state.Next:
		return refusef("Replica has more GTIDs than the source has, using the source's SERVER_UUID: it has '%s', and the source '%s'. "+
			"The source was restored, or is another one", GTIDs(d.UUID, 1, d.req.Have.Last()), GTIDs(d.UUID, 1, state.Next-1))
	case first < state.Oldest:
		return refusef("Cannot replicate because the source purged required binary logs. Provision a new replica from a backup. "+
			"The missing transactions are '%s'", GTIDs(d.UUID, first, state.Oldest-1))
	}
	for _, f := range files {
		if f.First <= first {
			d.enter(f, magicSize)
		}
	}
	if first == state.Next && first > d.First {
		d.at = state.End
	}
	if err := d.read(ctx, first); err != nil || first == d.First || first == state.Next {
		return err
	}
	return d.lookAhead(ctx)
}

func (d *dump) beginAt(ctx context.Context, state changes.State, files []changes.File) error {
	i := 0
	if d.req.File != "" {
		number, ok := FileNumber(d.req.File)
		i = slices.IndexFunc(files, func(f changes.File) bool { return f.Number == number })
		if !ok || i < 0 {
			return errNoFile
		}
	}
	d.enter(files[i], d.req.Offset)
	switch {
	case d.req.Offset < magicSize:
		return refusef("Client requested source to start replication from position < %d", magicSize)
	case d.req.Offset == magicSize:
		return d.read(ctx, files[i].First)
	case d.at == state.End:
		return d.read(ctx, state.Next)
	case d.req.Offset == files[i].Size && i+1 < len(files):
		return d.read(ctx, files[i+1].First)
	case d.req.Offset > files[i].Size:
		return refusef("Client requested source to start replication from position > file size")
	case d.req.Offset <= fileHeaderSize:
		return d.read(ctx, files[i].First)
	}
	var err error
	if d.reader, err = d.log.ReadAt(ctx, d.at); err != nil {
		return refusal(err)
	}
	d.skip = d.req.Offset
	return d.lookAhead(ctx)
}

func (d *dump) enter(f changes.File, offset uint64) {
	d.at, d.First, d.began = changes.Position{File: f.Number, Offset: offset}, f.First, uint32(tso.Physical(f.CommitTS)/1000)
}

func (d *dump) read(ctx context.Context, seq uint64) (err error) {
	d.seq = seq
	d.reader, err = d.log.Read(ctx, seq)
	return refusal(err)
}

// lookAhead reads the first transaction, which is there, to know where it is.
func (d *dump) lookAhead(ctx context.Context) (err error) {
	if d.ahead, err = d.reader.Next(ctx); err != nil {
		d.reader.Close()
		return refusal(err)
	}
	d.seq = d.ahead.Seq
	if d.skip == 0 {
		d.at = d.ahead.Start
	}
	return nil
}

// refusal is what a reader hears of an error of the log.
func refusal(err error) error {
	var gone *changes.GoneError
	var ahead *changes.AheadError
	if errors.As(err, &gone) || errors.As(err, &ahead) || errors.Is(err, changes.ErrNoPosition) {
		return Error(err.Error())
	}
	return err
}

// beginFile tells the reader of a new place, and what the events are like from there on.
func (d *dump) beginFile(checksum bool) error {
	rotate := d.rotateTo(d.at)
	if !checksum {
		rotate = rotate[:len(rotate)-checksumSize]
		binary.LittleEndian.PutUint32(rotate[9:], uint32(len(rotate)))
	}
	if err := d.sink.Send(rotate); err != nil {
		return err
	}
	format := event{typ: eventFormatDescription, seconds: d.began}
	if d.at.Offset == magicSize { // elsewhere, the reader's position stays where it is
		format.end = magicSize + formatSize
	}
	if err := d.send(format, d.appendFormat(beginEvent(nil), 0)); err != nil || d.at.Offset != magicSize {
		return err
	}
	return d.previous()
}

// previous tells which transactions the files before have.
func (d *dump) previous() error {
	d.at.Offset = fileHeaderSize
	gtids := event{typ: eventPreviousGTIDs, flags: flagIgnorable, end: fileHeaderSize}
	if d.First > 1 {
		return d.send(gtids, d.appendPreviousGTIDs(beginEvent(nil), d.First-1))
	}
	// The header has the same length in all files. In the first one, an event without meaning stands for the GTIDs that are missing.
	gtids.end = magicSize + formatSize + noGTIDsSize
	if err := d.send(gtids, d.appendPreviousGTIDs(beginEvent(nil), 0)); err != nil {
		return err
	}
	filler := make([]byte, previousGTIDsSize-noGTIDsSize-checksumSize)
	return d.send(event{typ: eventIgnorable, flags: flagIgnorable, end: fileHeaderSize}, filler)
}

func (d *dump) send(e event, b []byte) error { return d.sink.Send(e.finish(b, d.Server)) }

// rotateTo is an event that is in no file: the next ones are at this place.
func (w *Writer) rotateTo(at changes.Position) []byte {
	return event{typ: eventRotate, flags: flagArtificial}.finish(appendRotate(beginEvent(nil), at), w.Server)
}

// appendRotate appends the body of a ROTATE event: offset u64, name.
func appendRotate(dst []byte, at changes.Position) []byte {
	return append(binary.LittleEndian.AppendUint64(dst, at.Offset), FileName(at.File)...)
}

// next waits for a transaction. It is nil where a reader that does not block is done.
func (d *dump) next(ctx context.Context) (*changes.Transaction, error) {
	if t := d.ahead; t != nil {
		d.ahead = nil
		return t, nil
	}
	for {
		if done, err := d.pause(ctx); done || err != nil {
			return nil, err
		}
		t, err := d.await(ctx)
		if err == nil || ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return t, refusal(err)
		}
		if err := d.heartbeat(); err != nil {
			return nil, err
		}
	}
}

// await reads a transaction, for at most as long as the reader waits for a heartbeat.
func (d *dump) await(ctx context.Context) (*changes.Transaction, error) {
	if d.req.Heartbeat > 0 {
		wait, cancel := context.WithTimeout(ctx, d.req.Heartbeat)
		defer cancel()
		ctx = wait
	}
	return d.reader.Next(ctx)
}

// pause has the reader get what was sent where the log has no more. done: the reader does not wait for it.
func (d *dump) pause(ctx context.Context) (done bool, err error) {
	if d.seq < d.known {
		return false, nil
	}
	state, err := d.log.State(ctx)
	if err != nil {
		return false, err
	}
	if d.known = state.Next; d.seq < d.known {
		return false, nil
	}
	return d.req.NonBlocking, d.sink.Flush()
}

func (d *dump) transaction(ctx context.Context, t *changes.Transaction) error {
	d.seq = t.Seq + 1
	if t.Start.File != d.at.File {
		if err := d.rotate(t); err != nil {
			return err
		}
	}
	skip := d.skip
	d.at, d.skip = t.End, 0
	if d.req.Have.Has(t.Seq) {
		return nil
	}
	if skip <= t.Start.Offset {
		return d.Write(ctx, t, d.sink.Send)
	}
	return d.Write(ctx, t, func(b []byte) error {
		switch end := uint64(binary.LittleEndian.Uint32(b[13:])); {
		case end <= skip&math.MaxUint32:
			return nil
		case end-uint64(len(b)) < skip&math.MaxUint32 && !d.MariaDB:
			return refusef("no event begins at position %d of '%s'", skip, FileName(t.Start.File))
		}
		return d.sink.Send(b)
	})
}

// rotate ends the file, and begins that of a transaction.
func (d *dump) rotate(t *changes.Transaction) error {
	next := changes.Position{File: t.Start.File, Offset: magicSize}
	b := appendRotate(beginEvent(nil), next)
	if err := d.send(event{typ: eventRotate, end: d.at.Offset + uint64(len(b)) + checksumSize, seconds: seconds(t)}, b); err != nil {
		return err
	}
	d.at, d.First, d.began = next, t.Seq, seconds(t)
	return d.beginFile(true)
}

// heartbeat tells the reader that there is nothing new behind the last event.
func (d *dump) heartbeat() error {
	name := FileName(d.at.File)
	e, b := event{typ: eventHeartbeat, end: d.at.Offset}, beginEvent(nil)
	if d.req.HeartbeatV2 { // fields: type, length, value; the last one is 0
		e.typ = eventHeartbeatV2
		b = appendString(append(b, 1), name)
		b = append(appendString(append(b, 2), string(appendLength(nil, d.at.Offset))), 0)
	} else {
		b = append(b, name...)
	}
	if err := d.send(e, b); err != nil {
		return err
	}
	return d.sink.Flush()
}
