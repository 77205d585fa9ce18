package changes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Of the gateways that run a Store one writes the log: it holds the lease in the checkpoint. Every tick it reads what was committed since, puts it in order, and appends
// it. Nothing depends on its memory: another one goes on from the checkpoint with the same transactions in the same order.
const (
	tick = 200 * time.Millisecond
	// readShare is the part of the time that reading changes takes at most, up to a pause of tickMax: it costs stores what has changed, and a look at all that is
	// in their memory.
	readShare = 0.1
	tickMax   = time.Second
	// lag is how long ago the last transactions of a window were committed at least. Hardly any of them has locks by then.
	lag = 100 * time.Millisecond
	// idleWrite is how often the checkpoint is written when nothing happens.
	idleWrite = time.Second
	// leaseTime is how long a writer is waited for that is not heard of.
	leaseTime = 5 * time.Second
	// barrierEvery is how often garbage collection is told.
	barrierEvery = 10 * time.Second
	// cleanEvery is how often old files are looked for.
	cleanEvery = 10 * time.Second
	// windowMax bounds the time whose changes are read at once by a writer that is behind.
	windowMax = 10 * time.Second
)

// writer is what the gateway that holds the lease knows.
type writer struct {
	*Store
	cp      *checkpoint
	schema  *schema.Snapshot // at cp.TS
	dec     *decoder
	written time.Time // when the checkpoint was written last
	barrier time.Time
	cleaned time.Time
	reading time.Duration // that of the last window
}

// pause is how long after a window the next one is read.
func (w *writer) pause() time.Duration {
	return min(max(tick, time.Duration(float64(w.reading)/readShare)), tickMax)
}

// errFlashback says that the log cannot go on with the schema that there is now.
var errFlashback = errors.New("FLASHBACK CLUSTER has taken back changes of the schema")

// errMoved says that the end of the log is not where the writer has left it.
var errMoved = errors.New("the binary log has been rotated")

// Start begins a log in a cluster that has none, and learns of the one that there is.
func (s *Store) Start(ctx context.Context) error {
	c, err := changeCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		if c != nil {
			return nil, nil
		}
		return s.begin(ctx, txn, 0)
	})
	if err != nil {
		return fmt.Errorf("begin the binary log: %w", err)
	}
	s.learn(c)
	return nil
}

// Run writes the log whenever no other gateway does, until ctx ends.
func (s *Store) Run(ctx context.Context) {
	var w *writer
	for failed := false; ctx.Err() == nil; {
		begin, wait := time.Now(), time.Duration(0)
		var err error
		if w == nil {
			w, err = s.lead(ctx)
		}
		if err == nil {
			err = w.advance(ctx)
		}
		switch {
		case errors.Is(err, coordination.ErrNotLeader):
			w, wait = nil, leaseTime/5
		case errors.Is(err, errMoved):
			w, wait = nil, 0
		case err == nil:
			wait = w.pause()
		case ctx.Err() == nil:
			if !failed {
				s.Logger.Warn("cannot write the binary log; retrying", "err", err)
			}
			w, wait = nil, time.Second
		}
		failed = err != nil && !errors.Is(err, coordination.ErrNotLeader) && !errors.Is(err, errMoved)
		select {
		case <-ctx.Done():
		case <-time.After(wait - time.Since(begin)):
		}
	}
	if w != nil {
		s.resign(context.WithoutCancel(ctx))
	}
}

// election elects the writer. The lease is part of the checkpoint, so every write to the log is fenced.
func (s *Store) election() *coordination.Election[checkpoint] {
	return &coordination.Election[checkpoint]{
		ID: s.ID, TTL: leaseTime, Prepare: setUrgent,
		Lease: func(c *checkpoint) (*string, *uint64) { return &c.Writer, &c.Expires },
		Modify: func(ctx context.Context, change coordination.Change[checkpoint]) (*checkpoint, error) {
			return changeCheckpoint(ctx, s.Client, change)
		},
	}
}

