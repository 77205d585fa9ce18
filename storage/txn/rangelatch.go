package txn

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/storage"
)

// rangeLatches order the commands on keys and the deletions of ranges, which cannot name their keys. The end of a pending span
// counts as such a deletion, and so does the grant of range locks.
//
// A command writes records that depend on what it has read: a write record on the long value of its lock, a delta on its base. If a
// range were deleted between the command's snapshot and its write, the record would outlive what it depends on. So of a command and
// a deletion with a key in common, the later one waits until the write of the earlier one is applied.
//
// Every wait is for an earlier entry, and a command enters when it has all its other latches. Waits therefore cannot form a cycle,
// and neither side starves.
type rangeLatches struct {
	mu        sync.Mutex                       // serializes the changes of deletions
	deletions atomic.Pointer[[]*rangeDeletion] // that have begun and not ended; the slice is never changed
	shards    [latchShards]commandList
	resume    func(context.Context) // see ManagerOptions.Resume
	onWait    func()                // if not nil, called before a deletion waits for commands
}

// rangeDeletion is the deletion of ascending ranges of user keys. An empty end is no bound.
type rangeDeletion struct {
	ranges []storage.ReadRange
	done   chan struct{}
}

// covers reports whether one of the ascending keys is in the ranges.
func (d *rangeDeletion) covers(keys [][]byte) bool {
	for _, r := range d.ranges {
		i, _ := slices.BinarySearchFunc(keys, r.Start, bytes.Compare)
		if keys = keys[i:]; len(keys) == 0 || within(keys[0], r.Start, r.End) {
			return len(keys) > 0
		}
	}
	return false
}

// commandList has some of the commands that have entered.
type commandList struct {
	mu      sync.Mutex
	entries []*rangeEntry
}

// rangeEntry is the place of a command. While it is in a list, the list's mutex guards it.
type rangeEntry struct {
	list    *commandList // nil: the command has not entered
	index   int          // in list.entries
	keys    [][]byte
	earlier []*rangeDeletion
	left    chan struct{} // made by the first deletion that waits for the command
}

// enter adds a command with ascending user keys, and waits for earlier deletions of them. hash chooses the list. The caller calls
// leave, also after an error.
func (l *rangeLatches) enter(ctx context.Context, e *rangeEntry, hash uint64, keys [][]byte) error {
	list := &l.shards[hash%latchShards]
	list.mu.Lock()
	earlier := l.current()
	*e = rangeEntry{list: list, index: len(list.entries), keys: keys, earlier: earlier}
	list.entries = append(list.entries, e)
	list.mu.Unlock()
	for _, d := range earlier {
		if d.covers(keys) {
			if err := l.await(ctx, d.done); err != nil {
				return err
			}
		}
	}
	return nil
}

// leave removes the command, if it has entered.
func (e *rangeEntry) leave() {
	list := e.list
	if list == nil {
		return
	}
	list.mu.Lock()
	defer list.mu.Unlock()
	n := len(list.entries) - 1
	last := list.entries[n]
	list.entries[e.index], last.index = last, e.index
	list.entries[n], list.entries = nil, list.entries[:n]
	if e.left != nil {
		close(e.left)
	}
	*e = rangeEntry{}
}

// acquire returns when no command on a key of the range is in progress, and keeps new ones waiting until release is called.
func (l *rangeLatches) acquire(ctx context.Context, start, end []byte) (release func(), err error) {
	return l.acquireAll(ctx, []storage.ReadRange{{Start: start, End: end}})
}

// acquireAll is acquire for ascending ranges.
func (l *rangeLatches) acquireAll(ctx context.Context, ranges []storage.ReadRange) (release func(), err error) {
	d := &rangeDeletion{ranges, make(chan struct{})}
	l.update(func(all []*rangeDeletion) []*rangeDeletion { return append(all, d) })
	release = func() {
		l.update(func(all []*rangeDeletion) []*rangeDeletion {
			return slices.DeleteFunc(all, func(other *rangeDeletion) bool { return other == d })
		})
		close(d.done)
	}
	for i := range l.shards {
		for _, left := range l.shards[i].before(d) {
			if l.onWait != nil {
				l.onWait()
			}
			if err := l.await(ctx, left); err != nil {
				release()
				return nil, err
			}
		}
	}
	return release, nil
}

// before returns a channel for each command that d has to wait for.
func (list *commandList) before(d *rangeDeletion) (left []chan struct{}) {
	list.mu.Lock()
	defer list.mu.Unlock()
	for _, e := range list.entries {
		if d.covers(e.keys) && !slices.Contains(e.earlier, d) {
			if e.left == nil {
				e.left = make(chan struct{})
			}
			left = append(left, e.left)
		}
	}
	return left
}

func (l *rangeLatches) current() []*rangeDeletion {
	if all := l.deletions.Load(); all != nil {
		return *all
	}
	return nil
}

// update replaces the deletions with the result of change, which receives a copy.
func (l *rangeLatches) update(change func([]*rangeDeletion) []*rangeDeletion) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := change(slices.Clone(l.current()))
	l.deletions.Store(&all)
}

func (l *rangeLatches) await(ctx context.Context, event <-chan struct{}) error {
	select {
	case <-event:
		l.resume(ctx)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
