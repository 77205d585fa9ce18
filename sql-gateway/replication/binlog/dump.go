package binlog

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Request describes a reader's request for a binlog dump.
type Request struct {
	// If ByGTID is set, the reader gets all transactions that are not in Have. Otherwise the dump starts at File and Offset.
	ByGTID bool
	Have   Numbers
	File   string // empty for the first file
	Offset uint64
	// NonBlocking ends the dump after the transactions that committed before it began.
	NonBlocking bool
	// Heartbeat is the idle time after which a heartbeat event is sent. Zero disables heartbeats.
	Heartbeat time.Duration
	// HeartbeatV2 selects the heartbeat format that supports positions above 32 bits.
	HeartbeatV2 bool
	// HeartbeatTime asks for heartbeats with the time before which all transactions have been sent. That time stands still while
	// the log is stalled. MySQL's heartbeats have none.
	HeartbeatTime bool
	// Checksum is set if the reader expects a checksum on the first event, which precedes the format description.
	Checksum bool
	MariaDB  bool
	Vectors  VectorForm
}

// Replica holds the values that a replica reports about itself.
type Replica struct {
	Server uint32 // server_id
	Host   string
	Port   uint16
	UUID   string
}

// Sink receives events. It must not retain the slices.
type Sink interface {
	Send(event []byte) error
	// Flush delivers the buffered events to the reader.
	Flush() error
}

// Error is the reason why a dump request cannot be served. MySQL reports all such errors with code 1236.
type Error string

func (e Error) Error() string { return string(e) }

func dumpErrorf(format string, args ...any) error { return Error(fmt.Sprintf(format, args...)) }

// dump is the state of one binlog dump.
type dump struct {
	Writer
	log  changes.Log
	req  *Request
	sink Sink

	reader   changes.Reader
	ahead    *changes.Transaction // read ahead, but not sent yet
	seq      uint64               // sequence number of the next transaction
	at       changes.Position     // end position of the last event sent
	fileTime uint32               // creation time of the current file, in Unix seconds
	skip     uint64               // in the first transaction, events that end at or before this offset are skipped
	end      uint64               // sequence number after the transactions that committed before the dump began
	overflow string               // the name of the overflow file that a MariaDB replica is in, if any
}

// Serve runs a binlog dump: it sends the requested events to sink until ctx is done, or until a non-blocking dump reaches the end
// of the log.
func Serve(ctx context.Context, log changes.Log, source Source, req *Request, sink Sink) error {
	d := &dump{Writer: Writer{Source: source, MariaDB: req.MariaDB, Vectors: req.Vectors}, log: log, req: req, sink: sink}
	if err := d.begin(ctx); err != nil {
		return err
	}
	defer d.reader.Close()
	for {
		t, err := d.next(ctx)
		if t == nil || err != nil {
			return err
		}
		if err := d.sendTransaction(ctx, t); err != nil {
			return err
		}
	}
}

// begin finds the start position and announces it to the reader.
func (d *dump) begin(ctx context.Context) error {
	state, err := d.log.State(ctx)
	if err != nil {
		return err
	}
	d.end = state.Next
	files, err := d.log.Files(ctx) // read after the state, so that the files include state.End
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return errNoFile
	}
	switch file, offset, inOverflow := strings.Cut(d.req.File, overflowSeparator); {
	case d.req.ByGTID:
		err = d.beginByGTID(ctx, state, files)
	case inOverflow:
		err = d.beginInOverflow(ctx, state, files, file, offset)
	default:
		err = d.beginAt(ctx, state, files, file, d.req.Offset)
	}
	if err != nil {
		return err
	}
	if !d.req.ByGTID || d.at.Offset <= fileHeaderSize {
		return d.beginFile(d.req.Checksum)
	}
	// As in MySQL, a dump by GTIDs always starts with the file header. The header shows a MySQL replica that a partly received
	// transaction will be sent again. Without it, a worker that has started to apply that transaction crashes the replica.
	at := d.at
	d.at.Offset = magicSize
	if err := d.beginFile(d.req.Checksum); err != nil {
		return err
	}
	d.at = at
	if d.req.Heartbeat == 0 {
		return nil
	}
	return d.heartbeat() // carries the position at which the dump continues
}

const errNoFile = Error("Could not find first log file name in binary log index file")