// lead takes the lease if it can be had.
func (s *Store) lead(ctx context.Context) (*writer, error) {
	now, err := s.Client.TS(ctx)
	if err != nil {
		return nil, err
	}
	c, before, err := s.election().Campaign(ctx, now)
	if errors.Is(err, coordination.ErrNoRecord) {
		return nil, ErrOff
	}
	if err != nil {
		return nil, err
	}
	w := &writer{Store: s, cp: c, dec: newDecoder(s.Virtual), written: time.Now()}
	s.learn(c)
	held := w.hold(ctx) // refused for a time that garbage collection has passed
	w.schema, err = s.Schema(ctx, c.TS)
	var old *kvclient.GCTooEarlyError
	if errors.As(err, &old) {
		return nil, s.restart(ctx, err)
	}
	if err := errors.Join(held, err); err != nil {
		return nil, err
	}
	if before != s.ID {
		s.Logger.Info("writing the binary log", "next", c.Next, "from", tso.Time(c.TS), "writer_before", before)
	}
	return w, nil
}

// begin makes a log that has what is committed from now on. Where there are tables already its first transaction is one that nobody can read: replicas that know nothing of
// the cluster cannot begin here, as after a purge.
func (s *Store) begin(ctx context.Context, txn *kvclient.Txn, lastFile uint32) (*checkpoint, error) {
	id, err := newUUID()
	if err != nil {
		return nil, err
	}
	ts := txn.StartTS()
	now, err := s.Schema(ctx, ts)
	if err != nil {
		return nil, err
	}
	c := s.election().Grant(checkpoint{UUID: id, Oldest: 1, TS: ts, Position: Position{File: lastFile}}, ts)
	if now.SomeTable(func(*schema.Table) bool { return true }) {
		c.Oldest = 2
	}
	c.Next = c.Oldest
	return c, s.rotate(ctx, txn, c)
}

// restart begins a log anew that cannot be continued: its writers were away for so long that changes are missing, or the schema has gone back.
func (s *Store) restart(ctx context.Context, cause error) error {
	s.Logger.Error("the binary log begins anew: replicas need new copies", "err", cause)
	next, err := changeCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		files, err := s.filesAt(ctx, c)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if err := txn.Delete(fileKey(f.Number)); err != nil {
				return nil, err
			}
		}
		return s.begin(ctx, txn, c.File)
	})
	if err != nil {
		return err
	}
	s.learn(next)
	if err := s.Client.DeleteRange(ctx, prefixRange(segmentPrefix)); err != nil {
		return err
	}
	return errMoved
}

// resign lets another gateway go on at once.
func (s *Store) resign(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := s.election().Resign(ctx); err != nil {
		s.Logger.Debug("lease of the binary log not released; it will expire", "err", err)
	}
}

// advance appends what was committed since the last time.
func (w *writer) advance(ctx context.Context) error {
	for {
		now, err := w.Client.TS(ctx)
		if err != nil {
			return err
		}
		end := tso.Sub(now, lag)
		to := min(end, tso.Add(w.cp.TS, windowMax))
		if to > w.cp.TS {
			if err := w.append(ctx, to); err != nil {
				return err
			}
		}
		if err := w.maintain(ctx); err != nil {
			return err
		}
		if to == end || end <= w.cp.TS {
			return nil
		}
	}
}

// maintain does what is due now and then.
func (w *writer) maintain(ctx context.Context) error {
	if time.Since(w.barrier) > barrierEvery {
		if err := w.hold(ctx); err != nil {
			return err
		}
	}
	if time.Since(w.cleaned) > cleanEvery {
		w.cleaned = time.Now()
		return w.clean(ctx)
	}
	return nil
}

// hold keeps garbage collection away from what is not in the log yet.
func (w *writer) hold(ctx context.Context) error {
	w.barrier = time.Now()
	return w.Barrier(ctx, w.cp.TS)
}

// clean purges files that are too old, or too much.
func (w *writer) clean(ctx context.Context) error {
	files, err := w.filesAt(ctx, w.cp)
	if err != nil {
		return err
	}
	set, total, before := w.Settings(), uint64(0), uint32(0)
	for i := len(files) - 1; i >= 0; i-- {
		f := files[i]
		total += f.Size
		if i == len(files)-1 {
			continue
		}
		expired := set.Expire > 0 && files[i+1].CommitTS < tso.Sub(w.cp.TS, set.Expire)
		if expired || set.BytesMax > 0 && total > set.BytesMax {
			before = f.Number + 1
			break
		}
	}
	if before == 0 {
		return nil
	}
	w.Logger.Info("purging the binary log", "before_file", before)
	return w.Purge(ctx, before)
}

