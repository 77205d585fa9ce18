package cluster

import (
	"bytes"
	"slices"
	"sort"
	"strings"

	"github.com/pingcap/kvproto/pkg/metapb"
	pdhttp "github.com/tikv/pd/client/http"
)

// Rule requires Count replicas of a region on stores whose labels satisfy the constraints.
type Rule struct {
	Role        pdhttp.PeerRoleType // Leader, Voter, Follower or Learner
	Count       int
	Constraints []pdhttp.LabelConstraint
}

// Spec is the set of placement rules for a key range. Each replica counts towards at most one rule.
type Spec struct {
	Rules    []Rule // rules for voters
	Learners []Rule // rules for learners, which receive all writes but have no vote
	// LocationLabels lists the topology labels across which replicas are spread, from the widest failure domain to the narrowest.
	// If it is empty, the cluster's labels apply.
	LocationLabels []string
}

// Voters returns the number of voters that the spec requires.
func (s *Spec) Voters() int { return count(s.Rules) }

// Replicas returns the number of voters and learners that the spec requires.
func (s *Spec) Replicas() int { return count(s.Rules) + count(s.Learners) }

func count(rules []Rule) (n int) {
	for _, r := range rules {
		n += r.Count
	}
	return n
}

// Place is a range of encoded keys with its placement spec.
type Place struct {
	Start, End []byte
	Spec       *Spec
}

// Places is a sorted list of non-overlapping ranges. Keys outside them have no spec.
type Places []Place

// after returns the index of the first range that ends after key.
func (p Places) after(key []byte) int {
	return sort.Search(len(p), func(i int) bool { return EndsAfter(p[i].End, key) })
}

// Within returns the ranges that overlap [start, end).
func (p Places) Within(start, end []byte) Places {
	first := p.after(start)
	last := first
	for last < len(p) && EndsAfter(end, p[last].Start) {
		last++
	}
	return p[first:last]
}

// Of returns the spec of a region, or nil if it has none. A region that spans several ranges has the spec of its start key until it
// is split; see Bounds.
func (p Places) Of(r *metapb.Region) *Spec {
	if i := p.after(r.StartKey); i < len(p) && bytes.Compare(p[i].Start, r.StartKey) <= 0 {
		return p[i].Spec
	}
	return nil
}

// boundsMax is the number of keys after which Bounds stops searching.
const boundsMax = 64

// Bounds returns the first range boundaries that lie inside a region. The region must be split at these keys.
func (p Places) Bounds(r *metapb.Region) (keys [][]byte) {
	within := func(key []byte) bool { return bytes.Compare(key, r.StartKey) > 0 && EndsAfter(r.EndKey, key) }
	for i := p.after(r.StartKey); i < len(p) && len(keys) < boundsMax; i++ {
		for _, key := range [][]byte{p[i].Start, p[i].End} {
			if within(key) && (len(keys) == 0 || !bytes.Equal(keys[len(keys)-1], key)) {
				keys = append(keys, key)
			}
		}
		if !EndsAfter(r.EndKey, p[i].End) {
			break
		}
	}
	return keys
}

// IsBound reports whether a range begins or ends at key.
func (p Places) IsBound(key []byte) bool {
	i := p.after(key)
	return i < len(p) && bytes.Equal(p[i].Start, key) || i > 0 && bytes.Equal(p[i-1].End, key)
}

// Label returns the value of a store's label, or "" if it has none. Keys are case-insensitive, as in PD.
func (s *Store) Label(key string) string {
	for _, l := range s.Meta.Labels {
		if strings.EqualFold(l.Key, key) {
			return l.Value
		}
	}
	return ""
}

// Meets reports whether a store satisfies all constraints.
func (s *Store) Meets(constraints []pdhttp.LabelConstraint) bool {
	for _, c := range constraints {
		value := s.Label(c.Key)
		var ok bool
		switch c.Op {
		case pdhttp.In:
			ok = value != "" && slices.Contains(c.Values, value)
		case pdhttp.NotIn:
			ok = value == "" || !slices.Contains(c.Values, value)
		case pdhttp.Exists:
			ok = value != ""
		case pdhttp.NotExists:
			ok = value == ""
		}
		if !ok {
			return false
		}
	}
	return true
}

// anyLeader is the leader index that makes match ignore leader and follower roles.
const anyLeader = -1

// Met returns how many of the required voters the stores can provide. Each store counts towards at most one rule.
func (s *Spec) Met(stores []*Store) int { return match(s.Rules, stores, anyLeader) }

// MetWithLeader is Met with stores[leader] as the leader. Only that store can satisfy a Leader rule, and only the others a Follower
// rule.
func (s *Spec) MetWithLeader(stores []*Store, leader int) int { return match(s.Rules, stores, leader) }

// MetLearners is Met for learners.
func (s *Spec) MetLearners(stores []*Store) int { return match(s.Learners, stores, anyLeader) }

// CanBeMet reports whether the stores can provide all required voters and learners.
func (s *Spec) CanBeMet(stores []*Store) bool {
	return match(slices.Concat(s.Rules, s.Learners), stores, anyLeader) == s.Replicas()
}

// match returns the size of a maximum bipartite matching of stores to rules, found with augmenting paths.
func match(rules []Rule, stores []*Store, leader int) (met int) {
	assigned := make([][]int, len(rules)) // for each rule, the indexes of its stores
	eligible := func(store, rule int) bool {
		r := &rules[rule]
		if leader != anyLeader && (r.Role == pdhttp.Leader && store != leader || r.Role == pdhttp.Follower && store == leader) {
			return false
		}
		return stores[store] != nil && stores[store].Meets(r.Constraints)
	}
	var assign func(store int, tried []bool) bool
	assign = func(store int, tried []bool) bool {
		for rule := range rules {
			if tried[rule] || !eligible(store, rule) {
				continue
			}
			tried[rule] = true
			if len(assigned[rule]) < rules[rule].Count {
				assigned[rule] = append(assigned[rule], store)
				return true
			}
			for i, other := range assigned[rule] {
				if assign(other, tried) {
					assigned[rule][i] = store
					return true
				}
			}
		}
		return false
	}
	for store := range stores {
		if assign(store, make([]bool, len(rules))) {
			met++
		}
	}
	return met
}
