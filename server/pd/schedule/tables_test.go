package schedule_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/schedule"
)

// The rows of the model's table have consecutive handles and one KiB each.
const (
	modelTable  = 70
	rowsPerMiB  = 1024
	tableRegion = 2 // the ID of the table's first region
)

func rowKey(handle int64) []byte {
	return memcmp.AppendBytes(nil, tablekey.AppendRecordKey(nil, modelTable, tablekey.IntHandle(handle)))
}

// fillTable creates a table with regions of the given sizes in MiB, and a region on either side of it.
func (m *model) fillTable(sizes ...uint64) {
	m.fill(len(sizes)+2, func() uint64 { return mebibyte })
	m.regions = cluster.NewRegions()
	bounds, rows := [][]byte{nil}, int64(0)
	for i, size := range sizes {
		bounds, rows = append(bounds, rowKey(rows)), rows+int64(size)*rowsPerMiB
		m.actual[uint64(tableRegion+i)].Size = size * mebibyte
	}
	bounds = append(bounds, rowKey(rows), nil)
	for id, r := range m.actual {
		r.Meta.StartKey, r.Meta.EndKey = bounds[id-1], bounds[id]
		m.regions.Put(r)
	}
}

// handleOf returns the handle in a bound of a region of the table.
func (m *model) handleOf(bound []byte) int64 {
	key, _, err := memcmp.DecodeBytes(bound, nil)
	require.NoError(m, err)
	handle, err := tablekey.DecodeIntHandle(key[len(key)-tablekey.IntHandleLen:])
	require.NoError(m, err)
	return handle
}

func (m *model) middleKey(r *metapb.Region) []byte {
	return rowKey((m.handleOf(r.StartKey) + m.handleOf(r.EndKey)) / 2)
}

// tableLeaders returns the leader's store of each region of the table, and the largest share that a store leads.
func (m *model) tableLeaders() (leaders map[uint64]uint64, most float64) {
	leaders = map[uint64]uint64{}
	led, total := map[uint64]float64{}, 0.0
	for id, r := range m.actual {
		if len(r.Meta.StartKey) > 0 && len(r.Meta.EndKey) > 0 {
			leaders[id] = r.Leader.StoreId
			led[r.Leader.StoreId] += float64(r.Size)
			total += float64(r.Size)
		}
	}
	for _, bytes := range led {
		most = max(most, bytes/total)
	}
	return leaders, most
}

func (m *model) runFor(d time.Duration) {
	for range int(d / time.Second) {
		m.round()
	}
}

// Each store comes to lead about an equal part of a large table, with few splits. Merging and general balancing leave that alone.
func TestLargeTableIsSpread(t *testing.T) {
	for _, stores := range []uint64{3, 6} {
		eachSeed(t, func(m *model) {
			m.s = schedule.New(config(8))
			for id := range stores {
				m.join(id+1, 100*gibibyte)
			}
			m.fillTable(260, 310, 30)
			m.runFor(15 * time.Minute)
			leaders, most := m.tableLeaders()
			require.LessOrEqual(m, most, 1.15/float64(stores))
			require.LessOrEqual(m, len(leaders), 3*int(stores))
			m.runFor(15 * time.Minute)
			later, _ := m.tableLeaders()
			require.Equal(m, leaders, later)
			m.requireFullyReplicated()
		})
	}
}

// Regions that are too small to split still spread, although each exceeds an equal share.
func TestSmallRegionsOfTableAreSpread(t *testing.T) {
	m := newModel(t, 1)
	for id := range uint64(6) {
		m.join(id+1, 100*gibibyte)
	}
	m.fillTable(12, 12, 12)
	m.runFor(3 * time.Minute)
	_, most := m.tableLeaders()
	require.InDelta(t, 1.0/3, most, 0.01)
}

// A table is not split if it is small, or if no other store may lead a part of it.
func TestTableIsNotSplitInVain(t *testing.T) {
	for size, evicted := range map[uint64][]uint64{30: nil, 300: {2, 3}} {
		m := newModel(t, 1)
		for id := range uint64(3) {
			m.join(id+1, 100*gibibyte)
		}
		m.s.Steer(schedule.Steering{Evicted: evicted})
		m.fillTable(size)
		m.runFor(2 * time.Minute)
		require.Len(t, m.actual, 3)
	}
}
