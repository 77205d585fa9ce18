package raftstore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestApplyBottlenecks(t *testing.T) {
	for _, c := range []struct {
		name  string
		loops int
		busy  []float64 // of the first loops
		bytes []uint64  // of the regions 1, 2 and so on, which are in the first loop
		want  []uint64
	}{
		{"saturated loop", 16, []float64{0.8, 0.3}, []uint64{10, 30}, []uint64{2}},
		{"loop with time to spare", 16, []float64{0.6}, []uint64{10}, nil},
		{"two cores", 2, []float64{1}, []uint64{10}, nil},
		{"all loops stalled", 4, []float64{1, 1, 1, 1}, []uint64{10}, nil},
		{"no dominant region", 16, []float64{1}, []uint64{10, 10, 11, 10, 10}, nil},
		{"no writes", 16, []float64{1}, []uint64{0}, nil},
	} {
		s := &Store{router: &router{regions: newRegistry()}}
		for range c.loops {
			s.applyLoops = append(s.applyLoops, new(applyLoop))
		}
		addPeer := func(id uint64, loop int) { s.regions.add(&peer{regionID: id, apply: s.applyLoops[loop]}) }
		for i := range c.bytes {
			addPeer(uint64(i+1), 0)
		}
		addPeer(100, 1)
		s.regions.get(1).traffic.Add(1000) // before the measurement
		m := s.NewApplyMonitor()
		interval := func() []uint64 {
			for i, share := range c.busy {
				s.applyLoops[i].busy.Add(int64(share * float64(time.Second)))
			}
			for i, bytes := range c.bytes {
				s.regions.get(uint64(i + 1)).traffic.Add(bytes)
			}
			return m.Bottlenecks(time.Second)
		}
		require.Empty(t, interval(), c.name)
		s.regions.get(100).traffic.Add(1000)
		require.Equal(t, c.want, interval(), c.name)
		require.Empty(t, m.Bottlenecks(time.Second), "%s, then idle", c.name)
	}
}
