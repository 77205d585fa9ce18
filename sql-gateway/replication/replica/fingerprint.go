package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// fingerprint identifies the events of a transaction in the log of one server. GTIDs and positions do not: a server that has lost
// the end of its log, for example to a restore, assigns them again.
type fingerprint struct {
	// Seq orders the fingerprints of a channel. It is 0 if there is none.
	Seq        uint64 `json:"seq"`
	ServerID   uint32 `json:"server_id"`
	ServerUUID string `json:"server_uuid,omitempty"`
	// File and Start locate the first event. Start is 0 if its offset is unknown.
	File  string `json:"file"`
	Start uint32 `json:"start"`
	// Checksum covers Events events with their headers, and so their timestamps.
	Events   int    `json:"events"`
	Checksum uint32 `json:"checksum"`
}

// castagnoli differs from the polynomial of the checksum that ends each event, which would cancel the event's contents out.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (f *fingerprint) add(e *replication.BinlogEvent) {
	f.Events++
	f.Checksum = crc32.Update(f.Checksum, castagnoli, e.RawData)
}

// advance replaces f by other if that is later.
func (f *fingerprint) advance(other fingerprint) {
	if other.Seq > f.Seq {
		*f = other
	}
}

// fileNumber returns the number at the end of a log file's name, or 0.
func fileNumber(name string) uint64 {
	n, err := strconv.ParseUint(name[strings.LastIndexByte(name, '.')+1:], 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// isTransactionEvent reports whether an event belongs to a transaction. The others depend on where and how a dump was started.
func isTransactionEvent(h *replication.EventHeader) bool {
	switch h.EventType {
	case replication.ROTATE_EVENT, replication.FORMAT_DESCRIPTION_EVENT, replication.STOP_EVENT, replication.PREVIOUS_GTIDS_EVENT,
		replication.HEARTBEAT_EVENT, replication.HEARTBEAT_LOG_EVENT_V2, replication.IGNORABLE_EVENT,
		replication.MARIADB_GTID_LIST_EVENT, replication.MARIADB_BINLOG_CHECKPOINT_EVENT, replication.MARIADB_START_ENCRYPTION_EVENT:
		return false
	}
	return h.Flags&replication.LOG_EVENT_ARTIFICIAL_F == 0
}

// fingerprinter computes the fingerprints of the transactions in a stream of raw events.
type fingerprinter struct {
	current fingerprint
	open    bool
	// wrapped is set beyond 4 GiB of a file, where the offsets in events have overflowed.
	wrapped bool
	// verified is the fingerprint that the log was found to have. Transactions up to it are read again, and must not replace it.
	verified fingerprint
}

// observe processes an event of the named file.
func (p *fingerprinter) observe(file string, e *replication.BinlogEvent) {
	h, f := e.Header, &p.current
	if !isTransactionEvent(h) {
		return
	}
	switch h.EventType {
	case replication.GTID_EVENT, replication.ANONYMOUS_GTID_EVENT, replication.GTID_TAGGED_LOG_EVENT, replication.MARIADB_GTID_EVENT:
		p.open = false // the previous transaction may be incomplete after a crash
	}
	if !p.open {
		start := h.LogPos - min(h.EventSize, h.LogPos)
		if p.wrapped = file == f.File && (p.wrapped || start < f.Start); p.wrapped {
			start = 0
		}
		p.open, f.File, f.Start, f.Events, f.Checksum = true, file, start, 0, 0
	}
	f.add(e)
}

// stamp gives t the fingerprint of the events that were read for it.
func (p *fingerprinter) stamp(t *Transaction) {
	f, v := &p.current, p.verified
	p.open = t.Part
	if f.File == v.File && !p.wrapped && cmp.Or(cmp.Compare(f.Start, v.Start), cmp.Compare(f.Events, v.Events)) <= 0 ||
		fileNumber(f.File) < fileNumber(v.File) {
		return
	}
	f.Seq++
	t.End.Last = *f
}

// logCheck verifies that a source's log still has the last transaction that the channel has applied.
type logCheck struct {
	cfg   replication.BinlogSyncerConfig
	from  Position
	byPos bool // the channel resumes at a file position, and not by GTIDs
}

// checkHeartbeat is the heartbeat period of a logCheck, to which a heartbeat signals the end of the log.
const checkHeartbeat = 100 * time.Millisecond

// run returns error 1236 if the log has changed. found is false if there is nothing to compare: the channel has no fingerprint,
// the file was purged, or the channel continues by GTIDs at another server, which has its own log.
func (c logCheck) run(ctx context.Context, server sourceInfo) (found bool, err error) {
	last := c.from.Last
	if last.Start == 0 || server.scree || !c.byPos && (last.ServerID != server.id || last.ServerUUID != server.uuid) {
		return false, nil
	}
	err = c.dump(ctx, binlog.Position{Name: last.File, Pos: last.Start}, c.comparer())
	if sourceCode(err) == binlog.ER_MASTER_FATAL_ERROR_READING_BINLOG {
		if purged, err := c.isPurged(ctx); purged || err != nil {
			return false, err
		}
	} else if !errors.Is(err, errOtherEvents) && !errors.Is(err, replication.ErrChecksumMismatch) {
		return err == nil, err
	}
	return false, binlog.NewError(binlog.ER_MASTER_FATAL_ERROR_READING_BINLOG, fmt.Sprintf(
		"The source's binary log is not the one that the channel has applied, whose last transaction began at %s:%d. "+
			"The source was restored from an older copy, or has lost or reset its log, so rows may differ: copy the data again (%v)",
		last.File, last.Start, err))
}

var errOtherEvents = errors.New("the log has other events there, or ends before them")

// comparer returns a visitor for the events from the fingerprint's start on. If the channel resumes at a position in a later file,
// there must also be no transaction before that file.
func (c logCheck) comparer() func(*replication.BinlogEvent) (bool, error) {
	var got fingerprint
	want := c.from.Last
	gap := c.byPos && fileNumber(c.from.File) > fileNumber(want.File)
	return func(e *replication.BinlogEvent) (done bool, err error) {
		kind, complete := e.Header.EventType, got.Events == want.Events
		if rotate, ok := e.Event.(*replication.RotateEvent); ok && complete {
			return string(rotate.NextLogName) == c.from.File, nil
		}
		switch {
		case kind == replication.HEARTBEAT_EVENT, kind == replication.HEARTBEAT_LOG_EVENT_V2:
			return false, errOtherEvents
		case !isTransactionEvent(e.Header):
			return false, nil
		}
		got.add(e)
		if complete || got.Events == want.Events && got.Checksum != want.Checksum {
			return false, errOtherEvents
		}
		return got.Events == want.Events && !gap, nil
	}
}

// isPurged reports whether the source's oldest file is later than that of the fingerprint.
func (c logCheck) isPurged(ctx context.Context) (purged bool, err error) {
	err = c.dump(ctx, binlog.Position{}, func(e *replication.BinlogEvent) (bool, error) {
		rotate, ok := e.Event.(*replication.RotateEvent)
		purged = ok && fileNumber(string(rotate.NextLogName)) > fileNumber(c.from.Last.File)
		return true, nil
	})
	return purged, err
}

// dump passes the raw events from a position on to visit, until that is done or fails.
func (c logCheck) dump(ctx context.Context, at binlog.Position, visit func(*replication.BinlogEvent) (done bool, err error)) error {
	c.cfg.HeartbeatPeriod = checkHeartbeat
	syncer := newSyncer(c.cfg)
	defer syncer.Close()
	events, err := syncer.StartSync(at)
	if err != nil {
		return err
	}
	for {
		e, err := events.GetEvent(ctx)
		if err != nil {
			return err
		}
		if done, err := visit(e); done || err != nil {
			return err
		}
	}
}