func (d *dump) beginByGTID(ctx context.Context, state changes.State, files []changes.File) error {
	first := d.req.Have.Missing()
	switch {
	case d.req.Have.Last() >= state.Next:
		return dumpErrorf("Replica has more GTIDs than the source has, using the source's SERVER_UUID: "+
			"the replica has '%s', the source has '%s'. "+
			"The source was restored from a backup or is a different server",
			GTIDs(d.UUID, 1, d.req.Have.Last()), GTIDs(d.UUID, 1, state.Next-1))
	case first < state.Oldest:
		return dumpErrorf("Cannot replicate because the source purged required binary logs. Provision a new replica from a backup. "+
			"The missing transactions are '%s'", GTIDs(d.UUID, first, state.Oldest-1))
	}
	for _, f := range files {
		if f.First <= first {
			d.setFile(f, magicSize)
		}
	}
	if first == state.Next && first > d.First {
		d.at = state.End
	}
	if err := d.openReader(ctx, first); err != nil || first == d.First || first == state.Next {
		return err
	}
	return d.readAhead(ctx)
}

func (d *dump) beginAt(ctx context.Context, state changes.State, files []changes.File, file string, offset uint64) error {
	i := 0
	if file != "" {
		number, ok := FileNumber(file)
		i = slices.IndexFunc(files, func(f changes.File) bool { return f.Number == number })
		if !ok || i < 0 {
			return errNoFile
		}
	}
	d.setFile(files[i], offset)
	switch {
	case offset < magicSize:
		return dumpErrorf("Client requested source to start replication from position < %d", magicSize)
	case offset == magicSize:
		return d.openReader(ctx, files[i].First)
	case d.at == state.End:
		return d.openReader(ctx, state.Next)
	case offset == files[i].Size && i+1 < len(files):
		return d.openReader(ctx, files[i+1].First)
	case offset > files[i].Size:
		return dumpErrorf("Client requested source to start replication from position > file size")
	case offset <= fileHeaderSize:
		return d.openReader(ctx, files[i].First)
	}
	var err error
	if d.reader, err = d.log.ReadAt(ctx, d.at); err != nil {
		return toDumpError(err)
	}
	d.skip = offset
	return d.readAhead(ctx)
}

func (d *dump) setFile(f changes.File, offset uint64) {
	d.at, d.First, d.fileTime = changes.Position{File: f.Number, Offset: offset}, f.First, uint32(tso.Physical(f.CommitTS)/1000)
}

func (d *dump) openReader(ctx context.Context, seq uint64) (err error) {
	d.seq = seq
	d.reader, err = d.log.Read(ctx, seq)
	return toDumpError(err)
}

// readAhead reads the first transaction, which must exist, to find its position.
func (d *dump) readAhead(ctx context.Context) (err error) {
	if d.ahead, err = d.reader.Next(ctx); err != nil {
		d.reader.Close()
		return toDumpError(err)
	}
	d.seq = d.ahead.Seq
	if d.skip == 0 {
		d.at = d.ahead.Start
	}
	return nil
}

// toDumpError converts change log errors about an unavailable position to Error. It returns other errors unchanged.
func toDumpError(err error) error {
	var gone *changes.GoneError
	if errors.As(err, &gone) || errors.As(err, new(*changes.AheadError)) || errors.Is(err, changes.ErrNoPosition) {
		return Error(err.Error())
	}
	return err
}

// beginFile sends an artificial ROTATE event with the current position, and the format description. At the start of a file it also
// sends the PREVIOUS_GTIDS event.
func (d *dump) beginFile(checksum bool) error { return d.announce(flagArtificial, checksum) }

// announce implements beginFile. flags are those of the ROTATE event.
func (d *dump) announce(flags uint16, checksum bool) error {
	rotate := binary.LittleEndian.AppendUint64(beginEvent(nil), d.at.Offset)
	rotate = append(rotate, cmp.Or(d.overflow, FileName(d.at.File))...)
	rotate = event{typ: eventRotate, flags: flags}.finish(rotate, d.Server)
	if !checksum {
		rotate = rotate[:len(rotate)-checksumSize]
		binary.LittleEndian.PutUint32(rotate[9:], uint32(len(rotate)))
	}
	if err := d.sink.Send(rotate); err != nil {
		return err
	}
	format := event{typ: eventFormatDescription, seconds: d.fileTime}
	if d.at.Offset == magicSize { // otherwise end stays 0, so that the reader keeps its position
		format.end = magicSize + formatSize
	}
	if err := d.send(format, d.appendFormat(beginEvent(nil), 0)); err != nil || d.at.Offset != magicSize {
		return err
	}
	return d.sendPreviousGTIDs()
}

