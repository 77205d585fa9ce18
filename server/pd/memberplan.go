package pd

import (
	"cmp"
	"slices"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/schedule"
)

// This file decides which nodes run the placement drivers. The leader compares etcd's members with the nodes, and makes at most one
// change at a time:
//
//	a member's data is gone, or its stopped node is being removed   remove the member
//	its node is down for long, and another node can take over       remove the member
//	too few members stay                                            let a node join
//	a member's running node is being removed                        remove the member, after a replacement has joined
//	an even number of members, more than wanted                     remove the one that shares most failure domains with others
//	another node would share fewer of them                          let it join, so that the previous rule applies
//
// Invariants: a voter is removed only if a majority of the remaining voters is healthy. A new member has no vote before it has
// caught up, and is added only if the majority will not depend on it. Every change is committed by the current majority, so a
// minority changes nothing.
//
// A member that belongs to no known node is a separate process. It is never removed, and while there is
// one, exactly the nodes that are listed in their own --join become members.

// minMembers is the number of members that a cluster of nodes keeps, unless --join lists five or more addresses.
const minMembers = 3

// nodeView is a node at one moment.
type nodeView struct {
	pdclient.NodeReport
	live     bool // it reports
	serving  bool // its store is not being removed
	removed  bool
	down     bool     // its store has been silent for Config.MaxStoreDownTime
	location []string // values of the location labels
}

// memberView is a member of etcd.
type memberView struct {
	id       uint64
	peerAddr string
	learner  bool
}

// roster is the input of a plan.
type roster struct {
	members []memberView
	nodes   []nodeView // the newest store first
	self    uint64     // the leader's member ID
	// complete is set once every live node has had the time to report.
	complete bool
	// healthy asks a voter. A cluster that needs no change is not asked.
	healthy func(member uint64) bool
}

// memberPlan is the next change. At most one of join and remove is set.
type memberPlan struct {
	join   uint64 // store of the node that is to start a member
	remove uint64 // member ID
	reason string // of the removal
	// seated has the stores of the nodes that have a member, and pending those that may be told to join after this change.
	seated, pending map[uint64]bool
}

// standing classifies a member.
type standing int

const (
	memberStaying  standing = iota
	memberSeparate          // belongs to no known node
	memberLost              // will never run again
	memberDown              // its node has been down for long
	memberLeaving           // its running node is being removed
)

// owner returns the node of a member, or nil. A live node comes before a silent one, and then the ID before the address.
func (r *roster) owner(m memberView) *nodeView {
	for _, live := range []bool{true, false} {
		for _, match := range []func(nodeView) bool{
			func(n nodeView) bool { return n.Member == m.id },
			func(n nodeView) bool { return n.PeerAddr == m.peerAddr && !n.removed },
		} {
			if i := slices.IndexFunc(r.nodes, func(n nodeView) bool { return n.live == live && match(n) }); i >= 0 {
				return &r.nodes[i]
			}
		}
	}
	return nil
}

func (r *roster) standing(m memberView) standing {
	n := r.owner(m)
	if n == nil {
		return memberSeparate
	}
	disowned := n.live && !n.Starting && n.Member != m.id
	abandoned := !n.live && r.complete && (n.Starting || n.down || !n.serving) // a node of release 0.5 joins without a report
	switch {
	case m.learner && (disowned || abandoned):
		return memberLost
	case m.learner, n.serving && !n.down && !disowned:
		return memberStaying
	case n.live && n.Member == m.id:
		return memberLeaving
	case r.healthy(m.id): // its node is starting, or no longer runs a release that reports
		return memberStaying
	case disowned, !n.serving:
		return memberLost
	}
	return memberDown
}

// plan returns the next change.
func (r *roster) plan() memberPlan {
	p := memberPlan{seated: map[uint64]bool{}, pending: map[uint64]bool{}}
	by := map[standing][]memberView{}
	for _, m := range r.members {
		s := r.standing(m)
		by[s] = append(by[s], m)
		if n := r.owner(m); n != nil {
			p.seated[n.Store] = true
		}
	}
	kept, mixed := len(by[memberStaying])+len(by[memberSeparate]), len(by[memberSeparate]) > 0
	candidates, want := r.candidates(by[memberStaying], mixed), r.wanted()
	if mixed {
		want = max(kept+len(candidates), len(r.members))
	}
	for _, n := range candidates {
		p.pending[n.Store] = kept < want
	}
	free := slices.IndexFunc(candidates, func(n nodeView) bool { return !r.hasMemberAt(n.PeerAddr) })
	switch {
	case r.retire(&p, by[memberLost], "its data is gone, or its node was removed"):
	case (free >= 0 || kept >= want) && r.retire(&p, by[memberDown], "its node is down"):
	case r.isChanging() || !r.complete:
	case kept < want && free >= 0 && r.mayGrow():
		p.join = candidates[free].Store
	case r.retire(&p, by[memberLeaving], "its node is being removed"):
	case !mixed && kept > want && kept%2 == 0 && kept == len(r.members):
		r.retire(&p, r.surplus(), "an even number of members tolerates no more failures than one less")
	case !mixed && kept%2 == 1 && kept == len(r.members):
		if i := slices.IndexFunc(candidates, r.spreadsFurther); i >= 0 {
			p.join = candidates[i].Store
		}
	}
	return p
}