// append adds all transactions up to a timestamp.
func (w *writer) append(ctx context.Context, to uint64) (err error) {
	// A window of large transactions can take longer than the lease. Without renewal, gateways on a busy machine would take the log
	// from each other, and each would begin the window again.
	stop := w.election().KeepAlive(ctx, func(err error) { w.Logger.Debug("lease of the binary log not renewed", "err", err) })
	defer stop()
	begin := time.Now()
	win, err := w.openWindow(ctx, w.cp.TS, to, w.cp.Last)
	w.reading = time.Since(begin)
	if errors.Is(err, errFlashback) {
		return w.restart(ctx, err)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, win.close()) }()
	a := &appender{w: w, next: *w.cp}
	if err := a.all(ctx, win); err != nil {
		return err
	}
	a.next.TS, a.next.Last = to, place{}
	if len(a.txns) == 0 && len(win.schema.steps) == 0 && time.Since(w.written) < idleWrite {
		idle := *w.cp // the next one that is written will say so
		idle.TS = to
		w.cp = &idle
		w.learn(w.cp)
		return nil
	}
	if err := a.flush(ctx); err != nil {
		return err
	}
	w.schema = win.schema.last()
	return nil
}

// commit writes a checkpoint with what belongs to it.
func (w *writer) commit(ctx context.Context, next checkpoint, put func(*kvclient.Txn, *checkpoint) error) error {
	election := w.election()
	c, err := election.Update(ctx, func(txn *kvclient.Txn, now *checkpoint) (*checkpoint, error) {
		if now.Next != w.cp.Next || now.Position != w.cp.Position {
			return nil, errMoved
		}
		c := election.Grant(next, txn.StartTS())
		c.Oldest, c.Revision = now.Oldest, now.Revision
		return c, put(txn, c)
	})
	if err != nil {
		return err
	}
	w.cp, w.written = c, time.Now()
	w.learn(c)
	return nil
}

// appender makes segments of transactions.
type appender struct {
	w    *writer
	next checkpoint // behind the transactions so far
	segment
	set   tableSet
	bytes int
}

// segmentBytes is when a segment is full.
const segmentBytes = 512 << 10

// all appends the transactions of a window in their order.
func (a *appender) all(ctx context.Context, win *window) (err error) {
	rows, err := win.rows()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.it.Close()) }()
	steps := win.schema.steps
	for rows.ok || len(steps) > 0 {
		if len(steps) > 0 && (!rows.ok || !rows.at.before(steps[0].place)) {
			if err := a.addStep(ctx, &steps[0], win.after); err != nil {
				return err
			}
			steps = steps[1:]
			continue
		}
		if err := a.addRows(ctx, rows.at, rows.transaction); err != nil {
			return err
		}
	}
	return nil
}

// addStep appends a change of the schema, and the rows that came with it.
func (a *appender) addStep(ctx context.Context, s *schemaStep, after place) error {
	if s.change == nil {
		return nil
	}
	if s.change.Statement != nil && after.before(s.place) {
		contents, err := json.Marshal(s.change.Statement)
		if err != nil {
			return err
		}
		if err := a.add(ctx, s.place, segmentTxn{kind: kindStatement, contents: contents}); err != nil {
			return err
		}
	}
	at := s.place
	at.Rows = true
	t := s.schema.ByID(s.change.Filled)
	if t == nil || !after.before(at) {
		return nil
	}
	return a.addRows(ctx, at, func(yield func(*rawRow) error) error { return a.w.filledRows(ctx, t, s.Commit, yield) })
}

