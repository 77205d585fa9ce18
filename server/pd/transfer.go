package pd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/pd/schedule"
)

// This file transfers the leadership to the member in the node that runs most transactions, whose timestamps then need no round
// trip. The leader names its successor under keySuccessor and resigns. The other members let the successor campaign first. That is
// only a courtesy: the election decides, so members that do not know the key do no harm.
const (
	keySuccessor = "/scree/successor"
	successorTTL = 5 * time.Second

	// transferRegionsMax is the size of the largest cluster whose leadership follows the workload. A new leader loads all regions
	// before it issues a timestamp.
	transferRegionsMax = 10_000
)

// followWorkload runs until ctx is done or the leadership has been transferred.
func (s *Server) followWorkload(ctx context.Context, term *leaderTerm) {
	for clock.Sleep(ctx, clock.Coalesce(tickInterval)) == nil {
		addr, all := term.preferredMember(), s.listMembers().all
		at := slices.IndexFunc(all, func(m *pdpb.Member) bool { return m.Name == addr })
		if at < 0 || all[at].MemberId == s.elections.member || s.avoids(all[at].MemberId) {
			continue
		}
		if agrees, known := s.o.Clock.MemberAgrees(addr); known && !agrees {
			continue
		}
		if err := s.transferLeadership(ctx, term, all[at]); err != nil {
			s.o.Logger.Info("cannot transfer the leadership", "to", addr, "err", err)
			continue
		}
		s.o.Logger.Info("transferring the leadership to the node with most requests", "to", addr)
		return
	}
}

// preferredMember returns the address of the member that should lead, or "" if it does not matter.
func (c *Core) preferredMember() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	steering := c.scheduler.Steering()
	if c.regions.Len() > transferRegionsMax || !c.rescue.since.IsZero() || steering.IsPaused(schedule.FollowWorkload, c.now()) {
		return ""
	}
	store, member := c.affinities.Dominant(c.now())
	if s := c.stores[store]; s == nil || !s.Serving() || !s.Accepts() || slices.Contains(steering.Evicted, store) {
		return ""
	}
	return member
}

func (s *Server) transferLeadership(ctx context.Context, term *leaderTerm, to *pdpb.Member) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	if !isHealthy(ctx, s.o.httpClient(), to) {
		return fmt.Errorf("member %s is not healthy", to.Name)
	}
	lease, err := s.client.Grant(ctx, int64(successorTTL/time.Second))
	if err != nil {
		return err
	}
	if _, err := s.client.Put(ctx, keySuccessor, strconv.FormatUint(to.MemberId, 16), clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	term.leadership.transferred.Store(true)
	term.leadership.signalLost()
	return nil
}

// awaitSuccessor returns when this member may campaign: at once, unless the last leader has named another one, which then gets one
// attempt.
func (e *elections) awaitSuccessor(ctx context.Context) error {
	attempt, cancel := context.WithTimeout(ctx, e.config.attemptTimeout())
	defer cancel()
	resp, err := e.etcd.Txn(attempt).Then(clientv3.OpGet(keySuccessor), clientv3.OpGet(keyLeader)).Commit()
	if err != nil {
		return ctx.Err() // the campaign reports what is wrong with etcd
	}
	successor, leader := resp.Responses[0].GetResponseRange().Kvs, resp.Responses[1].GetResponseRange().Kvs
	if len(successor) > 0 && len(leader) == 0 && recordedLeader(successor[0]) != e.member {
		<-e.etcd.Watch(attempt, keyLeader, clientv3.WithRev(resp.Header.Revision+1))
	}
	return ctx.Err()
}
