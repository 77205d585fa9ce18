package columnar

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// boundedIngestion is an ingestion that knows its bounds, as one of the importer does.
type boundedIngestion struct {
	testWrite
	lower, upper []byte
}

func (w *boundedIngestion) Bounds() (lower, upper []byte) { return w.lower, w.upper }

// ingestRange ingests the keys intKey(from) to intKey(to-1) at ts, and returns the pairs.
func (f *fixture) ingestRange(from, to int, ts uint64) *kvbatch.Pairs {
	w := &boundedIngestion{testWrite{ingested: true}, versionKey(intKey(from), ts), append(versionKey(intKey(to-1), ts), 0)}
	pairs := new(kvbatch.Pairs)
	for i := from; i < to; i++ {
		value := fmt.Appendf(nil, "loaded %d%s", i, strings.Repeat("!", i%2*mvcc.ShortValueMax))
		pairs.Append(intKey(i), value)
		w.mods = append(w.mods, versionMods(intKey(i), value, ts, ts)...)
	}
	f.writeRows(w.mods)
	f.s.Applied(w)
	return pairs
}

// Segments are made from ingested pairs only if these are the whole snapshot of the range. Later writes go to their deltas.
func TestLoadIngested(t *testing.T) {
	type step func(f *fixture, ts uint64)
	other := func(f *fixture, ts uint64) { f.ingestRange(50, 51, ts) }
	update := func(f *fixture, _ uint64) { f.put(3, 4, "changed") }
	erase := func(f *fixture, _ uint64) {
		f.remove([]storage.Modify{rangeMod(storage.CFWrite, intKey(2), intKey(4))})
	}
	for name, c := range map[string]struct {
		beforeBegin, beforeIngestion, afterIngestion step
		err                                          error
		shape                                        string
	}{
		"alone":                     {shape: "BBBBB"},
		"update":                    {afterIngestion: update, shape: "PBBBB"},
		"earlier rows":              {beforeBegin: other, err: errNotEmpty, shape: "r"},
		"another ingestion first":   {beforeIngestion: other, err: ErrBusy, shape: "r"},
		"another ingestion second":  {afterIngestion: other, err: ErrBusy, shape: "r"},
		"a later ingestion first":   {beforeIngestion: func(f *fixture, _ uint64) { other(f, f.tick()) }, err: ErrBusy, shape: "r"},
		"a later ingestion second":  {afterIngestion: func(f *fixture, _ uint64) { other(f, f.tick()) }, shape: "BBBBP"},
		"erasure of a part of them": {afterIngestion: erase, err: ErrBusy, shape: "r"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTable(t, 0, Options{BlockRows: 5, SegmentBlocks: 2})
			ts := f.tick()
			run := func(s step) {
				if s != nil {
					s(f, ts)
				}
			}
			run(c.beforeBegin)
			b, err := f.s.Begin(tableStart, tableEnd, ts)
			require.NoError(t, err)
			snap := f.snapshot()
			err = b.ExpectIngestion(t.Context(), snap)
			require.NoError(t, snap.Close())
			run(c.beforeIngestion)
			pairs := f.ingestRange(0, 23, ts)
			run(c.afterIngestion)
			if err == nil {
				err = b.LoadIngested(t.Context(), pairs, LoadOptions{Columns: testColumns, Pacer: testPacer{}})
			}
			b.Close()
			require.ErrorIs(t, err, c.err)
			require.Equal(t, c.shape, f.shape(testColumns...))
			require.Equal(t, 23, pairs.Len())
		})
	}
}