// addRows appends a transaction. What does not fit in a segment is written ahead, in chunks that nobody reads before the first one is there.
func (a *appender) addRows(ctx context.Context, at place, each func(func(*rawRow) error) error) error {
	var set tableSet
	var first, contents []byte
	chunks := 0
	err := each(func(r *rawRow) error {
		contents = set.appendRow(contents, r)
		if len(contents) < segmentBytes {
			return nil
		}
		if chunks == 0 { // it gets a segment of its own
			if err := a.flush(ctx); err != nil {
				return err
			}
			first, a.set = contents, set
		} else if err := a.putChunk(ctx, chunks, set, contents); err != nil {
			return err
		}
		chunks++
		contents, set = nil, tableSet{}
		return nil
	})
	if err != nil || chunks == 0 && len(contents) == 0 {
		return err
	}
	if chunks == 0 {
		return a.addSmall(ctx, at, set, contents)
	}
	if len(contents) > 0 {
		if err := a.putChunk(ctx, chunks, set, contents); err != nil {
			return err
		}
		chunks++
	}
	a.more = uint64(chunks - 1)
	if err := a.add(ctx, at, segmentTxn{kind: kindRows, contents: first}); err != nil {
		return err
	}
	return a.flush(ctx)
}

// addSmall puts a transaction behind others, whose tables may have other numbers.
func (a *appender) addSmall(ctx context.Context, at place, set tableSet, contents []byte) error {
	if a.bytes > 0 && a.bytes+len(contents) > segmentBytes {
		if err := a.flush(ctx); err != nil {
			return err
		}
	}
	if len(a.txns) == 0 {
		a.set = set
		return a.add(ctx, at, segmentTxn{kind: kindRows, contents: contents})
	}
	own := segment{tables: set.list}
	var moved []byte
	err := own.eachRow(contents, func(r *rawRow) error {
		moved = a.set.appendRow(moved, r)
		return nil
	})
	if err != nil {
		return err
	}
	return a.add(ctx, at, segmentTxn{kind: kindRows, contents: moved})
}

// putChunk writes a further part of the transaction that will be next.
func (a *appender) putChunk(ctx context.Context, chunk int, set tableSet, contents []byte) error {
	seg := segment{tables: set.list, txns: []segmentTxn{{kind: kindRows, contents: contents}}}
	val, err := seg.encode()
	if err != nil {
		return err
	}
	return a.w.commit(ctx, *a.w.cp, func(txn *kvclient.Txn, _ *checkpoint) error { return txn.Set(segmentKey(a.next.Next, chunk), val) })
}

// add appends a transaction to the segment.
func (a *appender) add(ctx context.Context, at place, t segmentTxn) error {
	t.commitTS, t.startTS = at.Commit, at.Start
	if len(a.txns) == 0 {
		a.Position = a.next.Position
	}
	a.tables = a.set.list
	a.txns = append(a.txns, t)
	s := &stored{log: a.w.Store, dec: a.w.dec, seg: &a.segment, txn: &a.txns[len(a.txns)-1], seq: a.next.Next}
	out, err := s.transaction(a.next.Position)
	if err != nil {
		return err
	}
	size, err := a.w.Sizer.Size(ctx, out)
	if err != nil {
		return fmt.Errorf("size of transaction %d of the binary log: %w", s.seq, err)
	}
	s.txn.size = size
	a.bytes += len(t.contents)
	a.next.Next++
	a.next.Offset += size
	a.next.Last = at
	return nil
}

// flush writes the segment, and the checkpoint behind it. A file that is full ends with it.
func (a *appender) flush(ctx context.Context) error {
	full := a.next.Offset >= a.w.Settings().FileBytes && len(a.txns) > 0
	var val []byte
	if len(a.txns) > 0 {
		var err error
		if val, err = a.encode(); err != nil {
			return err
		}
	}
	first := a.next.Next - uint64(len(a.txns))
	err := a.w.commit(ctx, a.next, func(txn *kvclient.Txn, c *checkpoint) error {
		if val != nil {
			if err := txn.Set(segmentKey(first, 0), val); err != nil {
				return err
			}
		}
		if full {
			return a.w.rotate(ctx, txn, c)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if full {
		a.w.cleaned = time.Time{}
	}
	a.next = *a.w.cp
	a.segment, a.set, a.bytes = segment{}, tableSet{}, 0
	return nil
}
