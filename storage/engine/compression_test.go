package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// The bottom level searches longer for matches in text that repeats, and not in random digits.
func TestBottomLevelCompressionFollowsTheData(t *testing.T) {
	if !sstable.FastestCompression.UsesMinLZ() {
		return // there is only one level of compression
	}
	const rows, rowBytes = 24_000, 192
	for numbers, want := range map[int64]bool{1e11: false, 1e3: true} {
		e, random := openTables(t, vfs.NewMem()), rand.New(rand.NewPCG(1, 2))
		for range 2 { // the second compaction rewrites the table of the first
			commit(t, e, func(b *Batch) {
				for i := range rows {
					value := make([]byte, 0, rowBytes)
					for len(value) < rowBytes {
						value = fmt.Appendf(value, "%011d-", random.Int64N(numbers))
					}
					b.Put(storage.CFWrite, tableKey(i), value)
				}
			})
			require.NoError(t, e.Flush())
			require.NoError(t, e.Compact(t.Context(), storage.CFWrite, nil, nil))
		}
		levels, err := e.db.SSTables(pebble.WithProperties())
		require.NoError(t, err)
		stats := levels[len(levels)-1][0].Properties.CompressionStats
		require.Equal(t, want, strings.Contains(stats, "MinLZ2"), "numbers below %d: %s", numbers, stats)
		require.NoError(t, e.Close())
	}
}
