package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/raftstore"
)

// bootstrap makes the first region of a new cluster: durable here first, then known to the placement driver. A crash in
// between leaves a store with one region in a cluster without any, and the next start goes on from there. Where another store has made
// the first region, this one gives up its own, which nobody has seen.
func (s *Store) bootstrap(ctx context.Context, meta *metapb.Store) error {
	region, err := s.firstRegion(ctx)
	if err != nil {
		return err
	}
	err = s.opts.PD.Bootstrap(ctx, meta, region)
	if !pdclient.IsAlreadyBootstrapped(err) {
		return err
	}
	known, _, err := s.opts.PD.Region(ctx, nil)
	switch {
	case err != nil:
		return err
	case known == nil:
		return errors.New("the placement driver does not know the first region")
	case known.Id == region.Id:
		return nil
	}
	s.log.Info("cluster already bootstrapped by another store")
	return s.raft.Unbootstrap()
}

// hasServed reports whether the store has been a member of a bootstrapped cluster. It must then not create a first region, even
// for a placement driver that knows of none.
func (s *Store) hasServed() bool {
	c := s.directory.FullClaim()
	return s.raft.Bootstrapped() == nil && (c.Stamp.Run != 0 || c.Inventory.MaxID != 0)
}

// firstRegion is the one that an interrupted bootstrap has left, or a new one.
func (s *Store) firstRegion(ctx context.Context) (*metapb.Region, error) {
	if left := s.raft.Bootstrapped(); left != nil {
		return left, nil
	}
	id, err := s.opts.PD.AllocID(ctx, 2)
	if err != nil {
		return nil, err
	}
	region := &metapb.Region{
		Id: id, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1},
		Peers: []*metapb.Peer{{Id: id + 1, StoreId: s.ident.StoreID}},
	}
	return region, s.raft.Bootstrap(region)
}

const (
	heartbeatEvery   = 10 * time.Second
	heartbeatTimeout = 5 * time.Second
	// healthEvery is how often the store's health is looked at, whose changes the placement driver hears of at once.
	healthEvery = time.Second
)

// heartbeats tells the placement driver how the store is, until it stops.
func (s *Store) heartbeats() {
	ticker := time.NewTicker(healthEvery)
	defer ticker.Stop()
	var last time.Time
	var told raftstore.Health
	rescuing := false // more is to be done soon
	for {
		if now, health := time.Now(), s.raft.Health(); now.Sub(last) >= heartbeatEvery || health.Differs(told) || rescuing {
			plan, err := s.heartbeat(s.ctx, health)
			if s.stopIfRefused(err) {
				return
			}
			if rescuing = plan != nil; rescuing {
				s.applyRecoveryPlan(plan)
			}
			if err != nil && s.ctx.Err() == nil {
				s.log.Warn("store heartbeat failed", "err", err)
			}
			last, told = now, health
		}
		select {
		case <-s.ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// term tells the term that a region's group is in; ok is false if the region is not here.
func (s *Store) term(regionID uint64) (term uint64, ok bool) {
	r, ok := s.raft.Region(regionID)
	return r.Term, ok
}

func (s *Store) heartbeat(ctx context.Context, health raftstore.Health) (*pdpb.RecoveryPlan, error) {
	s.manager.Retain(s.term)
	ctx, cancel := context.WithTimeout(ctx, heartbeatTimeout)
	defer cancel()
	disk, err := diskSpace(s.opts.Dir)
	if err != nil {
		return nil, fmt.Errorf("disk space: %w", err)
	}
	now, since := time.Now(), s.reported
	s.reported = now
	resp, err := s.opts.PD.StoreHeartbeat(ctx, &pdpb.StoreStats{
		StoreId: s.ident.StoreID, RegionCount: uint32(s.raft.Stats().RegionCount),
		Capacity: disk.total, Available: disk.free,
		UsedSize:  s.data.Metrics().DiskBytes + s.logs.Metrics().DiskBytes,
		SlowScore: health.SlowScore, IsBusy: health.Busy(), IsStopping: health.Leaving, DamagedRegionsId: health.Damaged,
		Interval:  &pdpb.TimeInterval{StartTimestamp: uint64(since.Unix()), EndTimestamp: uint64(now.Unix())},
		PeerStats: s.load.Report(now.Sub(since).Seconds(), s.leads),
	})
	return resp.GetRecoveryPlan(), err
}

// maintainDisk keeps space in reserve, and has columnar segments make room. It may hang with the disk.
func (s *Store) maintainDisk(ctx context.Context) {
	ticker := time.NewTicker(healthEvery)
	defer ticker.Stop()
	for {
		if err := s.disk.MaintainReserve(); err != nil {
			s.log.Warn("cannot adjust the reserved disk space", "err", err)
		}
		s.columns.Relieve()
		s.columns.Save()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// onOrder carries out what the placement driver wants of a region.
func (s *Store) onOrder(order *pdpb.RegionHeartbeatResponse) { s.raft.Operator(order) }