// wanted returns the number of members that the cluster keeps. It is odd.
func (r *roster) wanted() int {
	want := minMembers
	for _, n := range r.nodes {
		if !n.removed {
			want = max(want, (n.JoinSize-1)|1)
		}
	}
	return want
}

func (r *roster) hasMemberAt(peerAddr string) bool {
	return slices.ContainsFunc(r.members, func(m memberView) bool { return m.peerAddr == peerAddr })
}

// isChanging reports whether a member is joining.
func (r *roster) isChanging() bool {
	return slices.ContainsFunc(r.members, func(m memberView) bool { return m.learner }) ||
		slices.ContainsFunc(r.nodes, func(n nodeView) bool { return n.live && n.Starting })
}

// candidates returns the nodes that can start a member, the best first: one that has failed least, that is far from the members
// that stay, and that is listed, because clients tend to know those addresses.
func (r *roster) candidates(staying []memberView, listedOnly bool) []nodeView {
	list := slices.DeleteFunc(slices.Clone(r.nodes), func(n nodeView) bool {
		return !n.live || !n.serving || n.PeerAddr == "" || n.Member != 0 || n.Starting || listedOnly && !n.Listed
	})
	slices.SortFunc(list, func(a, b nodeView) int {
		return cmp.Or(cmp.Compare(a.Failures, b.Failures), cmp.Compare(r.closeness(a, staying), r.closeness(b, staying)),
			schedule.CompareBool(b.Listed, a.Listed), cmp.Compare(a.Store, b.Store))
	})
	return list
}

// closeness returns the proximity of a node to the other nodes of members, by the measure that places replicas.
func (r *roster) closeness(n nodeView, members []memberView) (sum int) {
	for _, m := range members {
		if other := r.owner(m); other.Store != n.Store {
			sum += schedule.Proximity(n.location, other.location)
		}
	}
	return sum
}

// surplus returns the members, the most dispensable first. It returns none unless all are healthy.
func (r *roster) surplus() []memberView {
	if slices.ContainsFunc(r.members, func(m memberView) bool { return !r.owner(m).live || !r.healthy(m.id) }) {
		return nil
	}
	return slices.SortedFunc(slices.Values(r.members), func(x, y memberView) int {
		a, b := *r.owner(x), *r.owner(y)
		return cmp.Or(cmp.Compare(r.closeness(b, r.members), r.closeness(a, r.members)),
			schedule.CompareBool(x.id == r.self, y.id == r.self), schedule.CompareBool(a.Listed, b.Listed), cmp.Compare(b.Store, a.Store))
	})
}

// spreadsFurther reports whether the members would be less close to each other after n has joined and a surplus one has left. Each
// such change lowers the sum of their proximities, so members do not move back and forth.
func (r *roster) spreadsFurther(n nodeView) bool {
	gains := func(m memberView) bool {
		others := slices.DeleteFunc(slices.Clone(r.members), func(other memberView) bool { return other == m })
		return r.closeness(*r.owner(m), others) > r.closeness(n, others)
	}
	return n.Failures == 0 && !r.hasMemberAt(n.PeerAddr) && slices.ContainsFunc(r.members, gains) && r.surplus() != nil
}

// retire plans the removal of the first of the members that the others can do without, and reports whether there is one.
func (r *roster) retire(p *memberPlan, members []memberView, reason string) bool {
	for _, m := range members {
		if m.learner || r.hasMajorityWithout(m.id) {
			p.remove, p.reason = m.id, reason
			return true
		}
	}
	return false
}

func (r *roster) hasMajorityWithout(id uint64) bool {
	voters, healthy := r.countVoters(id)
	return healthy > voters/2
}

// mayGrow reports whether the healthy voters would be a majority even if a new one failed. A sole member has to take that risk.
func (r *roster) mayGrow() bool {
	voters, healthy := r.countVoters(0)
	return voters == 1 || healthy > (voters+1)/2
}

func (r *roster) countVoters(except uint64) (voters, healthy int) {
	for _, m := range r.members {
		if m.learner || m.id == except {
			continue
		}
		if voters++; r.healthy(m.id) {
			healthy++
		}
	}
	return voters, healthy
}
