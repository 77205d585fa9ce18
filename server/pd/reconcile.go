package pd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/authz"
)

// This file carries out the plans of memberplan.go at the leader, and has the HTTP routes for nodes.

// reconcileTimeout bounds one round of reconcileMembers.
const reconcileTimeout = 10 * time.Second

// reconcileMembers keeps the placement drivers on live nodes until ctx is done.
func (s *Server) reconcileMembers(ctx context.Context, term *leaderTerm) {
	tick := clock.NewTicker(tickInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-term.nodes.changed:
		case <-tick.C:
		}
		if err := s.reconcileOnce(ctx, term); err != nil && ctx.Err() == nil {
			s.o.Logger.Info("cannot adjust the placement drivers yet; retrying", "err", err)
		}
	}
}

// reconcileOnce makes a plan and carries out its removal. The members are read after the nodes, and the plan is dropped if a
// report has changed meanwhile, so both describe the same moment.
func (s *Server) reconcileOnce(ctx context.Context, term *leaderTerm) error {
	nodes, generation, complete := term.surveyNodes()
	if len(nodes) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	if err := s.etcd.Server.LinearizableReadNotify(ctx); err != nil {
		return err
	}
	health := sync.OnceValue(func() []memberHealth { return s.health(ctx) })
	r := roster{members: s.memberViews(), nodes: nodes, self: s.elections.member, complete: complete, healthy: func(id uint64) bool {
		return healthyIn(health())(id)
	}}
	plan := r.plan()
	if invariants.Enabled && plan.join != 0 && plan.remove != 0 {
		panic(fmt.Sprintf("two changes of the members at once: %+v", plan))
	}
	if !term.adoptPlan(plan, generation) || plan.remove == 0 || !term.leadership.isValid() {
		return nil
	}
	return s.removeMember(ctx, term, &r, plan)
}

// removeMember first moves both leaderships away from the member. The leader leaves its own removal to its successor.
func (s *Server) removeMember(ctx context.Context, term *leaderTerm, r *roster, plan memberPlan) error {
	if plan.remove == r.self {
		all := s.listMembers().all
		for _, m := range r.members {
			at := slices.IndexFunc(all, func(other *pdpb.Member) bool { return other.MemberId == m.id })
			if at >= 0 && m.id != r.self && r.healthy(m.id) && r.standing(m) != memberLeaving {
				return s.transferLeadership(ctx, term, all[at])
			}
		}
		return errors.New("no other placement driver can take the leadership")
	}
	if s.etcd.Server.Lead() == plan.remove {
		if err := s.etcd.Server.MoveLeader(ctx, plan.remove, r.self); err != nil {
			return fmt.Errorf("move the leadership of etcd: %w", err)
		}
	}
	if _, err := s.client.MemberRemove(ctx, plan.remove); err != nil {
		return fmt.Errorf("remove member %d: %w", plan.remove, err)
	}
	at := slices.IndexFunc(r.members, func(m memberView) bool { return m.id == plan.remove })
	s.o.Logger.Warn("removed a placement driver", "node", r.owner(r.members[at]).Addr, "reason", plan.reason)
	return nil
}

func (s *Server) memberViews() (views []memberView) {
	for _, m := range s.etcd.Server.Cluster().Members() {
		view := memberView{id: uint64(m.ID), learner: m.IsLearner}
		for _, text := range m.PeerURLs {
			if u, err := url.Parse(text); err == nil { // etcd has validated it
				view.peerAddr = u.Host
			}
		}
		views = append(views, view)
	}
	return views
}

// handleNodes adds the routes for nodes.
func (s *Server) handleNodes(mux *authz.Mux) {
	leading := func(answer func(*Core, *http.Request) (any, error)) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.answerLeading(w, r, answer) })
	}
	mux.Handle(authz.Known, "GET "+apiPrefix+"nodes", leading(s.listNodes))
	mux.Handle(authz.Member, "POST "+apiPrefix+"nodes/report", leading(s.serveNodeReport))
}

func (s *Server) serveNodeReport(c *Core, r *http.Request) (any, error) {
	var report pdclient.NodeReport
	if err := json.NewDecoder(io.LimitReader(r.Body, claimMax)).Decode(&report); err != nil {
		return nil, fmt.Errorf("report of a node: %w", err)
	}
	if report.ClusterID != c.clusterID {
		return nil, fmt.Errorf("this placement driver belongs to cluster %d, not %d", c.clusterID, report.ClusterID)
	}
	return c.reportNode(r.Context(), report, s.o.AdvertiseAddr)
}

func (s *Server) listNodes(c *Core, _ *http.Request) (any, error) {
	nodes, _, _ := c.surveyNodes()
	r, roles := roster{members: s.memberViews(), nodes: nodes}, map[uint64]string{}
	for _, m := range r.members {
		switch n := r.owner(m); {
		case n == nil:
		case m.learner:
			roles[n.Store] = "joining"
		case m.id == s.elections.member:
			roles[n.Store] = "leader"
		default:
			roles[n.Store] = "follower"
		}
	}
	list := []pdclient.NodeInfo{}
	for _, n := range slices.Backward(nodes) {
		list = append(list, pdclient.NodeInfo{Addr: n.Addr, Store: n.Store, Removed: n.removed, Driver: roles[n.Store]})
	}
	return list, nil
}
