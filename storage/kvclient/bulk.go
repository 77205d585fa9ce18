package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// bulk is what a transaction has whose writes do not fit in memory. It flushes: when the buffer is full, it becomes a
// generation that goes to the stores as locks, in the background, while the next buffer is filled. Of a key that is
// flushed several times the last generation counts. Commit flushes the rest, commits the primary key, and has all locks
// in between the least and the greatest key resolved in the background.
//
// Memory: the buffer and the generation under way, Options.FlushBytes each and some 100 bytes a key beside them, and the
// requests of the latter.
//
// Reads of the snapshot do not meet the transaction's own locks: those say that it will commit above its start ts, at which
// it reads. So a scan never shows what the transaction has written, and Get and BatchGet look for it: in the buffer, in the
// generation under way, and in the stores.
type bulk struct {
	t          *Txn
	generation uint64             // of the last flush that began; 0: none did
	flushing   *buffer            // that generation, while it is under way, and if it failed
	done       chan error         // of capacity 1: gets the outcome; nil: no flush is under way
	cancel     context.CancelFunc // ends the flush under way
	err        error              // why a flush failed: the transaction cannot go on

	keys     int      // in all generations
	locks    int      // those of keys that leave a lock
	span     KeyRange // from the least to the greatest key of all generations
	primary  []byte   // nil: no lock was asked for yet
	stopBeat func()   // ends the heartbeat; nil while the primary's lock is not there
}

// BeginBulk starts an optimistic transaction that writes more than fits in memory: its owner calls Relieve now and then. It
// cannot be undone in part. Scans show its snapshot and not what it writes. A conflict that a flush meets fails the
// transaction.
func (c *Client) BeginBulk(ctx context.Context) (*Txn, error) {
	t, err := c.Begin(ctx)
	if err == nil {
		t.bulk = &bulk{t: t}
	}
	return t, err
}

// SwitchToBulk makes an optimistic transaction a bulk write, if it has not yet written or locked anything. It reports whether the
// transaction is a bulk write. No read of the transaction may be in progress.
func (t InternalTxn) SwitchToBulk() bool {
	if len(t.buf.entries) > 0 {
		return t.Bulk()
	}
	return t.ContinueAsBulk()
}

// ContinueAsBulk is SwitchToBulk for a transaction that may have writes in memory. Its scans no longer show them.
func (t InternalTxn) ContinueAsBulk() bool {
	if t.bulk == nil && t.pess == nil && t.guard == nil && !t.Spilled() && len(t.references)+len(t.removals) == 0 {
		t.bulk = &bulk{t: t.Txn}
	}
	return t.Bulk()
}

// Bulk reports whether the transaction is a bulk write.
func (t *Txn) Bulk() bool { return t.bulk != nil }

// Flushed reports whether something was flushed, or was about to be.
func (t *Txn) Flushed() bool { return t.bulk != nil && t.bulk.generation > 0 }

// Relieve flushes a bulk write's buffer if it is full; for others it does nothing. See Flush.
func (t *Txn) Relieve(ctx context.Context) error {
	const keyBytes = 100 // of a key, beside it and its value
	if t.bulk == nil || t.buf.bytes+keyBytes*len(t.buf.entries) < t.c.opts.FlushBytes {
		return nil
	}
	return t.Flush(ctx)
}

// Flush begins to send what a bulk write has in its buffer, under ctx, once the flush before has ended. It returns the error
// of that one: what Commit may return, but that nothing is committed for sure. The transaction is to be rolled back then.
func (t *Txn) Flush(ctx context.Context) error {
	b := t.bulk
	if b == nil {
		return nil
	}
	if err := b.await(); err != nil {
		return err
	}
	if err := t.Internal().EnsureSnapshot(ctx); err != nil {
		return err
	}
	f := b.newFlush()
	if len(f.items) == 0 {
		return nil
	}
	ctx, b.cancel = context.WithCancel(ctx)
	b.done = make(chan error, 1)
	go func(done chan<- error) { done <- f.run(ctx) }(b.done)
	return nil
}

