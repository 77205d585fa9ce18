package engine

import (
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
)

// This file sizes blocks, tables and levels. None of it is part of the format: a reader accepts tables of any shape.

const (
	// blockBytes is the size of the blocks that flushes and compactions write. A look-up that misses the cache reads and expands a
	// whole block. Half the size would cost typical rows a tenth of their compression, and make a scan a quarter slower.
	// Pebble allocates each block that a scan reads, and enters it in the cache.
	blockBytes = 16<<10 - blockOverhead
	// blockOverhead leaves room for Pebble's header of a cached block, within the same size class of Go's allocator.
	blockOverhead = 512
	indexBytes    = 32<<10 - blockOverhead
	filterBitsKey = 10

	// The base level is the first below level 0. It holds baseMemTables memtables, within these bounds.
	baseMemTables              = 4
	baseBytesMin, baseBytesMax = 16 << 20, 128 << 20
	// baseTables is the number of tables in a full base level. Their size doubles from level to level.
	baseTables = 8
	// sublevelsMax bounds the flushes that level 0 collects. A read may have to search each of them.
	sublevelsMax = 2
	// sublevelsBehind is how many more it may have before a second compaction starts.
	sublevelsBehind = 2
)

// shapeLevels sizes the levels in proportion to the memtables.
//
// With random keys, each compaction of level 0 rewrites the whole base level. Level 0 therefore collects flushes until they amount
// to about half of that level. Large memtables do so at once. Data that is deleted soon does not wait, because only a compaction
// returns its space.
func (o Options) shapeLevels(po *pebble.Options) {
	base := min(max(baseMemTables*o.MemTableBytes, baseBytesMin), baseBytesMax)
	sublevels := min(max(base/(2*o.MemTableBytes), 1), sublevelsMax)
	if o.Uncompressed {
		base, sublevels = baseBytesMax, 1
	}
	po.LBaseMaxBytes = base
	po.L0CompactionThreshold = 2 * int(sublevels) // Pebble counts each sublevel twice
	po.Experimental.L0CompactionConcurrency = int(sublevels) + sublevelsBehind
	// A flush makes one table of each family: a single table that overlaps with nothing moves down as it is, several are
	// rewritten.
	po.FlushSplitBytes, po.TargetFileSizes[0] = 2*o.MemTableBytes, o.MemTableBytes
	for i := 1; i < len(po.TargetFileSizes); i++ {
		po.TargetFileSizes[i] = base / baseTables << (i - 1)
	}
	for i := range po.Levels {
		compression := o.compression(i == len(po.Levels)-1)
		po.Levels[i] = pebble.LevelOptions{
			BlockSize:      blockBytes,
			IndexBlockSize: indexBytes,
			FilterPolicy:   bloom.FilterPolicy(filterBitsKey),
			Compression:    func() *sstable.CompressionProfile { return compression },
		}
	}
}
