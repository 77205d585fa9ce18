package changes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/storage/kvclient"
)

// appender packs transactions into segments, and writes them.
type appender struct {
	w    *writer
	next checkpoint // the checkpoint after the transactions added so far
	segment
	set tableSet
	// While undivided is set, a complete segment is not committed at once, but waits in sealed for the next commit.
	undivided bool
	sealed    []sealedSegment
}

// sealedSegment is the stored form of a segment.
type sealedSegment struct{ key, val []byte }

// segmentBytes is the size, before compression, at which a segment ends. Stores would replicate writes of a megabyte as SSTables,
// which costs them flushes and compactions.
const segmentBytes = 512 << 10

// reuse returns an empty buffer with the memory of b, unless a very large row has inflated that.
func reuse(b []byte) []byte {
	if cap(b) > 4*segmentBytes {
		return nil
	}
	return b[:0]
}

// addWindow appends the transactions and schema changes of a window in log order.
func (a *appender) addWindow(ctx context.Context, win *window) (err error) {
	rows, err := win.rows()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.it.Close()) }()
	steps := win.schema.steps
	for rows.ok || len(steps) > 0 {
		if len(steps) > 0 && (!rows.ok || !rows.at.before(steps[0].txnOrder)) {
			if err := a.addStep(ctx, win, &steps[0]); err != nil {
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

// addStep appends the statements of a schema change, followed by its rows. They are committed together, because a writer of an
// earlier release could not continue between them.
func (a *appender) addStep(ctx context.Context, win *window, s *schemaStep) error {
	if s.change == nil {
		return nil
	}
	r := s.change.replay(s.schema)
	if !win.after.before(s.txnOrder) { // logged already, but a writer of an earlier release may have stopped before the rows
		earlier := SchemaChange{Filled: s.change.Filled}
		r = earlier.replay(s.schema)
	}
	for _, statement := range a.withRoot(r.Statements) {
		if err := a.addStatement(ctx, s.txnOrder, statement); err != nil {
			return err
		}
	}
	at := s.txnOrder
	at.Rows = true
	if !win.after.before(at) {
		return nil
	}
	a.undivided = true
	defer func() { a.undivided = false }()
	return a.addRows(ctx, at, func(yield func(*rawRow) error) error { return win.replayedRows(ctx, s, r, yield) })
}

// addStatement appends a statement to the current segment.
func (a *appender) addStatement(ctx context.Context, at txnOrder, statement *Statement) (err error) {
	t := segmentTxn{kind: kindStatement, commitTS: at.Commit}
	if t.contents, err = json.Marshal(statement); err != nil {
		return err
	}
	asRead, err := (&storedTxn{txn: &t, seq: a.next.Next}).transaction(Position{})
	if err != nil {
		return err
	}
	if t.size, err = a.size(ctx, asRead); err == nil {
		a.add(at, t)
	}
	return err
}

func (a *appender) size(ctx context.Context, t *Transaction) (uint64, error) {
	size, err := a.w.Sizer.Size(ctx, t)
	if err != nil {
		return 0, fmt.Errorf("transaction %d of the binary log: %w", t.Seq, err)
	}
	return size, nil
}

// addRows appends the transaction whose rows each yields. The rows are stored and measured in one pass.
func (a *appender) addRows(ctx context.Context, at txnOrder, each func(func(*rawRow) error) error) error {
	p := &pendingTxn{a: a, start: len(a.w.rows)}
	rows := func(ctx context.Context) iter.Seq2[*Row, error] {
		return a.w.dec.rows(func(yield func(*rawRow) error) error {
			return each(func(r *rawRow) error {
				if err := p.add(ctx, r); err != nil {
					return err
				}
				return yield(r)
			})
		})
	}
	size, err := a.size(ctx, &Transaction{Seq: a.next.Next, CommitTS: at.Commit, Rows: rows})
	if err == nil && len(p.chunk) > 0 {
		err = p.putChunk(ctx)
	}
	if err = errors.Join(err, p.writing.Wait()); err != nil {
		return err
	}
	if p.first != nil {
		a.set, a.more = p.firstSet, uint64(p.chunks)
		a.add(at, segmentTxn{kind: kindRows, size: size, contents: p.first})
		return a.flush(ctx)
	}
	if len(a.w.rows) > p.start {
		a.add(at, segmentTxn{kind: kindRows, size: size, contents: a.w.rows[p.start:]})
	}
	if len(a.w.rows) >= segmentBytes {
		return a.endSegment(ctx)
	}
	return nil
}

// pendingTxn collects the rows of the transaction that is appended next. They go to the current segment, until they would fill one.
// The transaction then starts its own segment, and its later chunks are written first. Readers do not see those until chunk 0 is
// committed.
type pendingTxn struct {
	a     *appender
	start int // offset of the rows in writer.rows

	first    []byte // chunk 0 of a large transaction; nil for a small one
	firstSet tableSet
	chunk    []byte // the later chunk that is being filled
	set      tableSet
	chunks   int // number of later chunks that are written or being written
	// writing writes one chunk while the next is filled. Until it has ended, it owns the writer's checkpoint and block.
	writing errgroup.Group
	spare   []byte // the buffer of that chunk
}

func (p *pendingTxn) add(ctx context.Context, r *rawRow) error {
	if p.first != nil {
		if p.chunk = p.set.appendRow(p.chunk, r); len(p.chunk) < segmentBytes {
			return nil
		}
		return p.putChunk(ctx)
	}
	a := p.a
	if a.w.rows = a.set.appendRow(a.w.rows, r); len(a.w.rows)-p.start < segmentBytes {
		return nil
	}
	p.first, p.firstSet = bytes.Clone(a.w.rows[p.start:]), a.set
	return a.endSegment(ctx)
}

// putChunk starts writing the chunk that has been filled, once the previous one is written.
func (p *pendingTxn) putChunk(ctx context.Context) error {
	if err := p.writing.Wait(); err != nil {
		return err
	}
	p.chunks++
	w, key := p.a.w, segmentKey(p.a.next.Next, p.chunks)
	seg := segment{tables: p.set.list, txns: []segmentTxn{{kind: kindRows, contents: p.chunk}}}
	p.chunk, p.spare, p.set = reuse(p.spare), p.chunk, tableSet{}
	p.writing.Go(func() error {
		val, err := seg.encode(&w.block)
		if err != nil {
			return err
		}
		return w.commit(ctx, *w.cp, func(txn *kvclient.Txn, _ *checkpoint) error { return putSegment(txn, key, val) })
	})
	return nil
}

// add appends a transaction to the current segment, and assigns its sequence number and positions.
func (a *appender) add(at txnOrder, t segmentTxn) {
	t.commitTS, t.startTS = at.Commit, at.Start
	if len(a.txns) == 0 {
		a.Position = a.next.Position
	}
	a.tables = a.set.list
	a.txns = append(a.txns, t)
	a.next.Next++
	a.next.Offset += t.size
	a.next.Last = at
}

// endSegment completes the current segment, so that the next transaction starts a new one.
func (a *appender) endSegment(ctx context.Context) error {
	if a.undivided {
		return a.seal()
	}
	return a.flush(ctx)
}

// seal moves the current segment to sealed, unless it is empty.
func (a *appender) seal() error {
	if len(a.txns) > 0 {
		val, err := a.encode(&a.w.block)
		if err != nil {
			return err
		}
		a.sealed = append(a.sealed, sealedSegment{segmentKey(a.next.Next-uint64(len(a.txns)), 0), val})
	}
	a.segment, a.set, a.w.rows = segment{}, tableSet{}, reuse(a.w.rows)
	return nil
}

// flush commits the pending segments together with the checkpoint after them. It rotates the file if that is full.
func (a *appender) flush(ctx context.Context) error {
	if err := a.seal(); err != nil {
		return err
	}
	full := a.next.Offset >= a.w.Settings().FileBytes && len(a.sealed) > 0
	err := a.w.commit(ctx, a.next, func(txn *kvclient.Txn, c *checkpoint) error {
		for _, s := range a.sealed {
			if err := putSegment(txn, s.key, s.val); err != nil {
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
		a.w.purgedAt = time.Time{}
	}
	a.next, a.sealed = *a.w.cp, nil
	return nil
}
