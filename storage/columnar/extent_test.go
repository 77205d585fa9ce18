package columnar

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// readBlocks reads the column "value" of all blocks once, and returns the cache's hits and size, and the first error.
func (f *fixture) readBlocks() (hits uint64, cached int64, err error) {
	p := f.plan(tableScan(f.clock, "value"))
	defer p.Close()
	before := f.s.Stats().CacheHits
	var buf Buffer
	for _, b := range p.Spans[0].Blocks {
		if _, err = b.Column(0, &buf); err != nil {
			break
		}
	}
	after := f.s.Stats()
	return after.CacheHits - before, after.CacheBytes, err
}

func TestSecondScanFillsCache(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	f.loadAll("value")
	for scan, want := range []uint64{0, 3, 4} {
		hits, cached, err := f.readBlocks()
		require.NoError(t, err)
		require.Equal(t, want, hits, "scan %d", scan)
		require.Equal(t, scan > 0, cached > 0, "scan %d", scan)
	}
	require.Equal(t, "BBBB", f.shape("value"))

	f.put(6, 7, "second")
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	hits, _, err := f.readBlocks()
	require.NoError(t, err)
	require.EqualValues(t, 4, hits, "a merge keeps a cached column cached")
}

func TestDamagedExtentIsNotCached(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	f.loadAll("value")
	_, _, err := f.readBlocks()
	require.NoError(t, err)
	f.damageFirstBlock(f.s.segments[0].columns["value"])
	_, cached, err := f.readBlocks()
	require.ErrorIs(t, err, ErrDamaged)
	require.Zero(t, cached)
}

// A patched column may alias the block that was read into the buffer, so reading another block must invalidate it.
func TestBufferAlternatesBetweenUncachedBlocks(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5, CacheMax: 1, DeltaMax: 1 << 20})
	f.put(0, 5, "other")
	f.loadAll("value")
	f.put(6, 7, "second")
	scan := tableScan(f.clock, "value")
	p := f.plan(scan)
	defer p.Close()
	rows, buffers := f.expectedRows(scan), make([]Buffer, 1)
	for _, n := range []int{1, 0, 1, 1, 2} {
		f.checkBlock(p.Spans[0].Blocks[n], scan.Columns, rows[5*n:][:5], buffers)
	}
}

// Repeated scans of a column that exceeds the cache keep the same part of it, until other scans need the memory.
func TestCacheIsStableUnderLargeScans(t *testing.T) {
	const blocks = 200
	f := newTable(t, 5*blocks, Options{BlockRows: 5, SegmentBlocks: blocks, CacheMax: 10_000, DeltaMax: 1 << 20})
	f.loadAll("value", "key")
	entries := func(scans int, key ColumnKey) []*cached {
		for range scans {
			f.shape(key)
		}
		return slices.Clone(f.s.cache.pools[classGeneral].entries)
	}
	first := entries(3, "value")
	require.True(t, slices.Equal(first, entries(5, "value")), "the cache has replaced entries")
	hits, size, err := f.readBlocks()
	require.NoError(t, err)
	require.Greater(t, size, int64(9000))
	require.Greater(t, hits, uint64(blocks/2))

	entries(6, "key")
	require.True(t, f.s.segments[0].columns["key"].isCached())
	require.False(t, f.s.segments[0].columns["value"].isCached())
}

// Extents that are no longer read give way at the second scan of another table, however few others have missed meanwhile.
func TestUnusedExtentsAgeByHits(t *testing.T) {
	c := &cache{max: 100 * sampledEntries}
	unused, hot, next := make([]extent, sampledEntries-1), make([]extent, 1), make([]extent, sampledEntries-1)
	scan := func(extents []extent, times int) {
		for i := range times * len(extents) {
			e := &extents[i%len(extents)]
			if e.blocks = 1; c.get(&e.slot) == nil && e.countMiss(c) && c.admits(e.class, 100, e.missed.Load()) {
				c.put(e, make([]byte, 100))
			}
		}
	}
	scan(hot, 2)
	scan(unused, 2)
	scan(hot, 100)
	scan(next, 1)
	scan(make([]extent, 20), 1)
	scan(hot, 1)
	scan(next, 1)
	for i := range next {
		require.NotNil(t, next[i].slot.Load(), i)
	}
}

// Text replaces only text once it has its share, although the cache has room.
func TestCacheLimitsText(t *testing.T) {
	c := &cache{max: 1000, textMax: 300}
	extents := make([]extent, 12)
	offer := func(e *extent) {
		if c.admits(e.class, 100, c.clock()) {
			c.put(e, make([]byte, 100))
		}
	}
	for i := range extents {
		if i >= 4 {
			extents[i].class = classText
		}
		offer(&extents[i])
	}
	require.EqualValues(t, 400, c.pools[classGeneral].bytes)
	require.EqualValues(t, 300, c.pools[classText].bytes)
	require.NotNil(t, extents[11].slot.Load(), "unused text is replaced")
	require.True(t, c.hasRoom(classGeneral, 100))
	require.False(t, c.hasRoom(classText, 100))
	c.max = 0
	c.relieve()
	require.Zero(t, c.size())
}

func TestOnlyCompressedTextIsLimited(t *testing.T) {
	for want, columns := range map[extentClass][]*storedColumn{
		classText: {{kind: column.Bytes, blocks: []blockPlace{{length: 50_000, size: 200_000}}}},
		classGeneral: {
			{kind: column.Bytes, blocks: []blockPlace{{length: 200_000, size: 200_000}}}, // vectors
			{kind: column.Bytes, blocks: []blockPlace{{length: 1000, size: 4200}}},       // dictionary codes
			{kind: column.Decimal128, blocks: []blockPlace{{length: 10_000, size: 65_600}}},
		},
	} {
		(&segmentFile{columns: columns}).divide(1 << 30)
		for _, c := range columns {
			require.Equal(t, want, c.extents[0].class, "%v %v", c.kind, c.blocks)
		}
	}
}
