package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/storage"
)

// A store is ready if each of its voting replicas has applied what its region had committed at some time since the store started,
// and has stayed in touch with that leader. A replica proves this with a read index. It does so once for each raft term, so the
// probes of a settled store send no messages and wake no hibernating regions. Learners do not count: no majority depends on them.
//
// A store that has started is also not ready until it has its voters of the regions that tolerate no failure without them. So if
// all stores are ready, any one may stop. Readiness does not depend on whether other stores are up: load balancers use it, and
// would otherwise take the last two of three nodes out of service. Package stopcheck answers that question.

// readyChecks is how many read indexes a store requests at a time.
const readyChecks = 64

// readiness is the progress of Store.Ready. A probe that runs out of time leaves the rest to the next one.
type readiness struct {
	probing sync.Mutex // serializes probes and guards the fields below
	// expected holds the regions that the placement driver listed for this store and that have not caught up.
	// The store may not have a replica of them yet, if they were split off while it was down. It is nil until a probe has found no
	// replica missing.
	expected map[uint64]bool
	terms    map[uint64]uint64 // by region: the term in which the replica had caught up
}

// checkHealth returns the reason why the store should get no clients even if it has caught up, or nil.
func (s *Store) checkHealth() error {
	switch health := s.raft.Health(); {
	case health.Leaving || s.ctx.Err() != nil:
		return errors.New("the store is stopping")
	case health.SlowScore == raftstore.SlowScoreMax:
		return errors.New("the disk of the store hangs")
	case health.Slow():
		return errors.New("the store replicates much more slowly than its peers: check its network and its disk")
	}
	return nil
}

// Ready returns nil if the store serves and has caught up, and otherwise the reason why not.
func (s *Store) Ready(ctx context.Context) error {
	if err := cmp.Or(s.opts.Clock.Check(), s.checkHealth()); err != nil {
		return err
	}
	r := &s.readiness
	r.probing.Lock()
	defer r.probing.Unlock()
	if r.expected == nil {
		switch missing, err := s.opts.PD.MissingReplicas(ctx, s.id); {
		case err != nil:
			return fmt.Errorf("count the missing replicas of the store: %w", err)
		case missing > 0:
			return fmt.Errorf("%d regions have too few replicas, and are yet to be copied to this store; "+
				"if a region has lost all replicas, run scree ctl recover stores with the ID of the lost store", missing)
		}
		expected, err := s.assignedRegions(ctx)
		if err != nil {
			return fmt.Errorf("list the regions of the store: %w", err)
		}
		r.expected = expected
	}
	unproven, terms := maps.Clone(r.expected), make(map[uint64]uint64)
	for _, st := range s.raft.Regions() {
		if id := st.Region.GetId(); s.votesIn(st.Region) {
			if st.Leader != nil && r.terms[id] == st.Term {
				terms[id] = st.Term
			} else {
				unproven[id] = true
			}
		}
	}
	r.terms = terms
	return s.proveRegions(ctx, unproven)
}

// proveRegions checks regions concurrently and records the results. The caller holds readiness.probing.
func (s *Store) proveRegions(ctx context.Context, regions map[uint64]bool) error {
	var (
		checks errgroup.Group
		mu     sync.Mutex
		behind int
	)
	checks.SetLimit(readyChecks)
	for id := range regions {
		checks.Go(func() error {
			term, err := s.catchUp(ctx, id)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				behind++
				return fmt.Errorf("region %d: %w", id, err)
			}
			s.readiness.terms[id] = term
			delete(s.readiness.expected, id)
			return nil
		})
	}
	if err := checks.Wait(); err != nil {
		return fmt.Errorf("%d regions have not caught up, such as %w", behind, err)
	}
	return nil
}

// catchUp waits until the store's replica has applied all that the region has committed, and returns its term. It succeeds with
// term 0 if the region no longer needs this store.
func (s *Store) catchUp(ctx context.Context, id uint64) (term uint64, err error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	st, ok := s.raft.Region(id)
	if !ok || st.Region == nil || st.Leader == nil {
		region, err := s.opts.PD.RegionByID(ctx, id)
		if err != nil || !s.votesIn(region) {
			return 0, err
		}
		if st.Region == nil {
			return 0, errors.New("the store has no replica yet")
		}
	}
	snap, err := s.raft.Snapshot(ctx, storage.Region{ID: id}, storage.ReadOptions{ReplicaRead: true, Background: true})
	if err != nil {
		return 0, err
	}
	return st.Term, snap.Close()
}

// votesIn reports whether the store has a voter of a region, which may be nil.
func (s *Store) votesIn(region *metapb.Region) bool {
	peer := cluster.PeerOn(region, s.id)
	return peer != nil && peer.Role != metapb.PeerRole_Learner
}

// assignedRegions returns the regions of which the store has a voter, according to the placement driver.
func (s *Store) assignedRegions(ctx context.Context) (map[uint64]bool, error) {
	const pageSize = 4096
	ids := make(map[uint64]bool)
	var page []*pdpb.Region
	for start := []byte(nil); ; {
		var err error
		if page, err = s.opts.PD.ScanRegions(ctx, start, nil, pageSize); err != nil {
			return nil, err
		}
		for _, r := range page {
			if start = r.Region.EndKey; s.votesIn(r.Region) {
				ids[r.Region.Id] = true
			}
		}
		if len(page) == 0 || len(start) == 0 {
			return ids, nil
		}
	}
}
