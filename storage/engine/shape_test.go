package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// Level 0 collects at least a quarter of the base level that its compaction rewrites, whatever the size of the memtables.
func TestLevelsAreInProportion(t *testing.T) {
	for size := int64(2 << 20); size <= defaultMemTableBytes; size += 1 << 20 {
		po := Options{MemTableBytes: size}.withDefaults().pebbleOptions()
		sublevels := int64(po.L0CompactionThreshold / 2)
		require.GreaterOrEqual(t, 4*sublevels*size, po.LBaseMaxBytes, "memtables of %d bytes", size)
		require.LessOrEqual(t, sublevels, int64(sublevelsMax))
		log := Options{MemTableBytes: size, Uncompressed: true}.withDefaults().pebbleOptions()
		require.Equal(t, 2, log.L0CompactionThreshold, "a log returns its space at once")
	}
}

// An ingested table has small blocks unless they would cost space. It has all pairs either way.
func TestIngestedBlocksFitTheRows(t *testing.T) {
	const rows = 4000
	random := rand.NewChaCha8([32]byte{})
	values := make([][200]byte, rows)
	for i := range values {
		_, err := random.Read(values[i][:])
		require.NoError(t, err)
	}
	for distinct, want := range map[int]int{rows: blockBytes, 20: largeBlockBytes} {
		e := openTables(t, vfs.NewMem())
		w := e.NewTableWriter()
		for i := range rows {
			require.NoError(t, w.Put(storage.CFWrite, tableKey(i), values[i%distinct][:]))
		}
		require.Equal(t, want, w.byCF[0].w.options.BlockSize)
		tables, err := w.Finish()
		require.NoError(t, err)
		i := 0
		require.NoError(t, e.EachPair(tables[0], func(_ storage.CF, key, value []byte) error {
			require.Equal(t, fmt.Sprint(tableKey(i), values[i%distinct][:]), fmt.Sprint(key, value))
			i++
			return nil
		}))
		require.Equal(t, rows, i)
		require.NoError(t, e.Close())
	}
}

// Keys that are out of order fail the table, whether they are held back or not.
func TestTableWriterRefusesDisorder(t *testing.T) {
	e := openTables(t, vfs.NewMem())
	defer func() { require.NoError(t, e.Close()) }()
	for _, size := range []int{1, fitAfterBytes} {
		w := e.NewTableWriter()
		require.NoError(t, w.Put(storage.CFWrite, tableKey(2), nil))
		put := w.Put(storage.CFWrite, tableKey(1), make([]byte, size))
		_, err := w.Finish()
		require.ErrorContains(t, errors.Join(put, err), "order", size)
	}
}
