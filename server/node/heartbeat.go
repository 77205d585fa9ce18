package node

import (
	"context"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/raftstore"
)

const (
	heartbeatEvery   = 10 * time.Second
	heartbeatTimeout = 5 * time.Second
	// healthEvery is how often the store's health is looked at, whose changes the placement driver hears of at once.
	healthEvery = time.Second
)

// heartbeats reports the store's state to the placement driver, until it stops.
func (s *Store) heartbeats() {
	ticker := clock.NewTicker(healthEvery)
	defer ticker.Stop()
	var last time.Time
	var told raftstore.Health
	rescuing := false // more is to be done soon
	for {
		now, health := time.Now(), s.raft.Health()
		// A slow store repeats its report, which may be lost, or go to a placement driver that is about to resign.
		if now.Sub(last) >= heartbeatEvery || health.Differs(told) || health.Slow() || rescuing {
			plan, err := s.heartbeat(s.ctx, health)
			if refusal := s.member.Refused(err); refusal != nil {
				s.stopRefused(refusal)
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

// term returns the term that a region's group is in; ok is false if the region is not here.
func (s *Store) term(regionID uint64) (term uint64, ok bool) {
	r, ok := s.raft.Region(regionID)
	return r.Term, ok
}

func (s *Store) heartbeat(ctx context.Context, health raftstore.Health) (*pdpb.RecoveryPlan, error) {
	s.manager.Retain(s.term)
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(heartbeatTimeout))
	defer cancel()
	disk, err := diskUsage(s.opts.FS, s.opts.Dir)
	if err != nil {
		return nil, fmt.Errorf("disk space: %w", err)
	}
	if ctx, err = s.opts.demand.attach(ctx); err != nil {
		return nil, err
	}
	now, since := time.Now(), s.reported
	s.reported = now
	resp, err := s.opts.PD.StoreHeartbeat(ctx, &pdpb.StoreStats{
		StoreId: s.id, RegionCount: uint32(s.raft.Stats().RegionCount),
		Capacity: disk.TotalBytes, Available: disk.AvailBytes,
		UsedSize:  s.data.Metrics().DiskBytes + s.logs.Metrics().DiskBytes,
		SlowScore: health.SlowScore, IsBusy: health.Busy(), IsStopping: health.Leaving, DamagedRegionsId: health.Damaged,
		Interval:  &pdpb.TimeInterval{StartTimestamp: uint64(since.Unix()), EndTimestamp: uint64(now.Unix())},
		PeerStats: s.load.Report(now.Sub(since).Seconds(), s.leads),
	})
	return resp.GetRecoveryPlan(), err
}

// maintainDisk keeps space in reserve, and has columnar segments make room. It may hang with the disk.
func (s *Store) maintainDisk(ctx context.Context) {
	ticker := clock.NewTicker(healthEvery)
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
