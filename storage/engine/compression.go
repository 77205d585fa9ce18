package engine

import (
	"math"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
)

// compression returns the profile of a level. The bottom level has most of the data and is rewritten least often, so it searches
// longer for matches, unless spanPolicy objects. That recovers the space that small blocks lose.
func (o Options) compression(bottom bool) *sstable.CompressionProfile {
	if o.Uncompressed {
		return sstable.NoCompression
	}
	profile := *sstable.FastestCompression
	if bottom && profile.UsesMinLZ() { // Snappy, on arm64, has no levels
		const minLZBalanced = 2
		profile.DataBlocks.Level, profile.ValueBlocks.Level = minLZBalanced, minLZBalanced
	}
	return &profile
}

// compressiblePercent is the size to which a table must have shrunk to count as compressible. In other data, such as random digits,
// the longer search finds only short matches, which double the time to write and to read a block.
const compressiblePercent = 66

// spanPolicy decides how flushes and compactions write their tables. It is safe for concurrent use.
type spanPolicy struct {
	db atomic.Pointer[pebble.DB] // nil while the database is being opened, and if it is not compressed
}

// at returns the policy for the keys from start to end.
//
// It gives each family tables of its own. Families are written side by side, so tables that held several would overlap with all
// others: rows that arrive in the order of their keys, whose tables can go down the levels as they are, would be rewritten on each.
func (p *spanPolicy) at(start []byte) (policy pebble.SpanPolicy, end []byte, err error) {
	if len(start) == 0 || start[0] == math.MaxUint8 {
		return policy, nil, nil
	}
	end = []byte{start[0] + 1}
	compressible, err := p.isCompressible(start, end)
	return pebble.SpanPolicy{PreferFastCompression: !compressible}, end, err
}

// sampleBytesMin is the size from which a table says something about its neighbours. It also keeps a simulation's small tables
// independent of their statistics, which Pebble loads in the background.
const sampleBytesMin = 1 << 20

// isCompressible judges by the first large table of the bottom level in a range, which a compaction from there rewrites. It reads
// no file.
func (p *spanPolicy) isCompressible(start, end []byte) (bool, error) {
	db := p.db.Load()
	if db == nil {
		return false, nil
	}
	levels, err := db.SSTables(pebble.WithKeyRangeFilter(start, end))
	if err != nil {
		return false, err
	}
	for _, t := range levels[len(levels)-1] {
		if t.Size >= sampleBytesMin {
			return t.Size*100 <= (t.TableStats.RawKeySize+t.TableStats.RawValueSize)*compressiblePercent, nil
		}
	}
	return false, nil
}
