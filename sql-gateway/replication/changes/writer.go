package changes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Among the gateways that run a Store, the one that holds the lease in the checkpoint writes the log. On every tick it reads the
// changes committed since the last one (a window), sorts them and appends them. It has no state that must survive: another gateway
// continues from the checkpoint, and gets the same transactions in the same order.
const (
	tick = 200 * time.Millisecond
	// readShare is the largest fraction of time spent reading changes, as long as the interval stays within tickMax. Each read
	// costs the stores a scan of all their in-memory data, in addition to the changes themselves.
	readShare = 0.1
	tickMax   = 500 * time.Millisecond
	// lag is how far the end of a window trails the current time. Hardly any transaction of that age still holds locks.
	lag = 100 * time.Millisecond
	// idleWrite is the interval between checkpoint writes when there are no changes.
	idleWrite = time.Second
	// leaseTime is the duration of the writer's lease.
	leaseTime = 5 * time.Second
	// barrierEvery is the interval between updates of the GC barrier.
	barrierEvery = 10 * time.Second
	// purgeEvery is the interval between checks for files to purge.
	purgeEvery = 10 * time.Second
	// windowMax bounds the duration of one window while the writer catches up.
	windowMax = 10 * time.Second
	// slowWindow is the time for one window above which the writer reports it. Reading includes waiting for locks.
	slowWindow = 2 * time.Second
)

// writer is the state of the gateway that holds the lease. It is owned by the goroutine of Run.
type writer struct {
	*Store
	cp        *checkpoint
	schema    *schema.Snapshot // as of cp.TS
	dec       *decoder
	writtenAt time.Time // when the checkpoint was last written
	barrierAt time.Time
	purgedAt  time.Time
	readTime  time.Duration // how long the last window took to read
	// rows and block are the buffers of the current segment's rows and of its encoding. They are reused across windows.
	rows, block []byte
}

// interval returns the time from the start of one window's read to the next.
func (w *writer) interval() time.Duration {
	return min(max(tick, time.Duration(float64(w.readTime)/readShare)), tickMax)
}

// errFlashback means that the log cannot continue, because the schema has been replaced as a whole.
var errFlashback = errors.New("FLASHBACK CLUSTER or a restore has replaced the schema")

// errMoved means that the end of the log has moved since the writer's last write, because of a rotation or a reset.
var errMoved = errors.New("the binary log has been rotated")

// Start creates the log if the cluster has none, and loads the checkpoint.
func (s *Store) Start(ctx context.Context) error {
	c, err := updateCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		if c != nil {
			return nil, nil
		}
		return s.create(ctx, txn, 0)
	})
	if err != nil {
		return fmt.Errorf("start the binary log: %w", err)
	}
	s.observe(c)
	return nil
}

// Run campaigns for the lease, and writes the log while it holds it. It returns when ctx is done.
func (s *Store) Run(ctx context.Context) {
	var w *writer
	for failed := false; ctx.Err() == nil; {
		begin, wait := time.Now(), time.Duration(0)
		var err error
		if w == nil {
			w, err = s.campaign(ctx)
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
			wait = w.interval()
		case ctx.Err() == nil:
			if !failed {
				s.Logger.Warn("cannot write the binary log; retrying", "err", err)
			}
			s.recordFailure(ctx, err)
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
		ID: s.ID, TTL: leaseTime, IsGone: s.IsGone,
		Lease: func(c *checkpoint) (*string, *uint64) { return &c.Writer, &c.Expires },
		Modify: func(ctx context.Context, change coordination.Change[checkpoint]) (*checkpoint, error) {
			return updateCheckpoint(ctx, s.Client, change)
		},
	}
}

// campaign tries to acquire the lease, and returns a writer that continues from the checkpoint.
func (s *Store) campaign(ctx context.Context) (*writer, error) {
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
	w := &writer{Store: s, cp: c, dec: newDecoder(s.Virtual), writtenAt: time.Now()}
	s.observe(c)
	barrierErr := w.updateBarrier(ctx) // fails if GC has already passed the checkpoint
	w.schema, err = s.Schema(ctx, c.TS)
	if errors.As(err, new(*kvclient.GCTooEarlyError)) {
		return nil, s.reset(ctx, err)
	}
	if err := errors.Join(barrierErr, err); err != nil {
		return nil, err
	}
	if before != s.ID {
		s.Logger.Info("writing the binary log", "next", c.Next, "from", tso.Time(c.TS), "writer_before", before)
	}
	return w, nil
}

// create creates a log of the transactions committed from now on. If the cluster already has tables, the log starts at sequence
// number 2, as if the first transaction had been purged. That keeps a replica without a copy of the data from starting at the
// beginning.
func (s *Store) create(ctx context.Context, txn *kvclient.Txn, lastFile uint32) (*checkpoint, error) {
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
	c.Next, c.LacksRoot = c.Oldest, c.Oldest == 1
	return c, s.rotate(ctx, txn, c)
}

// reset replaces a log that cannot be continued with a new one. That happens if GC has removed changes while there was no writer,
// or if the schema has been reverted. It returns errMoved on success.
func (s *Store) reset(ctx context.Context, cause error) error {
	s.Logger.Error("resetting the binary log: replicas need a new copy of the data", "err", cause)
	next, err := updateCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		files, err := s.filesAt(ctx, c)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if err := txn.Delete(fileKey(f.Number)); err != nil {
				return nil, err
			}
		}
		return s.create(ctx, txn, c.File)
	})
	if err != nil {
		return err
	}
	s.observe(next)
	if err := s.Client.DeleteRange(ctx, prefixRange(segmentPrefix)); err != nil {
		return err
	}
	return errMoved
}

