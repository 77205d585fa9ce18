package node

import (
	"context"
	"math"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/admission"
)

// An unsafe recovery reports up to when the surviving replicas are complete. They know that from their safe timestamps, which are
// in memory. A node that survives alone has to restart for the recovery of its placement driver, so the store also saves the least
// of them. One timestamp for all replicas stays true through splits and merges, and for replicas that are copied later.

// completeInterval is how often the timestamp is saved.
const completeInterval = 5 * time.Second

// keepComplete saves the timestamp periodically, and a last time when ctx is done.
func (s *Store) keepComplete(ctx context.Context) {
	save := func() {
		if err := s.saveComplete(); err != nil {
			s.log.Warn("cannot save the time up to which the replicas are complete", "err", err)
		}
	}
	clock.Every(ctx, completeInterval, save)
	save()
}

func (s *Store) saveComplete() error {
	ts := leastSafeTS(s.raft.Regions())
	if ts == 0 {
		return nil
	}
	if saved, err := admission.LoadComplete(s.opts.FS, s.opts.Dir); err == nil && saved >= ts { // a damaged file is replaced
		return nil
	}
	if err := s.raft.SyncCommitted(); err != nil { // what is applied must survive a crash before the file claims it
		return err
	}
	return admission.SaveComplete(s.opts.FS, s.opts.Dir, ts)
}

// leastSafeTS returns the timestamp up to which all replicas have every commit, or 0 if that is unknown for one of them. The only
// replica of a region has everything, and does not count.
func leastSafeTS(replicas []raftstore.RegionStatus) uint64 {
	least := uint64(math.MaxUint64)
	for _, r := range replicas {
		if len(r.Region.GetPeers()) != 1 {
			least = min(least, r.SafeTS)
		}
	}
	if least == math.MaxUint64 {
		return 0
	}
	return least
}

// reportComplete has the placement driver record up to when this store's replicas of the regions have every commit.
func (s *Store) reportComplete(regions []*metapb.Region) error {
	saved, err := admission.LoadComplete(s.opts.FS, s.opts.Dir)
	if err != nil { // the recovery must go on, if need be without a time
		s.log.Warn("cannot read the time up to which the replicas are complete", "err", err)
	}
	return s.member.ReportComplete(s.ctx, max(saved, s.raft.CompleteTS(regions)))
}
