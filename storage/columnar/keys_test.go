package columnar

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/compress"
)

func drawKeys(t *rapid.T) [][]byte {
	prefix := rapid.SampledFrom([]string{"", "t", "t_table_r"}).Draw(t, "prefix")
	base, shift := rapid.Uint64().Draw(t, "base"), rapid.IntRange(0, 40).Draw(t, "shift")
	span := rapid.SampledFrom([]uint64{0, 255, 65535, 1<<32 - 1, math.MaxUint64}).Draw(t, "span")
	numbers := rapid.Map(rapid.Uint64Range(0, span), func(n uint64) []byte {
		return binary.BigEndian.AppendUint64([]byte(prefix), base+n<<shift)
	})
	strings := rapid.Map(rapid.SliceOfN(rapid.SampledFrom([]byte{0, 1, 0xff}), 1, 10), func(suffix []byte) []byte {
		return append([]byte(prefix), suffix...)
	})
	keys := rapid.SliceOfN(rapid.SampledFrom([]*rapid.Generator[[]byte]{numbers, numbers, strings, rapid.OneOf(numbers, strings)}).
		Draw(t, "form"), 1, 40).Draw(t, "keys")
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// The key column returns its keys, and finds any key where a binary search does.
func TestKeySearch(t *testing.T) {
	forms := map[string]bool{}
	rapid.Check(t, func(t *rapid.T) {
		keys := drawKeys(t)
		var builder blockBuilder
		builder.encoder.preferDictionary = rapid.Bool().Draw(t, "prefer a dictionary")
		for _, key := range keys {
			builder.keys.Append(key)
		}
		g, c := cachedSegment(builder.encode(), nil)
		block, err := g.keyBlock(c, 0, false, new(column.Buffer))
		require.NoError(t, err)
		forms[fmt.Sprint(block.packed != nil, block.numbers != nil, block.strings != nil)] = true
		probes := drawKeys(t)
		for row, key := range keys {
			require.Equal(t, key, block.appendKey(nil, row))
			next := bytes.Clone(key)
			next[len(next)-1]++
			probes = append(probes, key, next, append(slices.Clip(key), 0), key[:len(key)-1], key[:len(key)/2])
		}
		for _, probe := range probes {
			wantRow, wantFound := slices.BinarySearchFunc(keys, probe, bytes.Compare)
			row, found := block.search(probe)
			require.True(t, row == wantRow && found == wantFound, "%x: row %d, %t instead of %d, %t", probe, row, found, wantRow, wantFound)
		}
	})
	require.Len(t, forms, 3)
}

// cachedSegment returns a detached segment of one block, which exists only in the cache. Its columns are named by their kinds.
func cachedSegment(block *encodedBlock, kinds []column.Kind) (*segment, *cache) {
	c, file := newCache(math.MaxInt32), &segmentFile{}
	for i, raw := range block.columns {
		stored := &storedColumn{file: file, blocks: block.places[i : i+1], extents: make([]extent, 1)}
		if i > 0 {
			stored.key, stored.kind = ColumnKey(kinds[i-1].String()), kinds[i-1]
		}
		data := make([]byte, block.places[i].size, block.places[i].size+compress.Slack)
		if err := verifyAndExpand(data, raw); err != nil {
			panic(err)
		}
		c.put(&stored.extents[0], data)
		file.columns = append(file.columns, stored)
	}
	g := &segment{keyRange: newKeyRange(tableStart, tableEnd), base: base{blocks: new(blockIndex)}}
	g.blocks.add(block.rows, block.prefix, &block.marks)
	g.addFile(file)
	return g, c
}