// sendPreviousGTIDs sends the GTID set of all earlier files.
func (d *dump) sendPreviousGTIDs() error {
	d.at.Offset = fileHeaderSize
	gtids := event{typ: eventPreviousGTIDs, flags: flagIgnorable, end: fileHeaderSize}
	if d.First > 1 {
		return d.send(gtids, d.appendPreviousGTIDs(beginEvent(nil), d.First-1))
	}
	// All file headers have the same length. In the first file the GTID set is empty, so an ignorable event pads the header.
	gtids.end = magicSize + formatSize + noGTIDsSize
	if err := d.send(gtids, d.appendPreviousGTIDs(beginEvent(nil), 0)); err != nil {
		return err
	}
	filler := make([]byte, previousGTIDsSize-noGTIDsSize-checksumSize)
	return d.send(event{typ: eventIgnorable, flags: flagIgnorable, end: fileHeaderSize}, filler)
}

func (d *dump) send(e event, b []byte) error { return d.sink.Send(e.finish(b, d.Server)) }

// appendRotate appends the body of a ROTATE event: offset u64, name.
func appendRotate(dst []byte, at changes.Position) []byte {
	return append(binary.LittleEndian.AppendUint64(dst, at.Offset), FileName(at.File)...)
}

// next returns the next transaction. If it has to wait, it first flushes the sink, and sends heartbeats in the meantime. It returns
// nil when a non-blocking dump is complete.
func (d *dump) next(ctx context.Context) (*changes.Transaction, error) {
	if t := d.ahead; t != nil {
		d.ahead = nil
		return t, nil
	}
	if d.req.NonBlocking && d.seq >= d.end {
		return nil, d.sink.Flush()
	}
	if d.reader.Ready() {
		t, err := d.reader.Next(ctx)
		return t, toDumpError(err)
	}
	if err := d.sink.Flush(); err != nil {
		return nil, err
	}
	for {
		t, err := d.await(ctx)
		if err == nil || ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return t, toDumpError(err)
		}
		if err := d.heartbeat(); err != nil {
			return nil, err
		}
	}
}

// await reads the next transaction. It times out after the heartbeat interval.
func (d *dump) await(ctx context.Context) (*changes.Transaction, error) {
	if d.req.Heartbeat > 0 {
		wait, cancel := context.WithTimeout(ctx, d.req.Heartbeat)
		defer cancel()
		ctx = wait
	}
	return d.reader.Next(ctx)
}

func (d *dump) sendTransaction(ctx context.Context, t *changes.Transaction) error {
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
	if d.MariaDB {
		return d.sendToMariaDB(ctx, t, skip)
	}
	if skip <= t.Start.Offset {
		return d.Write(ctx, t, d.sink.Send)
	}
	return d.Write(ctx, t, func(b []byte) error {
		switch end := uint64(binary.LittleEndian.Uint32(b[13:])); {
		case end <= skip&math.MaxUint32:
			return nil
		case end-uint64(len(b)) < skip&math.MaxUint32:
			return dumpErrorf("no event begins at position %d of '%s'", skip, FileName(t.Start.File))
		}
		return d.sink.Send(b)
	})
}

// rotate ends the current file and starts the file that contains t.
func (d *dump) rotate(t *changes.Transaction) error {
	next := changes.Position{File: t.Start.File, Offset: magicSize}
	b := appendRotate(beginEvent(nil), next)
	if err := d.send(event{typ: eventRotate, end: d.at.Offset + uint64(len(b)) + checksumSize, seconds: seconds(t)}, b); err != nil {
		return err
	}
	d.at, d.First, d.fileTime = next, t.Seq, seconds(t)
	return d.beginFile(true)
}

// heartbeat sends a heartbeat event with the current position.
func (d *dump) heartbeat() error {
	name := FileName(d.at.File)
	e, b := event{typ: eventHeartbeat, end: d.at.Offset}, beginEvent(nil)
	if d.req.HeartbeatTime {
		e.seconds = 1 // nothing is known; 0 would mean that the source sends no times
		if complete := d.reader.Complete(); complete != 0 && d.ahead == nil {
			e.seconds = uint32(tso.Time(complete).Unix())
		}
	}
	if d.req.HeartbeatV2 { // fields of type, length and value, terminated by type 0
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
