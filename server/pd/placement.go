package pd

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Placement rules specify how many replicas a key range has, and on which stores. Gateways derive them from the placement policies
// of tables. They send the complete set together with its schema version, so that a slow gateway cannot restore outdated rules.

// placement is the current set of placement rules, by group ID.
type placement struct {
	version int64
	groups  map[string]*pdhttp.GroupBundle
	places  cluster.Places
}

// placementMax limits the size of the rules in one request, in bytes.
const placementMax = 256 << 20

func (c *Core) loadPlacement(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, keyPlacement)
	if err != nil {
		return err
	}
	groups := make(map[string]*pdhttp.GroupBundle)
	for _, p := range pairs {
		if p.Key == keyPlacementVersion {
			if c.placement.version, err = strconv.ParseInt(string(p.Value), 10, 64); err != nil {
				return fmt.Errorf("stored %s: %w", p.Key, err)
			}
			continue
		}
		g := new(pdhttp.GroupBundle)
		if err := json.Unmarshal(p.Value, g); err != nil {
			return fmt.Errorf("stored %s: %w", p.Key, err)
		}
		groups[g.ID] = g
	}
	return c.placement.set(groups)
}

// set replaces all groups. It fails if a group is invalid or the ranges of two groups overlap.
func (p *placement) set(groups map[string]*pdhttp.GroupBundle) error {
	places := make(cluster.Places, 0, len(groups))
	for _, g := range groups {
		place, err := placeOf(g)
		if err != nil {
			return err
		}
		places = append(places, place)
	}
	slices.SortFunc(places, func(a, b cluster.Place) int { return bytes.Compare(a.Start, b.Start) })
	for i := 1; i < len(places); i++ {
		if cluster.EndsAfter(places[i-1].End, places[i].Start) {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "placement rule groups overlap at key %x", places[i].Start)
		}
	}
	p.groups, p.places = groups, places
	return nil
}

// placeOf converts a group to a key range with its spec. All rules of the group must cover the same range.
func placeOf(g *pdhttp.GroupBundle) (place cluster.Place, err error) {
	invalid := func(format string, args ...any) (cluster.Place, error) {
		return place, refuse(pdpb.ErrorType_INVALID_VALUE, "placement rules of group %s: %s", g.ID, fmt.Sprintf(format, args...))
	}
	if g.ID == "" || len(g.Rules) == 0 {
		return invalid("the group has no ID or no rules")
	}
	place = cluster.Place{
		Start: g.Rules[0].StartKey, End: g.Rules[0].EndKey, Spec: &cluster.Spec{LocationLabels: g.Rules[0].LocationLabels},
	}
	for _, r := range g.Rules {
		switch {
		case !bytes.Equal(r.StartKey, place.Start) || !bytes.Equal(r.EndKey, place.End):
			return invalid("the rules cover different key ranges")
		case r.Role != pdhttp.Leader && r.Role != pdhttp.Voter && r.Role != pdhttp.Follower && r.Role != pdhttp.Learner:
			return invalid("role %q is not supported", r.Role)
		case r.Count < 1 || r.Role == pdhttp.Leader && r.Count > 1:
			return invalid("invalid count %d for role %s", r.Count, r.Role)
		case !slices.Equal(r.LocationLabels, g.Rules[0].LocationLabels):
			return invalid("the rules have different location labels")
		}
		rules := &place.Spec.Rules
		if r.Role == pdhttp.Learner {
			rules = &place.Spec.Learners
		}
		*rules = append(*rules, cluster.Rule{Role: r.Role, Count: r.Count, Constraints: r.LabelConstraints})
	}
	if len(place.Spec.Rules) == 0 {
		return invalid("at least one voter is required")
	}
	return place, nil
}

// SetPlacement replaces all placement rules with those of a schema version. It ignores a version older than the current one.
func (c *Core) SetPlacement(ctx context.Context, version int64, list []*pdhttp.GroupBundle) error {
	if err := c.enter(); err != nil {
		return err
	}
	defer c.mu.Unlock()
	if version < c.placement.version {
		return nil
	}
	groups := make(map[string]*pdhttp.GroupBundle, len(list))
	for _, g := range list {
		if g == nil {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "a group of placement rules is null")
		}
		groups[g.ID] = g
	}
	next := placement{version: version}
	if err := next.set(groups); err != nil {
		return err
	}
	pairs, err := c.placement.changes(groups)
	if err != nil {
		return err
	}
	// The version is saved last, so that the rules are sent again if saving is interrupted.
	pairs = append(pairs, Pair{keyPlacementVersion, strconv.AppendInt(nil, version, 10)})
	for part := range slices.Chunk(pairs, saveMax) {
		if err := c.state.Save(ctx, part...); err != nil {
			return fmt.Errorf("save placement rules: %w", err)
		}
	}
	c.placement = next
	return nil
}