// await waits for the flush under way.
func (b *bulk) await() error {
	if b.done == nil {
		return b.err
	}
	b.err = <-b.done
	b.cancel()
	b.done = nil
	if b.err == nil {
		b.flushing = nil
	}
	return b.err
}

// underWay returns the entry of a key in the generation under way, nil if there is none.
func (b *bulk) underWay(key []byte) *entry {
	if b.flushing == nil {
		return nil
	}
	return b.flushing.get(key)
}

// batchGet puts what has been flushed of keys into found, and returns those of which nothing has.
func (b *bulk) batchGet(ctx context.Context, keys [][]byte, found map[string][]byte) (rest [][]byte, err error) {
	var ask [][]byte
	earlier := b.generation > 1 || b.generation == 1 && b.flushing == nil
	for _, k := range keys {
		switch e := b.underWay(k); {
		case e != nil && e.exists():
			found[string(k)] = e.val
		case e != nil: // deleted
		case earlier && b.span.contains(k):
			ask = append(ask, k)
		default:
			rest = append(rest, k)
		}
	}
	if len(ask) == 0 {
		return rest, nil
	}
	flushed, err := b.t.snap.flushed(ctx, ask)
	if err != nil {
		return nil, err
	}
	for _, k := range ask {
		switch val, ok := flushed[string(k)]; {
		case !ok:
			rest = append(rest, k)
		case len(val) > 0:
			found[string(k)] = val
		}
	}
	return rest, nil
}

// commit is Txn.Commit after a flush.
func (b *bulk) commit(ctx context.Context) error {
	defer b.stop()
	err := b.t.newCommitter().run(ctx, b)
	if err != nil && !errors.As(err, new(*UndeterminedError)) {
		b.abort()
	}
	return err
}

// abort rolls back the primary now, unless that would take long. Until then, other transactions take all locks for live ones.
func (b *bulk) abort() {
	if c := b.t.c; b.primary != nil {
		ctx, cancel := context.WithTimeout(c.ctx, c.stretch(releaseMax))
		defer cancel()
		_ = c.sendKeys(ctx, c.newBackoff(releaseMax), [][]byte{b.primary}, rollbackRequest(b.t.startTS)) // removeLocks repeats it
	}
}

// prewrite implements mutationSource. It flushes the last generation.
func (b *bulk) prewrite(ctx context.Context, cm *committer) error {
	err := b.t.Flush(ctx)
	if err == nil {
		err = b.await()
	}
	cm.primary, cm.keys, cm.locks = b.primary, b.keys, b.locks
	return err
}

func (b *bulk) commitLocks(ctx context.Context, cm *committer, commitTS uint64) error {
	return cm.c.resolveSpan(ctx, cm.startTS, commitTS, b.span)
}

func (*bulk) mayHoldLocks(*committer) bool { return true }

func (b *bulk) rollbackLocks(ctx context.Context, _ *committer) error { return b.removeLocks(ctx) }

func (*bulk) inBackground(cm *committer, f func(context.Context) error) {
	cm.c.cleanUp(cm.startTS, hugeTxn, f)
}

// stop ends the heartbeat.
func (b *bulk) stop() {
	if b.stopBeat != nil {
		b.stopBeat()
		b.stopBeat = nil
	}
}

// rollback ends the flush under way and has the locks removed in the background.
func (b *bulk) rollback() {
	if b.done != nil {
		b.cancel()
		_ = b.await() // what has come of it does not matter any more
	}
	b.stop()
	b.abort()
	if b.primary != nil {
		b.t.c.cleanUp(b.t.startTS, hugeTxn, b.removeLocks)
	}
}

// removeLocks rolls back the primary, and then all other locks.
func (b *bulk) removeLocks(ctx context.Context) error {
	if b.primary == nil {
		return nil
	}
	if err := b.t.c.rollbackPrimary(ctx, b.t.startTS, b.primary); err != nil {
		return err
	}
	return b.t.c.resolveSpan(ctx, b.t.startTS, 0, b.span)
}

