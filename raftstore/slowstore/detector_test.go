package slowstore

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	step  = 10 * time.Millisecond
	never = 24 * time.Hour
)

// fixture runs detectors with the IDs 1, 2 and so on in simulated time.
type fixture struct {
	now       time.Duration
	detectors []*Detector
	// latency and load are by store. A packet takes the greater latency of its two stores, or that of their link.
	latency   map[uint64]time.Duration
	links     map[[2]uint64]time.Duration
	load      map[uint64]Load
	eachRound func()
	packets   int // sent so far
	arrivals  map[time.Duration][]func()
	verdicts  map[uint64][]Verdict // the last ones of each store
}

func newFixture(stores int) *fixture {
	f := &fixture{
		detectors: make([]*Detector, stores), latency: map[uint64]time.Duration{}, links: map[[2]uint64]time.Duration{},
		load: map[uint64]Load{}, eachRound: func() {}, arrivals: map[time.Duration][]func(){}, verdicts: map[uint64][]Verdict{},
	}
	for i := range uint64(stores) {
		f.start(i + 1)
	}
	f.run(5)
	return f
}

func (f *fixture) start(id uint64) {
	var peers []uint64
	for i := range uint64(len(f.detectors)) {
		if i+1 != id {
			peers = append(peers, i+1)
		}
	}
	f.detectors[id-1] = New(id, uint64(f.now), "node")
	f.detectors[id-1].SetPeers(peers)
}

func (f *fixture) clock() time.Time { return time.Unix(0, int64(f.now)) }

func (f *fixture) send(from uint64, packets []Packet) {
	f.packets += len(packets)
	for _, p := range packets {
		at := f.now + max(step, f.latency[from], f.latency[p.To], f.links[[2]uint64{from, p.To}])
		f.arrivals[at] = append(f.arrivals[at], func() { f.send(p.To, f.detectors[p.To-1].Receive(f.clock(), from, p.Data)) })
	}
}