// changes returns the writes and deletions that replace the stored groups with the given ones.
func (p *placement) changes(groups map[string]*pdhttp.GroupBundle) (pairs []Pair, err error) {
	for _, id := range slices.Sorted(maps.Keys(p.groups)) {
		if groups[id] == nil {
			pairs = append(pairs, Pair{Key: keyPlacementGroups + id})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		text, err := json.Marshal(groups[id])
		if err != nil {
			return nil, fmt.Errorf("placement rules: %w", err)
		}
		if old, err := json.Marshal(p.groups[id]); err != nil || !bytes.Equal(old, text) {
			pairs = append(pairs, Pair{keyPlacementGroups + id, text})
		}
	}
	return pairs, nil
}

// placementRules lists the rule groups in PD's format.
func placementRules(c *Core, _ *http.Request) (any, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := []*pdhttp.GroupBundle{}
	for _, id := range slices.Sorted(maps.Keys(c.placement.groups)) {
		list = append(list, c.placement.groups[id])
	}
	return list, nil
}

// setPlacementRules reads all rule groups from the request body, and the schema version from the version parameter.
func setPlacementRules(c *Core, r *http.Request) error {
	version, err := strconv.ParseInt(r.URL.Query().Get("version"), 10, 64)
	if err != nil {
		return fmt.Errorf("placement rules: version %q is not a number", r.URL.Query().Get("version"))
	}
	var groups []*pdhttp.GroupBundle
	if err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, placementMax)).Decode(&groups); err != nil {
		return fmt.Errorf("placement rules: %w", err)
	}
	return c.SetPlacement(r.Context(), version, groups)
}

// replicatedState reports, in PD's format, whether the regions of a range satisfy their placement rules. The startKey and endKey
// parameters are hexadecimal.
func replicatedState(c *Core, r *http.Request) (any, error) {
	start, err := hex.DecodeString(r.URL.Query().Get("startKey"))
	if err != nil {
		return nil, fmt.Errorf("startKey: %w", err)
	}
	end, err := hex.DecodeString(r.URL.Query().Get("endKey"))
	if err != nil {
		return nil, fmt.Errorf("endKey: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.placement.places.Within(start, end) {
		if !c.canPlace(p.Spec) {
			return "PENDING", nil
		}
	}
	state := "REPLICATED"
	c.regions.Ascend(start, func(r *cluster.Region) bool {
		if !cluster.EndsAfter(end, r.Meta.StartKey) {
			return false
		}
		if !c.isPlaced(r) {
			state = "INPROGRESS"
		}
		return state == "REPLICATED"
	})
	return state, nil
}

// isPlaced reports whether a region satisfies its placement rules.
func (c *Core) isPlaced(r *cluster.Region) bool {
	spec := c.placement.places.Of(r.Meta)
	if len(c.placement.places.Bounds(r.Meta)) > 0 || r.Leader == nil || len(r.Pending) > 0 {
		return false
	}
	if spec == nil {
		return len(r.Meta.Peers) >= c.scheduler.WantedReplicas(c.view())
	}
	var voters, learners []*cluster.Store
	leader := 0
	for _, p := range r.Meta.Peers {
		s := c.stores[p.StoreId]
		if p.Role == metapb.PeerRole_Learner {
			learners = append(learners, s)
			continue
		}
		if p.Id == r.Leader.Id {
			leader = len(voters)
		}
		voters = append(voters, s)
	}
	return len(r.Meta.Peers) == spec.Replicas() && spec.MetWithLeader(voters, leader)+spec.MetLearners(learners) == spec.Replicas()
}

// canPlace reports whether there are suitable stores for all replicas that a spec requires.
func (c *Core) canPlace(spec *cluster.Spec) bool {
	var stores []*cluster.Store
	for _, s := range c.stores {
		if s.Serving() {
			stores = append(stores, s)
		}
	}
	return spec.CanBeMet(stores)
}
