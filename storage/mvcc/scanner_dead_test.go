package mvcc

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// queue is a store with numbered keys.
type queue struct {
	*testing.T
	store *storagetest.Store
	ts    uint64 // of the last write
}

func newQueue(t *testing.T) *queue { return &queue{T: t, store: storagetest.New(t)} }

func jobKey(n int) string { return fmt.Sprintf("job%06d", n) }

func versionsOf(kind WriteType, ts uint64, from, to int) (mods []storage.Modify) {
	w := Write{Type: kind, StartTS: ts - 1}
	if kind == WritePut {
		w.ShortValue = fmt.Append(nil, ts)
	}
	for n := from; n < to; n++ {
		mods = append(mods, storage.Modify{CF: storage.CFWrite, Key: VersionKey(EncodeKey([]byte(jobKey(n))), ts), Value: w.Append(nil)})
	}
	return mods
}

func (q *queue) apply(mods []storage.Modify) {
	require.NoError(q, q.store.Write(q.Context(), storage.Region{ID: storagetest.RegionID}, mods, storage.WriteOptions{}))
}

// write commits a version of the keys [from, to).
func (q *queue) write(kind WriteType, from, to int) {
	q.ts += 2
	q.apply(versionsOf(kind, q.ts, from, to))
}

func (q *queue) snapshot() storage.Snapshot {
	snap, err := q.store.Snapshot(q.Context(), storage.Region{ID: storagetest.RegionID}, storage.ReadOptions{})
	require.NoError(q, err)
	return snap
}

// first returns the first visible key, and the number of versions that were read for it. It closes snap.
func (q *queue) first(snap storage.Snapshot, o ReadOptions) (key string, versions int) {
	s, err := NewScanner(snap, nil, nil, o)
	require.NoError(q, err)
	found, _, _, err := s.Next()
	require.NoError(q, err)
	key, versions = string(found), s.Stats().TotalKeys
	require.NoError(q, s.Close())
	require.NoError(q, snap.Close())
	return key, versions
}

// The next job costs the same however many were deleted before it: in both directions, with a write between each snapshot and its
// scan, and for readers that are a few commits behind.
func TestDeletedKeysAreSkipped(t *testing.T) {
	const deleted, jobs, behind = 2000, 3000, 5
	for _, desc := range []bool{false, true} {
		q, place := newQueue(t), func(n int) int { return n }
		if desc {
			place = func(n int) int { return jobs - 1 - n }
		}
		q.write(WritePut, 0, jobs)
		old := q.ts
		for n := range deleted + 300 {
			q.write(WriteDelete, place(n), place(n)+1)
			if n < deleted {
				continue
			}
			for _, lag := range []int{0, behind} {
				snap := q.snapshot()
				q.apply(versionsOf(WriteRollback, 1, jobs, jobs+1))
				key, versions := q.first(snap, ReadOptions{TS: q.ts - 2*uint64(lag), Desc: desc})
				require.Equal(t, jobKey(place(n+1-lag)), key)
				if n > deleted+2*behind {
					require.Less(t, versions, 100, "job %d, %d commits behind", n, lag)
				}
			}
		}
		key, _ := q.first(q.snapshot(), ReadOptions{TS: old, Desc: desc})
		require.Equal(t, jobKey(place(0)), key)
	}
}

// collectDeleted removes all versions of the keys whose newest one is a delete, as garbage collection does.
func (q *queue) collectDeleted() {
	snap := q.snapshot()
	it, err := snap.NewIterator(storage.IterOptions{CF: storage.CFWrite})
	require.NoError(q, err)
	var mods []storage.Modify
	current, deleted := "", false
	for ok := it.First(); ok; ok = it.Next() {
		if key := string(it.Key()[:len(it.Key())-tsSize]); key != current {
			current, deleted = key, WriteType(it.Value()[0]) == WriteDelete
		}
		if deleted {
			mods = append(mods, storage.Modify{Op: storage.OpDelete, CF: storage.CFWrite, Key: slices.Clone(it.Key())})
		}
	}
	require.NoError(q, errors.Join(it.Close(), snap.Close()))
	q.apply(mods)
}

// withoutSpans is a snapshot whose scans read every version.
type withoutSpans struct{ storage.Snapshot }

func (s withoutSpans) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	it, err := s.Snapshot.NewIterator(o)
	return struct{ storage.Iterator }{it}, err
}

// Scans of old and new views return the same with and without dead spans, whatever is written between them.
func TestDeadSpansChangeNoResult(t *testing.T) {
	const keys = 300
	for seed := range uint64(5) {
		q, rng := newQueue(t), rand.New(rand.NewPCG(seed, 0))
		views := []storage.Snapshot{q.snapshot()}
		for range 400 {
			from := rng.IntN(keys)
			switch rng.IntN(16) {
			case 0:
				q.write(WriteDelete, from, min(from+rng.IntN(keys), keys))
			case 1, 2:
				q.write([]WriteType{WritePut, WritePut, WriteLock, WriteRollback}[rng.IntN(4)], from, from+1)
			case 3: // a commit below the timestamps of earlier scans, as at a lagging follower
				q.apply(versionsOf(WritePut, max(q.ts, 4)-1, from, from+1))
			case 4:
				q.ts += 2
				m := versionsOf(WritePut, q.ts, from, from+1)[0]
				require.NoError(t, q.store.Engine.Ingest(func(put func(storage.CF, []byte, []byte) error) error {
					return put(m.CF, m.Key, m.Value)
				}, nil))
			case 5: // a lock that hides a row from some readers
				q.write(WritePut, from, from+1)
				l, key := Lock{Type: LockDelete, StartTS: 1, Primary: []byte("p")}, EncodeKey([]byte(jobKey(from)))
				q.apply([]storage.Modify{{Op: storage.OpDeleteRange, CF: storage.CFLock}, {CF: storage.CFLock, Key: key, Value: l.Append(nil)}})
			case 6, 7, 8:
				views = append(views, q.snapshot())
			case 9: // rows with many versions
				for range nearSteps + 2 {
					q.write(WritePut, from, from+3)
				}
			case 10:
				q.collectDeleted()
			}
			snap := views[max(len(views)-1-rng.IntN(3), 0)]
			o := ReadOptions{TS: q.ts - min(q.ts, rng.Uint64N(3)*rng.Uint64N(10)), Desc: rng.IntN(2) == 0}
			o.AccessLocks = []uint64{rng.Uint64N(2)}
			start, end := jobKey(rng.IntN(keys)/2), jobKey(keys-rng.IntN(keys)/2)
			want, _ := scanAll(t, withoutSpans{snap}, start, end, o)
			rows, _ := scanAll(t, snap, start, end, o)
			require.Equal(t, want, rows, "seed %d", seed)
			require.Equal(t, want, scanBatches(t, snap, start, end, o, 3), "seed %d", seed)
		}
		for _, snap := range views {
			require.NoError(t, snap.Close())
		}
	}
}

