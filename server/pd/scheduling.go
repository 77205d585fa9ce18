package pd

import (
	"context"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/schedule"
)

// scheduling is the part of Core that runs the schedule.Scheduler on the cluster state and returns operators for region leaders.
// The Core's lock serializes all calls to the scheduler.
type scheduling struct {
	*known
	scheduler *schedule.Scheduler
	cfg       Config
	overrides setting.Overrides // see overrides.go
	allocID   func(ctx context.Context, count uint32) (uint64, error)
}

func newScheduling(k *known, cfg Config, allocID func(context.Context, uint32) (uint64, error)) scheduling {
	return scheduling{known: k, cfg: cfg, allocID: allocID, scheduler: schedule.New(cfg.scheduler())}
}

func (c Config) scheduler() schedule.Config {
	return schedule.Config{
		MaxReplicas: c.MaxReplicas, OperatorTimeout: c.OperatorTimeout, SplitMergeInterval: c.SplitMergeInterval,
		MaxMergeRegionSize: c.MaxMergeRegionSize, MergeScheduleLimit: c.MergeScheduleLimit,
	}
}

// view returns the current cluster state. It is valid only while the lock is held.
func (s scheduling) view() *cluster.View {
	return &cluster.View{
		Now: s.now(), Stores: s.stores, Regions: s.regions, MaxStoreDownTime: s.cfg.MaxStoreDownTime,
		LocationLabels: s.cfg.LocationLabels,
		Places:         s.placement.places, Loads: s.loads, Affinities: s.affinities,
	}
}

func (s scheduling) newID(ctx context.Context) schedule.NewID {
	return func() (uint64, error) { return s.allocID(ctx, 1) }
}

// schedule returns the next operator step for a region that has just sent a heartbeat.
func (s scheduling) schedule(ctx context.Context, r *cluster.Region) (*pdpb.RegionHeartbeatResponse, error) {
	return s.scheduler.Next(s.view(), r, s.newID(ctx))
}

// forgetRegions drops the operators and load statistics of regions that no longer exist.
func (s scheduling) forgetRegions(regions []uint64) {
	for _, id := range regions {
		s.scheduler.Forget(id)
		s.loads.Drop(id)
		s.affinities.Drop(id)
	}
}

// Order is an operator step and the store to send it to.
type Order = schedule.Order

// Patrol checks the next batch of regions in key order, regardless of heartbeats, and returns operator steps for them.
func (s scheduling) Patrol(ctx context.Context) ([]Order, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.scheduler.Patrol(s.view(), s.newID(ctx))
}

// Regroup forms and places the groups of regions that are written together, if that is due. Calls must not overlap.
func (s *scheduling) Regroup() {
	s.scheduler.Regroup(func(step func(*cluster.View)) {
		s.mu.Lock()
		defer s.mu.Unlock()
		step(s.view())
	})
}

// Scatter schedules regions to be spread over the stores, evenly within their group. It returns the regions that cannot be
// scattered.
func (s scheduling) Scatter(regions []uint64, group string) (failed []uint64, err error) {
	if err := s.enter(); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	v := s.view()
	for _, id := range regions {
		if r := s.regions.Get(id); r == nil || !s.scheduler.Scatter(v, r, group) {
			failed = append(failed, id)
		}
	}
	return failed, nil
}

// OperatorStatus returns the description and status of a region's current operator.
func (s scheduling) OperatorStatus(region uint64) (desc string, status pdpb.OperatorStatus, err error) {
	if err := s.enter(); err != nil {
		return "", 0, err
	}
	defer s.mu.Unlock()
	r := s.regions.Get(region)
	if r == nil {
		return "", 0, refuse(pdpb.ErrorType_REGION_NOT_FOUND, "region %d is not known", region)
	}
	desc, status = s.scheduler.Status(s.now(), r)
	return desc, status, nil
}