// flush is one generation on its way.
type flush struct {
	b          *bulk
	generation uint64
	chunk
	writeOptions
	primary []byte
	// head is the item of the primary, where its lock is not there yet: it goes first, with what lies around it, as locks
	// without a primary look like those of a dead client. -1: it is there, or no lock is asked for.
	head int32
}

// newFlush makes the buffer a generation, and a new buffer. Without items there is nothing to flush.
func (b *bulk) newFlush() *flush {
	t := b.t
	buf := new(buffer)
	*buf, t.buf = t.buf, buffer{}
	f := &flush{b: b, writeOptions: t.writeOptions(), head: -1}
	f.init(buf)
	if at := f.firstLock(f.items); at >= 0 && b.primary == nil {
		f.head = f.items[at]
		b.primary = bytes.Clone(buf.entries[f.head].key) // apart from the memory of the buffer
	}
	if len(f.items) == 0 {
		return f
	}
	b.generation++
	b.flushing = buf
	b.keys, b.locks = b.keys+len(f.items), b.locks+f.countLocks()
	first, last := buf.entries[f.items[0]].key, buf.entries[f.items[len(f.items)-1]].key
	b.span.extend(first, last)
	f.generation, f.primary = b.generation, b.primary
	if f.primary == nil {
		f.primary = first
	}
	return f
}

// extend makes a range reach from first to last, and further where it did.
func (r *KeyRange) extend(first, last []byte) {
	if r.End == nil || bytes.Compare(first, r.Start) < 0 {
		r.Start = bytes.Clone(first)
	}
	if bytes.Compare(last, r.End) >= 0 {
		r.End = append(bytes.Clone(last), 0)
	}
}

func (f *flush) run(ctx context.Context) error {
	c := f.b.t.c
	bo := c.newBackoff(c.opts.WriteBudget)
	batches, err := c.cut(ctx, bo, f.buf, f.items)
	if err != nil {
		return err
	}
	if f.head >= 0 {
		i := slices.IndexFunc(batches, func(b itemBatch) bool { return slices.Contains(b.items, f.head) })
		if err := f.batch(ctx, bo, batches[i]); err != nil {
			return err
		}
		f.b.stopBeat = c.keepAlive(f.b.t.startTS, f.primary, c.opts.Now().Sub(f.b.t.began), lockTTLMax, bulkLifeMax)
		if batches = slices.Delete(batches, i, i+1); len(batches) == 0 {
			return nil
		}
	}
	return c.sendBatches(ctx, bo, batches, f.batch)
}

// batch sends one batch until its locks are there.
func (f *flush) batch(ctx context.Context, bo *Backoff, b itemBatch) error {
	c := f.b.t.c
	req := &kvrpcpb.FlushRequest{
		PrimaryKey: f.primary, StartTs: f.b.t.startTS, MinCommitTs: f.b.t.startTS + 1, Generation: f.generation,
		Mutations: f.buf.mutations(b.items),
	}
	through, err := c.takeLocks(ctx, bo, &f.b.t.ranges, b.region, req.Mutations[0].Key, c.opts.WriteBudget,
		func(st Store, r *Region) (*errorpb.Error, []*kvrpcpb.KeyError, error) {
			req.Context, req.LockTtl = f.requestContext(r, req.Mutations), c.ttlFromNow(f.b.t.began, lockTTLMax)
			f.b.t.opts.askPrepared(c, req.Context, len(req.Mutations))
			sending, cancel := c.withGrace(ctx) // its locks could otherwise arrive after the rollback
			defer cancel()
			resp, err := st.KvFlush(sending, req)
			return resp.GetRegionError(), resp.GetErrors(), err
		})
	if err != nil || through {
		return err
	}
	batches, err := c.cut(ctx, bo, f.buf, b.items)
	if err != nil {
		return err
	}
	return c.sendBatches(ctx, bo, batches, f.batch)
}

// withGrace returns a context that ends releaseMax after ctx.
func (c *Client) withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		_ = c.opts.Sleep(later, c.stretch(releaseMax)) // it fails only if later has ended
		cancel()
	})
	return later, func() { stop(); cancel() }
}