// A key that is put into a dead span is found by each view that has it, also while other scans report the span.
func TestDeadSpansBesideWrites(t *testing.T) {
	q, done := newQueue(t), make(chan struct{})
	q.write(WriteDelete, 0, 200)
	var scans sync.WaitGroup
	for _, desc := range []bool{false, true} {
		scans.Go(func() {
			for ok := true; ok; {
				select {
				case <-done:
					return
				default:
				}
				snap, o := q.snapshot(), ReadOptions{TS: TSMax, Desc: desc}
				rows, _ := scanAll(t, snap, "", "", o)
				want, _ := scanAll(t, withoutSpans{snap}, "", "", o)
				ok = assert.True(t, slices.Equal(want, rows), "%v, want %v", rows, want) && assert.NoError(t, snap.Close())
			}
		})
	}
	for n := range 2000 {
		key := n * 37 % 200
		q.write(WritePut, key, key+1)
		q.write(WriteDelete, key, key+1)
	}
	close(done)
	scans.Wait()
}

// A scan reads the locks of another transaction only as far as it gets, and finds one that blocks it among any number of ignored
// ones.
func TestIgnoredLocksAreReadLazily(t *testing.T) {
	const keys = 10 * lockLookahead
	for _, blocking := range []int{1, lockLookahead - 1, lockLookahead, lockLookahead + 1, keys / 2, keys - lockLookahead, keys - 2} {
		q := newQueue(t)
		q.write(WritePut, 0, keys)
		var mods []storage.Modify
		for n := range keys {
			l := Lock{Type: LockPessimistic, StartTS: 1, ForUpdateTS: 1, Primary: []byte("p")}
			if n == blocking {
				l = Lock{Type: LockDelete, StartTS: 1, Primary: []byte("p")}
			}
			mods = append(mods, storage.Modify{CF: storage.CFLock, Key: EncodeKey([]byte(jobKey(n))), Value: l.Append(nil)})
		}
		q.apply(mods)
		snap := q.snapshot()
		for _, desc := range []bool{false, true} {
			o := ReadOptions{TS: q.ts, Desc: desc, AccessLocks: []uint64{1}}
			s, err := NewScanner(snap, nil, nil, o)
			require.NoError(t, err)
			_, _, _, err = s.Next()
			require.NoError(t, errors.Join(err, s.Close()))
			require.LessOrEqual(t, s.locks.seen, lockLookahead)

			rows, _ := scanAll(t, snap, "", "", o)
			require.Len(t, rows, keys-1)
			require.NotContains(t, fmt.Sprint(rows), jobKey(blocking))
			require.Equal(t, rows, scanBatches(t, snap, "", "", o, 7))
			var locked *LockedError
			require.ErrorAs(t, CheckLocks(snap, nil, nil, nil, ReadOptions{TS: q.ts}), &locked)
			changes, err := NewChangeScanner(snap, nil, nil, 0, ReadOptions{TS: q.ts})
			require.NoError(t, err)
			_, _, err = changes.Next()
			require.ErrorAs(t, err, &locked)
			require.NoError(t, changes.Close())
		}
		require.NoError(t, snap.Close())
	}
}

// A check for scattered keys reads their locks, and not those between them.
func TestCheckLocksSeeks(t *testing.T) {
	const keys, stride, blocking = 1000, 100, 700
	q := newQueue(t)
	var mods []storage.Modify
	for n := range keys {
		l := Lock{Type: LockPut, StartTS: 1, Primary: []byte("p")}
		if n == blocking {
			l.StartTS = 2
		}
		mods = append(mods, storage.Modify{CF: storage.CFLock, Key: EncodeKey([]byte(jobKey(n))), Value: l.Append(nil)})
	}
	q.apply(mods)
	snap := q.snapshot()
	defer func() { require.NoError(t, snap.Close()) }()
	for first, blocked := range map[int]bool{0: true, 1: false, stride - 1: false} {
		read := 0
		err := CheckLocks(snap, nil, nil, func(key []byte) []byte {
			read++
			for n := first; n < keys; n += stride {
				if jobKey(n) >= string(key) {
					return []byte(jobKey(n))
				}
			}
			return nil
		}, ReadOptions{TS: 10, AccessLocks: []uint64{1}})
		_, locked := errors.AsType[*LockedError](err)
		require.Equal(t, blocked, locked, "from %d: %v", first, err)
		require.LessOrEqual(t, read, 2*keys/stride+1)
	}
}
