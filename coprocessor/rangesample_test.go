package coprocessor

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage"
)

// keySizes is a fake snapshot that only estimates sizes. Each key has bytesOfKey bytes.
type keySizes struct {
	storage.Snapshot
	keys []string // encoded, ascending
}

const bytesOfKey = 1000

func (k keySizes) ApproximateBytes(_ storage.CF, start, end []byte) (uint64, error) {
	from, _ := slices.BinarySearch(k.keys, string(start))
	to, _ := slices.BinarySearch(k.keys, string(end))
	return uint64(max(to-from, 0)) * bytesOfKey, nil
}

// A sample has about the requested fraction of the data and covers the whole range, for dense, clustered and random keys.
func TestRangeSampleIsEvenlySpread(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	const rows = 200_000
	for name, handle := range map[string]func(i int) int64{
		"dense":    func(i int) int64 { return int64(i) },
		"clusters": func(i int) int64 { return int64(i/20_000)<<40 + int64(i%20_000) },
		"random":   func(int) int64 { return random.Int64() },
	} {
		t.Run(name, func(t *testing.T) {
			snap := keySizes{}
			for i := range rows {
				snap.keys = append(snap.keys, string(memcmp.AppendBytes(nil, memcmp.AppendInt64(tablekey.RecordPrefix(5), handle(i)))))
			}
			slices.Sort(snap.keys)
			all := tablekey.RecordRange(5)
			const part = 0.1
			p, err := sampleRanges(snap, []*coprocessor.KeyRange{{Start: all.Start, End: all.End}}, part)
			require.NoError(t, err)
			require.EqualValues(t, rows*bytesOfKey, p.all)
			require.InEpsilon(t, part*float64(p.all), p.read, 0.5)

			read, tenths := uint64(0), map[int]bool{}
			for _, kr := range p.ranges {
				from, _ := slices.BinarySearch(snap.keys, string(memcmp.AppendBytes(nil, kr.Start)))
				to, _ := slices.BinarySearch(snap.keys, string(memcmp.AppendBytes(nil, kr.End)))
				read += uint64(to-from) * bytesOfKey
				tenths[from*10/rows] = true
			}
			require.Equal(t, read, p.read, "sampled ranges must have the reported size")
			require.Len(t, tenths, 10)
			halves := p.halves()
			require.Len(t, halves, 2)
			require.Equal(t, len(p.ranges), len(halves[0])+len(halves[1]))
		})
	}
}

// A small range is read completely.
func TestSmallRangeIsNotSampled(t *testing.T) {
	snap := keySizes{keys: []string{string(memcmp.AppendBytes(nil, memcmp.AppendInt64(tablekey.RecordPrefix(5), 1)))}}
	all := tablekey.RecordRange(5)
	ranges := []*coprocessor.KeyRange{{Start: all.Start, End: all.End}}
	p, err := sampleRanges(snap, ranges, 0.01)
	require.NoError(t, err)
	require.Equal(t, ranges, p.ranges)
	require.Len(t, p.halves(), 1)
	require.EqualValues(t, 1, p.scaleFactor())
}
