package node

import (
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage/kvclient"
)

// upgradePoll is how often a store checks whether all stores have been upgraded.
const upgradePoll = 10 * time.Second

// awaitUpgrade waits until all stores run a release that supports SST ingestion and long write records, which were introduced
// together. After that, large writes are replicated as SSTables, and rows of ordinary length are stored inline in their write
// records.
func (s *Store) awaitUpgrade() {
	for {
		stores, err := s.opts.PD.Stores(s.ctx)
		if err == nil && kvclient.KnowIngestion(stores) {
			s.upgraded.Store(true)
			return
		}
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(upgradePoll):
		}
	}
}

// format6Version is the first wire version that knows mvcc.Delta and ingested locks. The garbage collection of older stores would
// delete the bases of deltas, and their cache of lock keys would miss such locks.
const format6Version = "8.5.6"

// versionGate guards a kind of data that older stores must never get. It opens once the placement driver keeps such stores out of
// the cluster. That is asked for only when the gate is first needed, so a cluster without such data still admits them.
type versionGate struct {
	version string
	wanted  chan struct{} // capacity 1
	open    atomic.Bool
}

func (g *versionGate) isOpen() bool {
	if g.open.Load() {
		return true
	}
	select {
	case g.wanted <- struct{}{}:
	default:
	}
	return false
}

// openOnDemand returns when the gate is open or the store stops.
func (s *Store) openOnDemand(g *versionGate) {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-g.wanted:
		}
		err := s.opts.PD.RaiseMinStoreVersion(s.ctx, g.version)
		if err == nil {
			g.open.Store(true)
			return
		}
		s.log.Debug("cannot raise the minimum store version", "version", g.version, "err", err)
		if clock.Sleep(s.ctx, upgradePoll) != nil {
			return
		}
	}
}
