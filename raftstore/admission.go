package raftstore

import (
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// admission decides which writes may enter, before Pebble makes all of them wait and while there is room on the disk. A
// goroutine looks at the engines and keeps the flags; writes look at the flags.
//
//	disk        below the reserve: DiskFull, see diskspace.go. Where other stores have space, and soon the leaders,
//	            ServerIsBusy
//	level 0     too deep, or compactions far behind: ServerIsBusy. Reads suffer from both
//	memtables   nearly full: ServerIsBusy beyond an eighth of the usual queue, so that what waits for a stalled engine
//	            does not wait long
//
// Writes that delete are let in, but for the length of the queue: they end transactions that hold others up, and bring
// space back. Those of high priority, as in TiKV, are let in whenever there is space: they are few and small, like the leases of gateways,
// and would be late where bulk writes take each place in the queue as it gets free.
type admission struct {
	cfg *Config
	log *slog.Logger

	pending  atomic.Int64 // bytes of writes under way
	admitted atomic.Uint64
	strained atomic.Bool
	overload atomic.Pointer[string] // why writes are refused; nil: they are not
}

const (
	admissionInterval = 100 * time.Millisecond
	// spaceEvery is how many intervals pass between looks at the disk, if that has ample space: spaceAmple times the reserve.
	spaceEvery = 10
	spaceAmple = 4
	// movingFor is how long leaders are expected to take to leave a full disk.
	movingFor = 5 * time.Second
	// sublevelsMax is how deep level 0 may get. At this depth a read looks at as many tables there as in all the rest.
	sublevelsMax = 20
	debtBytesMax = 64 << 30
	// memTablesStrained is how full memory for memtables may get before the queue of writes is cut short.
	memTablesStrained = 0.75
	strainedShare     = 8
	// proposalBytes is what a write under way takes beside its payload.
	proposalBytes = 512
	// busyFor is how long clients are told to stay away.
	busyFor = 100 * time.Millisecond
)

// enter admits a write of so many bytes. It counts among those under way until what enter returned is taken off pending.
func (a *admission) enter(size int, mods []storage.Modify, priority kvrpcpb.CommandPri) (charged int64, err error) {
	urgent := priority == kvrpcpb.CommandPri_High
	if reason := a.overload.Load(); reason != nil && !urgent && !deletes(mods) {
		return 0, errServerIsBusy(*reason)
	}
	limit := a.cfg.PendingBytesMax
	if a.strained.Load() {
		limit /= strainedShare
	}
	n := int64(size) + proposalBytes
	if a.pending.Add(n) > limit && !urgent && a.pending.Load() > n { // one write, however large, has to get through
		a.pending.Add(-n)
		return 0, errServerIsBusy("too many writes are pending")
	}
	a.admitted.Add(1)
	return n, nil
}

// deletes reports whether a write removes something. A change of a commit map counts, because it removes locks.
func deletes(mods []storage.Modify) bool {
	for i := range mods {
		if mods[i].Op != storage.OpPut || mods[i].CF == storage.CFCommitMap {
			return true
		}
	}
	return false
}

// watch is the goroutine that looks at the engines: at their pressure only while writes come in.
func (s *Store) watch() {
	ticks, stop := s.clock.NewTicker(admissionInterval)
	defer stop()
	seen, ample := uint64(0), true
	for n := 0; ; n++ {
		if n%spaceEvery == 0 {
			s.updateProbedStores()
			s.repairs.checkDamage()
		}
		if !ample || n%spaceEvery == 0 {
			ample = s.health.checkDisk()
		}
		a := s.admission
		if admitted := a.admitted.Load(); admitted != seen || a.pending.Load() > 0 || a.strained.Load() || a.overload.Load() != nil {
			seen = admitted
			s.admission.judge(s.data.Pressure(), s.raftLog.Pressure())
		}
		select {
		case <-s.sup.stopping:
			return
		case <-ticks:
		}
	}
}

// judge sets the flags by the pressure on the two engines.
func (a *admission) judge(data, log engine.Pressure) {
	var reason *string
	for _, p := range []engine.Pressure{data, log} {
		switch {
		case p.Sublevels >= sublevelsMax:
			reason = &tooDeep
		case p.DebtBytes >= debtBytesMax:
			reason = &tooMuchDebt
		}
	}
	if was := a.overload.Swap(reason); reason != nil && was == nil {
		a.log.Warn("refusing writes", "reason", *reason)
	}
	a.strained.Store(max(data.MemTables, log.MemTables) >= memTablesStrained)
}

var (
	tooDeep     = "too many files in level 0 of the storage engine"
	tooMuchDebt = "too much pending compaction in the storage engine"
)