// resign releases the lease, so that another gateway can take over at once.
func (s *Store) resign(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := s.election().Resign(ctx); err != nil {
		s.Logger.Debug("binary log lease not released; it will expire", "err", err)
	}
}

// advance appends the transactions committed since the last call, window by window.
func (w *writer) advance(ctx context.Context) error {
	for {
		now, err := w.Client.TS(ctx)
		if err != nil {
			return err
		}
		end := tso.Sub(now, lag)
		to := min(end, tso.Add(w.cp.TS, windowMax))
		if to > w.cp.TS {
			err = w.append(ctx, to)
		}
		if errors.As(err, new(*kvclient.DiskFullError)) { // expired files make room
			return errors.Join(err, w.maintain(ctx))
		}
		if err != nil {
			return err
		}
		if err := w.maintain(ctx); err != nil {
			return err
		}
		if to == end || end <= w.cp.TS {
			return nil
		}
	}
}

// maintain updates the GC barrier and purges old files when these are due.
func (w *writer) maintain(ctx context.Context) error {
	if time.Since(w.barrierAt) > barrierEvery {
		if err := w.updateBarrier(ctx); err != nil {
			return err
		}
	}
	if time.Since(w.purgedAt) > purgeEvery {
		w.purgedAt = time.Now()
		return w.purgeOldFiles(ctx)
	}
	return nil
}

// updateBarrier moves the GC barrier to the checkpoint, which protects the changes that are not logged yet.
func (w *writer) updateBarrier(ctx context.Context) error {
	w.barrierAt = time.Now()
	return w.Barrier(ctx, w.cp.TS)
}

// purgeOldFiles purges the files that have expired or exceed the size limit. It keeps the current file.
func (w *writer) purgeOldFiles(ctx context.Context) error {
	files, err := w.filesAt(ctx, w.cp)
	if err != nil {
		return err
	}
	set, total, before := w.Settings(), uint64(0), uint32(0)
	cutoff := tso.Sub(w.cp.TS, set.Expire)
	if w.Discount != nil && len(files) > 1 {
		if cutoff, err = w.Discount(ctx, cutoff); err != nil {
			return err
		}
	}
	for i := len(files) - 1; i >= 0; i-- {
		f := files[i]
		total += f.Size
		if i == len(files)-1 {
			continue
		}
		expired := set.Expire > 0 && files[i+1].CommitTS < cutoff
		if expired || set.BytesMax > 0 && total > set.BytesMax {
			before = f.Number + 1
			break
		}
	}
	if before == 0 {
		return nil
	}
	if w.BeginExpiry != nil {
		end, ok := w.BeginExpiry()
		if !ok {
			return nil
		}
		defer end()
	}
	w.Logger.Info("purging the binary log", "before_file", before)
	return w.Purge(ctx, before)
}

// append appends all transactions that committed up to the timestamp to.
func (w *writer) append(ctx context.Context, to uint64) (err error) {
	// A window of large transactions can take longer than the lease. Without renewal, gateways on a busy machine would take the
	// lease from each other, and each would restart the window.
	stop := w.election().KeepAlive(ctx, func(err error) { w.Logger.Debug("binary log lease not renewed", "err", err) })
	defer stop()
	begin := time.Now()
	win, err := w.openWindow(ctx, w.cp.TS, to, w.cp.Last)
	w.readTime = time.Since(begin)
	if errors.Is(err, errFlashback) {
		return w.reset(ctx, err)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, win.close()) }()
	a, first := &appender{w: w, next: *w.cp}, w.cp.Next
	w.rows = reuse(w.rows)
	if err := a.addWindow(ctx, win); err != nil {
		return err
	}
	a.next.TS, a.next.Last = to, txnOrder{}
	if a.next.Next == first && len(win.schema.steps) == 0 && time.Since(w.writtenAt) < idleWrite {
		idle := *w.cp // advance in memory only; the next write persists it
		idle.TS = to
		w.cp = &idle
		w.observe(w.cp)
		return nil
	}
	if err := a.flush(ctx); err != nil {
		return err
	}
	w.schema = win.schema.last()
	if took := time.Since(begin); took > slowWindow {
		w.Logger.Info("the binary log was delayed", "read", w.readTime, "write", took-w.readTime, "position", w.cp.Position)
	}
	return nil
}

// commit writes the checkpoint next, and whatever put writes, in one fenced transaction. It also renews the lease.
func (w *writer) commit(ctx context.Context, next checkpoint, put func(*kvclient.Txn, *checkpoint) error) error {
	election := w.election()
	c, err := election.Update(ctx, func(txn *kvclient.Txn, now *checkpoint) (*checkpoint, error) {
		if now.Next != w.cp.Next || now.Position != w.cp.Position {
			return nil, errMoved
		}
		c := election.Grant(next, txn.StartTS())
		c.Oldest, c.Revision = now.Oldest, now.Revision
		if c.Failure = now.Failure; c.TS != now.TS || c.Next != now.Next {
			c.Failure = failure{}
		}
		return c, put(txn, c)
	})
	if err != nil {
		return err
	}
	w.cp, w.writtenAt = c, time.Now()
	w.observe(c)
	return nil
}
