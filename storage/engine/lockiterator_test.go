package engine

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A lockIterator moves like a plain one, whatever is written or forgotten before it is opened and between its moves.
func TestLockIteratorEqualsPlain(t *testing.T) {
	defer func(recent, page int) { recentLocksMax, lockPageKeys = recent, page }(recentLocksMax, lockPageKeys)
	recentLocksMax, lockPageKeys = 12, 2
	e, rng := openMem(t), rand.New(rand.NewPCG(1, 0))
	key := func() []byte { return []byte{'a' + byte(rng.IntN(10))} }
	b := e.NewBatch()
	change := func() {
		switch rng.IntN(60) {
		case 0:
			b.DeleteRange(storage.CFLock, key(), nil)
		case 1:
			e.presence.settle(&presenceChanges{missed: true})
		case 2, 3, 4, 5, 6, 7, 8, 9:
			require.NoError(t, e.Survey())
		}
		for range rng.IntN(3) {
			b.Apply([]storage.Modify{{Op: storage.Op(rng.IntN(2)), CF: storage.CFLock, Key: key()}})
		}
		require.NoError(t, b.Commit(false))
		b.Reset()
	}
	for range 2000 {
		s, o := e.NewSnapshot(), storage.IterOptions{CF: storage.CFLock}
		if rng.IntN(2) == 0 {
			o.Lower = key()
			o.Upper = []byte{o.Lower[0] + 1 + byte(rng.IntN(10))}
		}
		change()
		plain, err := s.NewIterator(o)
		require.NoError(t, err)
		o.FixedBounds = true
		it, err := s.NewIterator(o)
		require.NoError(t, err)
		for step := range 10 {
			change()
			at := key()
			value, err := get(s.view.snap, storage.CFLock, at, nil)
			require.NoError(t, err)
			require.False(t, value != nil && e.presence.absentIn(s.view.number, at))
			moves := []func(storage.Iterator) bool{
				storage.Iterator.First, storage.Iterator.Last,
				func(it storage.Iterator) bool { return it.SeekGE(at) }, func(it storage.Iterator) bool { return it.SeekLT(at) },
			}
			if step > 0 && plain.Valid() {
				next, prev := storage.Iterator.Next, storage.Iterator.Prev
				moves = append(moves[rng.IntN(4):][:1], next, next, prev, prev)
			}
			move := moves[rng.IntN(len(moves))]
			require.Equal(t, move(plain), move(it))
			if require.Equal(t, plain.Valid(), it.Valid()); plain.Valid() {
				require.Equal(t, plain.Key(), it.Key())
			}
		}
		require.NoError(t, errors.Join(plain.Close(), it.Close(), s.Close()))
	}
	require.NoError(t, b.Close())
}

// The tombstones between two locks are not read, also beside many locks in other ranges.
func TestLockIteratorSkipsTombstones(t *testing.T) {
	const keys, others = 5000, 1000
	e := openMem(t)
	require.NoError(t, e.Survey())
	b := e.NewBatch()
	for n := range keys + others {
		b.Put(storage.CFLock, numberedKey(n)[1:], nil)
		if n > 0 && n < keys-1 {
			b.Delete(storage.CFLock, numberedKey(n)[1:])
		}
	}
	require.NoError(t, errors.Join(b.Commit(false), b.Close()))
	s := e.NewSnapshot()
	it, err := s.NewIterator(storage.IterOptions{CF: storage.CFLock, Upper: numberedKey(keys)[1:], FixedBounds: true})
	require.NoError(t, err)
	require.Equal(t, []bool{true, true, false}, []bool{it.First(), it.Next(), it.Next()})
	require.Equal(t, []bool{true, true, false}, []bool{it.Last(), it.Prev(), it.Prev()})
	locks, ok := it.(*lockIterator)
	require.True(t, ok)
	require.Less(t, internalSteps(locks.it), 10)
	require.NoError(t, errors.Join(it.Close(), s.Close()))
}

// A survey does not keep locks that are deleted while it reads them.
func TestSurveyDropsDeletedLocks(t *testing.T) {
	e := openMem(t)
	e.presence.begin()
	b := e.NewBatch()
	b.Delete(storage.CFLock, []byte("a"))
	b.DeleteRange(storage.CFLock, []byte("b"), nil)
	require.NoError(t, errors.Join(b.Commit(false), b.Close()))
	e.presence.found([]byte("a"))
	e.presence.found([]byte("c"))
	e.presence.end(true)
	require.True(t, e.presence.none.Load())
}

// A survey proves nothing while a batch from before it is being committed: older views may have a lock that it has deleted.
func TestSurveyWaitsForEarlierBatches(t *testing.T) {
	e := openMem(t)
	require.NoError(t, e.Survey())
	var c presenceChanges
	e.presence.collect(&c, storage.OpDelete, []byte("a"), nil)
	e.presence.enter(&c)
	e.presence.settle(&presenceChanges{missed: true})
	require.NoError(t, e.Survey())
	require.False(t, e.Absent(storage.CFLock, []byte("a")))
	e.presence.settle(&c)
	require.NoError(t, e.Survey())
	require.True(t, e.Absent(storage.CFLock, []byte("a")))
}
