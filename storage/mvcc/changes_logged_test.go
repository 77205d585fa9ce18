package mvcc

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// changesIn returns the changes of the keys [first, end) in (from, to], and the scanner, which it has closed. It skips some
// keys for some timestamps.
func (q *queue) changesIn(snap storage.Snapshot, first, end int, from, to uint64) (list []Change, _ *ChangeScanner) {
	s, err := NewChangeScanner(snap, []byte(jobKey(first)), []byte(jobKey(end)), from, ReadOptions{TS: to})
	require.NoError(q, err)
	if to%3 == 0 {
		lower, upper := EncodeKey([]byte(jobKey(120))), EncodeKey([]byte(jobKey(180)))
		s.Skip = func(key []byte) ([]byte, bool) {
			return upper, string(lower) <= string(key) && string(key) < string(upper)
		}
	}
	for {
		c, ok, err := s.Next()
		if !ok {
			require.NoError(q, errors.Join(err, s.Close()))
			return list, s
		}
		list = append(list, c)
	}
}

// withoutLog is a snapshot whose iterators have no storage.VersionLog.
type withoutLog struct{ storage.Snapshot }

func (s withoutLog) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	it, err := s.Snapshot.NewIterator(o)
	return struct{ storage.Iterator }{it}, err
}

// compareChanges compares a scan with one that has no log, and reports whether it has used one.
func (q *queue) compareChanges(snap storage.Snapshot, first, end int, from, to uint64) (logged bool) {
	want, plain := q.changesIn(withoutLog{snap}, first, end, from, to)
	got, s := q.changesIn(snap, first, end, from, to)
	require.Equal(q, want, got, "keys [%d, %d), timestamps (%d, %d]", first, end, from, to)
	require.GreaterOrEqual(q, max(s.Newest(), from), plain.Newest())
	return s.unlogged == nil
}

// Only the first scan of a range steps over its old versions, also while more is written than the log holds.
func TestChangesCostOnlyTheirInterval(t *testing.T) {
	q := newQueue(t)
	q.write(WritePut, 0, 5000)
	for round := range 40 {
		q.write(WritePut, 0, 5000)
		q.write(WriteDelete, 7, 10)
		snap, from := q.snapshot(), q.ts-2
		if round == 0 {
			from = q.ts
		}
		list, s := q.changesIn(snap, 0, 5000, from, q.ts)
		require.NoError(t, snap.Close())
		if round > 0 {
			require.Len(t, list, 3)
			require.Zero(t, s.old)
		}
	}
}

func (q *queue) ingest(mods []storage.Modify) {
	w := q.store.Engine.NewTableWriter()
	for _, m := range mods {
		require.NoError(q, w.Put(m.CF, m.Key, m.Value))
	}
	tables, err := w.Finish()
	require.NoError(q, err)
	require.NoError(q, q.store.Engine.IngestTables(tables))
}

// replace replaces all records, as a raft snapshot does.
func (q *queue) replace(mods []storage.Modify) {
	require.NoError(q, q.store.Engine.Ingest(func(put func(storage.CF, []byte, []byte) error) (err error) {
		for _, m := range mods {
			err = errors.Join(err, put(m.CF, m.Key, m.Value))
		}
		return err
	}, []engine.Range{{CF: storage.CFWrite}}))
}

// Scans with and without the log agree, in old and new snapshots, through late commits, ingestions, deletions and flushes.
func TestLoggedChangesMatchScan(t *testing.T) {
	const keys = 300
	for seed := range uint64(2) {
		q, r, logged := newQueue(t), rand.New(rand.NewPCG(seed, 1)), 0
		q.ts = 100
		q.write(WritePut, 0, keys)
		older := q.snapshot()
		for range 400 {
			first := r.IntN(keys)
			end, recent := first+1+r.IntN(20), q.ts-uint64(r.IntN(8))
			switch n := r.IntN(60); {
			case n == 0:
				q.ingest(versionsOf(WritePut, recent, first, end))
			case n == 1:
				q.replace(versionsOf(WritePut, recent, 0, keys))
			case n == 2:
				q.apply([]storage.Modify{{Op: storage.OpDeleteRange, CF: storage.CFWrite, Key: EncodeKey([]byte(jobKey(first)))}})
			case n == 3:
				q.collectDeleted()
			case n == 4:
				require.NoError(t, q.store.Engine.Flush())
			case n < 15:
				q.apply(versionsOf(WritePut, recent, first, end))
			default:
				q.write([]WriteType{WritePut, WritePut, WriteDelete, WriteLock, WriteRollback}[r.IntN(5)], first, end)
			}
			now := q.snapshot()
			for _, snap := range []storage.Snapshot{now, older} {
				first, from := 20*r.IntN(keys/20), q.ts-uint64(r.IntN(16))
				if q.compareChanges(snap, first, first+20*(1+r.IntN(6)), from, from+uint64(r.IntN(20))) {
					logged++
				}
			}
			if r.IntN(4) == 0 {
				older, now = now, older
			}
			require.NoError(t, now.Close())
		}
		require.NoError(t, older.Close())
		require.Greater(t, logged, 100)
	}
}

// A log that starts during a commit has its versions.
func TestLogStartsDuringCommits(t *testing.T) {
	q := newQueue(t)
	for round := range 100 {
		first := 1000 * round
		q.write(WritePut, first, first+logAfterOld)
		from := q.ts
		var writer sync.WaitGroup
		writer.Go(func() { q.write(WritePut, first, first+200) })
		for logged := false; !logged; {
			snap := q.snapshot()
			logged = q.compareChanges(snap, first, first+1000, from+2, from+2)
			require.NoError(t, snap.Close())
		}
		writer.Wait()
		snap := q.snapshot()
		q.compareChanges(snap, first, first+1000, from, q.ts)
		require.NoError(t, snap.Close())
	}
}

// A consumer checks the range from the start of its queue to the job that it has found. That costs the same however many jobs
// were deleted before, and finds the deletes in its interval although they are in a dead span.
func TestChangesSkipConsumedKeys(t *testing.T) {
	const jobs, behind = 600, 40
	q := newQueue(t)
	q.write(WritePut, 0, jobs)
	for n := range jobs - 1 {
		q.write(WriteDelete, n, n+1)
		q.first(q.snapshot(), ReadOptions{TS: q.ts})
		snap := q.snapshot()
		list, s := q.changesIn(snap, 0, n+2, q.ts, TSMax-1)
		require.Empty(t, list)
		require.Less(t, s.old, 2*logAfterOld, "job %d", n)
		if n > behind {
			list, _ = q.changesIn(snap, 0, n+2, q.ts-2*behind, TSMax-1)
			require.Len(t, list, behind, "job %d", n)
		}
		require.NoError(t, snap.Close())
	}
}
