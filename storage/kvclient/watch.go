package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
)

// Change is a committed write of one key.
type Change struct {
	Key []byte
	// Value is nil if the key was deleted, and OldValue is nil if it did not exist.
	Value, OldValue []byte
	CommitTS        uint64
}

// WatchBatch is one step of a Watch.
type WatchBatch struct {
	// Changes are ordered by commit timestamp, and by key within one. They belong to the receiver.
	Changes []Change
	// ResolvedTS is the timestamp up to which all changes have been yielded. A new Watch from it resumes after this batch.
	ResolvedTS uint64
}

const (
	// watchInterval is the pause between two reads of a Watch that has caught up.
	watchInterval = 100 * time.Millisecond
	// watchBytesMax bounds the changes that a Watch buffers to sort them.
	watchBytesMax = 32 << 20
)

// errWatchWindow stops the read of a time window that has too many changes.
var errWatchWindow = errors.New("too many changes in the window")

// Watch yields the changes of the transactional keys in r that were committed after fromTS, until ctx ends or an error occurs. A
// batch without changes only advances ResolvedTS.
//
// A batch holds whole transactions, unless one changes more than 32 MiB in r. Such a transaction comes in several batches, in no
// particular key order, and ResolvedTS passes it after the last one; a Watch that resumes in between gets all of it again.
//
// Watch does not hold back garbage collection. It ends with a *GCTooEarlyError if it falls behind the safe point.
func (c *Client) Watch(ctx context.Context, r KeyRange, fromTS uint64) iter.Seq2[WatchBatch, error] {
	return func(yield func(WatchBatch, error) bool) {
		w := &watcher{c: c, ranges: []KeyRange{r}, resolved: fromTS, bytesMax: watchBytesMax, yield: yield}
		if err := w.run(ctx); !errors.Is(err, errWatchStopped) {
			yield(WatchBatch{}, err)
		}
	}
}

// errWatchStopped says that the consumer of a Watch has stopped.
var errWatchStopped = errors.New("the watch was stopped")

type watcher struct {
	c        *Client
	ranges   []KeyRange
	resolved uint64
	bytesMax int
	yield    func(WatchBatch, error) bool
}

func (w *watcher) run(ctx context.Context) error {
	for {
		now, err := w.c.TS(ctx)
		if err != nil {
			return err
		}
		for to := now; w.resolved < now; {
			if to, err = w.readUpTo(ctx, to); err != nil {
				return err
			}
			if to <= w.resolved {
				to = now
			}
		}
		if err := w.c.opts.Sleep(ctx, watchInterval); err != nil {
			return err
		}
	}
}

// readUpTo yields the changes in (w.resolved, to]. If they are too many, it yields nothing and returns the end of a shorter window.
func (w *watcher) readUpTo(ctx context.Context, to uint64) (next uint64, err error) {
	var changes []Change
	size := 0
	err = w.c.Changes(ctx, w.ranges, w.resolved, to, func(rows []*cdcpb.Event_Row) error {
		for _, row := range rows {
			changes = append(changes, changeOf(row))
			size += len(row.Key) + len(row.Value) + len(row.OldValue) + changeOverhead
		}
		if size > w.bytesMax {
			return errWatchWindow
		}
		return nil
	})
	if err != nil && !errors.Is(err, errWatchWindow) {
		return 0, err
	}
	slices.SortFunc(changes, func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.CommitTS, b.CommitTS), bytes.Compare(a.Key, b.Key))
	})
	if err == nil {
		return to, w.emit(changes, to)
	}
	if to == w.resolved+1 {
		return to, w.streamTransaction(ctx, to)
	}
	// The window ends before the median of the changes seen, or at it if nothing can precede it.
	return max(changes[len(changes)/2].CommitTS-1, w.resolved+1), nil
}

// changeOverhead is the memory of a buffered change besides its key and values.
const changeOverhead = 80

// streamTransaction yields the changes with the commit timestamp ts as they arrive. Changes calls back from other goroutines, and
// an iterator must yield from its own.
func (w *watcher) streamTransaction(ctx context.Context, ts uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	batches := make(chan []Change)
	var readErr error
	go func() {
		defer close(batches)
		readErr = w.c.Changes(ctx, w.ranges, ts-1, ts, func(rows []*cdcpb.Event_Row) error {
			changes := make([]Change, len(rows))
			for i, row := range rows {
				changes[i] = changeOf(row)
			}
			select {
			case batches <- changes:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	}()
	defer func() {
		cancel()
		for range batches { //nolint:revive // waits for the goroutine
		}
	}()
	for changes := range batches {
		if err := w.emit(changes, ts-1); err != nil {
			return err
		}
	}
	if readErr != nil {
		return readErr
	}
	return w.emit(nil, ts)
}

func (w *watcher) emit(changes []Change, resolved uint64) error {
	w.resolved = resolved
	if !w.yield(WatchBatch{Changes: changes, ResolvedTS: resolved}, nil) {
		return errWatchStopped
	}
	return nil
}

func changeOf(row *cdcpb.Event_Row) Change {
	c := Change{Key: row.Key, CommitTS: row.CommitTs}
	if row.OpType != cdcpb.Event_Row_DELETE {
		c.Value = row.Value
	}
	if len(row.OldValue) > 0 {
		c.OldValue = row.OldValue
	}
	return c
}