// run advances the time, and returns the stores that any verdict has named meanwhile.
func (f *fixture) run(seconds time.Duration) []uint64 {
	named := map[uint64]bool{}
	for end := f.now + seconds*time.Second; f.now < end; f.now += step {
		for _, deliver := range f.arrivals[f.now] {
			deliver()
		}
		if delete(f.arrivals, f.now); f.now%Interval != 0 {
			continue
		}
		f.eachRound()
		for _, d := range f.detectors {
			load := f.load[d.self]
			load.Slowdown = 1
			out, slow := d.Round(f.clock(), load)
			f.send(d.self, out)
			f.verdicts[d.self] = slow
			for _, v := range slow {
				named[v.Store] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(named))
}

// Faults of one store make it slow. Load, distance and faults that cannot be attributed to it do not.
func TestVerdicts(t *testing.T) {
	const long = 100 * time.Millisecond
	for name, test := range map[string]struct {
		change func(*fixture)
		slow   []uint64
	}{
		"slow link": {func(f *fixture) { f.latency[1] = long }, []uint64{1}},
		"cut off":   {func(f *fixture) { f.latency[1] = never }, []uint64{1}},
		"slow disk": {func(f *fixture) { f.load[1] = Load{Sync: long} }, []uint64{1}},
		"repeated pauses": {func(f *fixture) {
			f.eachRound = func() { f.latency[1] = 5*long - f.now%(2*time.Second) }
		}, []uint64{1}},
		"busy and cut off": {func(f *fixture) { f.load[1] = Load{CPU: time.Second}; f.run(1); f.latency[1] = never }, []uint64{1}},
		"one pause": {change: func(f *fixture) {
			end := f.now + 15*long
			f.eachRound = func() { f.latency[1] = end - f.now }
		}},
		"one broken link": {change: func(f *fixture) { f.links[[2]uint64{1, 2}] = never }},
		"distant":         {change: func(f *fixture) { f.latency[1] = long; f.start(1) }},
		"busy":            {change: func(f *fixture) { f.latency[1], f.load[1] = long, Load{CPU: long / 2} }},
		"all links slow": {change: func(f *fixture) {
			for _, d := range f.detectors {
				f.latency[d.self] = long
			}
		}},
		"sends bulk data": {change: func(f *fixture) {
			f.latency[1], f.eachRound = 3*long, func() {
				for _, d := range f.detectors {
					d.RecordData(1, 1<<20)
				}
			}
		}},
		"receives bulk data": {change: func(f *fixture) {
			f.latency[1], f.eachRound = 3*long, func() {
				for _, d := range f.detectors {
					f.detectors[0].RecordData(d.self, 1<<20)
				}
			}
		}},
	} {
		for _, stores := range []int{2, 3, 4, 5, 6, 7, 13} {
			f := newFixture(stores)
			if test.change(f); stores == 2 {
				require.Empty(t, f.run(30), "%s: neither of two stores can be blamed", name)
				continue
			}
			require.Equal(t, test.slow, f.run(6), "%s, %d stores", name, stores)
			require.Equal(t, test.slow, f.run(30), "%s, %d stores", name, stores)
			require.Len(t, f.verdicts[2], len(test.slow), "%s, %d stores", name, stores)
		}
	}
}

// Peers that hear few of the other reports learn the verdict from the slow store, and also its end.
func TestVerdictReachesSeparateGroups(t *testing.T) {
	f := newFixture(5)
	for id, other := range map[uint64]uint64{2: 3, 3: 2, 4: 5, 5: 4} {
		f.detectors[id-1].SetPeers([]uint64{1, other})
	}
	f.latency[1] = 100 * time.Millisecond
	f.run(8)
	for id := range uint64(5) {
		require.Len(t, f.verdicts[id+1], 1, "store %d", id+1)
	}
	f.latency[1] = 0
	f.run(15)
	require.Empty(t, f.run(5))
}

// A store in a large cluster sends no more packets than one in a small cluster, and a slow store is still found.
func TestTrafficIsBounded(t *testing.T) {
	packetsOfEach := func(f *fixture) int {
		f.run(30)
		f.packets = 0
		require.Empty(t, f.run(20))
		return f.packets / len(f.detectors)
	}
	small, large := newFixture(probesPerRound+1), newFixture(20*probesPerRound+1)
	require.Equal(t, packetsOfEach(small), packetsOfEach(large))
	require.Equal(t, 1, small.detectors[0].Pace(2))
	require.Equal(t, 20, large.detectors[0].Pace(2))
	large.latency[1] = time.Second
	stalled := large.run(1)
	clear(large.latency)
	require.Empty(t, append(stalled, large.run(10)...), "one late probe must not stand for the following rounds")
	large.latency[1] = 100 * time.Millisecond
	require.Equal(t, []uint64{1}, large.run(8))
}

// The slow store and its peers agree. It recovers after a probation, which is longer after a relapse.
func TestRecovery(t *testing.T) {
	f := newFixture(3)
	secondsToRecover := func() (n int) {
		f.load[1] = Load{Sync: time.Second}
		f.run(6)
		require.Equal(t, []Verdict{{Store: 1, Name: "node"}}, f.verdicts[1])
		require.Equal(t, []Verdict{{Store: 1, Name: "node", Disk: true}}, f.verdicts[2])
		for clear(f.load); len(f.run(1)) > 0; n++ {
			require.Less(t, n, 60)
		}
		return n
	}
	first := secondsToRecover()
	require.Equal(t, first+5, secondsToRecover())
	f.run(200)
	require.Equal(t, first, secondsToRecover())
}

// A verdict ends when the store is needed, restarts, or returns to a release without probes, and when its latency is old.
func TestVerdictEnds(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"another store dies": func(f *fixture) { f.latency[3] = never },
		"restart":            func(f *fixture) { f.start(1) },
		"two hours":          func(f *fixture) { f.run(7200) },
		"downgrade": func(f *fixture) {
			f.latency[1], f.eachRound = never, func() {
				for _, d := range f.detectors {
					d.RecordHeartbeat(1)
				}
			}
		},
	} {
		f := newFixture(3)
		f.latency[1] = 100 * time.Millisecond
		require.Equal(t, []uint64{1}, f.run(6), name)
		change(f)
		f.run(11)
		require.NotContains(t, f.run(10), uint64(1), name)
	}
}
