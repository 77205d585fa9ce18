package engine

import (
	"bytes"
	"errors"
	"slices"

	"github.com/scree-db/scree/storage"
)

// The commit of a large transaction deletes as many locks as it has keys. Each point tombstone would be inserted, flushed and
// compacted, and every scan of the lock family would step over it and the lock below it until then. A run of adjacent locks is
// therefore deleted by one range tombstone, which iterators skip with a seek.
//
// These tombstones do not count in Engine.RangeDeletions. Their locks are mostly in the memtable, so an early flush frees no disk
// space. It would only start a compaction of all tables that the memtable overlaps.

// lockRunMin is the number of adjacent locks from which a range tombstone is used. It is a variable for tests.
var lockRunMin = 1024

// DeleteLocks has the effect of Delete for each of keys in storage.CFLock. No other batch may change that family between the least
// and the greatest key until this one is committed.
func (b *Batch) DeleteLocks(keys [][]byte) {
	var runs [][2]int
	if len(keys) >= lockRunMin && !b.putsLocks && slices.IsSortedFunc(keys, bytes.Compare) {
		var err error
		if runs, err = b.e.adjacentLocks(keys); err != nil {
			b.e.log.Warn("cannot read locks; deleting them one by one", "err", err)
			runs = nil
		}
	}
	next := 0
	for _, run := range runs {
		for _, key := range keys[next:run[0]] {
			b.Delete(storage.CFLock, key)
		}
		next = run[1]
		b.deleteRange(storage.CFLock, keys[run[0]], successor(keys[next-1]))
	}
	for _, key := range keys[next:] {
		b.Delete(storage.CFLock, key)
	}
}

// successor returns the least key that is greater than key.
func successor(key []byte) []byte { return append(slices.Clip(key), 0) }

// adjacentLocks returns the long runs [from, to) of ascending keys that have no other lock between them.
func (e *Engine) adjacentLocks(keys [][]byte) (runs [][2]int, err error) {
	it, err := e.NewIterator(storage.IterOptions{CF: storage.CFLock, Lower: keys[0], Upper: successor(keys[len(keys)-1]), Once: true})
	if err != nil {
		return nil, err
	}
	from, valid := 0, it.First()
	for i, key := range keys {
		if valid && bytes.Compare(it.Key(), key) < 0 { // another lock ends the run
			if i-from >= lockRunMin {
				runs = append(runs, [2]int{from, i})
			}
			from, valid = i, it.SeekGE(key)
		}
		if valid && bytes.Equal(it.Key(), key) {
			valid = it.Next()
		}
	}
	if len(keys)-from >= lockRunMin {
		runs = append(runs, [2]int{from, len(keys)})
	}
	return runs, errors.Join(it.Error(), it.Close())
}
