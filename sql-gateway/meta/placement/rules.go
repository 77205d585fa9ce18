package placement

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

const (
	// followersDefault gives three replicas, including the leader.
	followersDefault = 2
	followersMax     = 8 // also the limit for learners
)

// Rules returns the placement rules of a policy, without key ranges. They match the rules that TiDB generates.
func Rules(p *schema.Policy) ([]*pdhttp.Rule, error) {
	rules, err := rulesOf(p)
	if err != nil {
		return nil, err
	}
	locationLabels, err := parseList(p.SurvivalPreferences)
	if err != nil {
		return nil, err
	}
	for _, r := range rules {
		r.LocationLabels = locationLabels
	}
	return rules, nil
}

func rulesOf(p *schema.Policy) ([]*pdhttp.Rule, error) {
	followers := int(min(p.Followers, followersMax+1))
	if !p.CountsFollowers() {
		followers = followersDefault
	}
	if followers > followersMax {
		return nil, schema.InvalidPolicy("FOLLOWERS must be at most %d", followersMax)
	}
	byRegion := p.PrimaryRegion != "" || p.Regions != "" || p.Schedule != ""
	byLabel := p.Constraints != "" || p.LeaderConstraints != "" || p.FollowerConstraints != "" ||
		p.LearnerConstraints != "" || p.Learners > 0
	switch {
	case byRegion && byLabel:
		return nil, schema.InvalidPolicy("PRIMARY_REGION, REGIONS and SCHEDULE cannot be combined with constraints and learners")
	case byRegion:
		return regionRules(p, followers)
	}
	all, err := parseConstraints(p.Constraints)
	if err != nil {
		return nil, err
	}
	voters, err := voterRules(p, followers, all)
	if err != nil {
		return nil, err
	}
	learners, err := learnerRules(p, all)
	if err != nil {
		return nil, err
	}
	return append(voters, learners...), nil
}

func rule(role pdhttp.PeerRoleType, count int, constraints ...pdhttp.LabelConstraint) *pdhttp.Rule {
	return &pdhttp.Rule{Role: role, Count: count, LabelConstraints: constraints}
}

// regionRules returns the rules for PRIMARY_REGION and REGIONS. The leader is in the primary region, and SCHEDULE determines how
// many voters join it.
func regionRules(p *schema.Policy, followers int) ([]*pdhttp.Rule, error) {
	var regions []string
	for _, name := range strings.Split(p.Regions, ",") {
		if name = strings.TrimSpace(name); name != "" {
			regions = append(regions, name)
		}
	}
	if p.PrimaryRegion == "" || !slices.Contains(regions, p.PrimaryRegion) {
		return nil, schema.InvalidPolicy("REGIONS must name PRIMARY_REGION")
	}
	replicas := followers + 1
	var inPrimary int // replicas in the primary region
	switch strings.ToLower(p.Schedule) {
	case "", "even":
		inPrimary = (replicas + len(regions) - 1) / len(regions)
	case "majority_in_primary":
		inPrimary = replicas/2 + 1
	default:
		return nil, schema.InvalidPolicy("unknown SCHEDULE %q: want EVEN or MAJORITY_IN_PRIMARY", p.Schedule)
	}
	in := func(names ...string) pdhttp.LabelConstraint {
		return pdhttp.LabelConstraint{Key: "region", Op: pdhttp.In, Values: names}
	}
	rules := []*pdhttp.Rule{rule(pdhttp.Leader, 1, in(p.PrimaryRegion))}
	if inPrimary > 1 {
		rules = append(rules, rule(pdhttp.Voter, inPrimary-1, in(p.PrimaryRegion)))
	}
	others := slices.DeleteFunc(regions, func(name string) bool { return name == p.PrimaryRegion })
	switch rest := replicas - inPrimary; {
	case rest > 0 && len(others) > 0:
		rules = append(rules, rule(pdhttp.Voter, rest, in(others...)))
	case rest > 0:
		rules = append(rules, rule(pdhttp.Voter, rest))
	}
	return rules, nil
}

// voterRules returns the rules for the leader and the followers. Each rule combines the common constraints in all with those of its
// role.
func voterRules(p *schema.Policy, followers int, all []pdhttp.LabelConstraint) ([]*pdhttp.Rule, error) {
	leader, err := parseConstraints(p.LeaderConstraints)
	if err != nil {
		return nil, err
	}
	groups, err := parseReplicaConstraints(p.FollowerConstraints, followers)
	if err != nil {
		return nil, err
	}
	if len(groups) > 0 && p.NoFollowers {
		return nil, schema.InvalidPolicy("FOLLOWER_CONSTRAINTS with FOLLOWERS=0")
	}
	if len(groups) == 0 && len(leader) == 0 {
		return []*pdhttp.Rule{rule(pdhttp.Voter, followers+1, all...)}, nil
	}
	rules := []*pdhttp.Rule{rule(pdhttp.Leader, 1, slices.Concat(all, leader)...)}
	for _, g := range groups {
		followers -= g.count
		rules = append(rules, rule(pdhttp.Voter, g.count, slices.Concat(all, g.constraints)...))
	}
	switch {
	case followers < 0 && p.Followers > 0:
		return nil, schema.InvalidPolicy("FOLLOWER_CONSTRAINTS name more than %d followers", p.Followers)
	case followers > 0 && (len(groups) == 0 || p.Followers > 0):
		rules = append(rules, rule(pdhttp.Voter, followers, all...))
	}
	return rules, nil
}

// learnerRules returns the rules for learners. Each rule combines the common constraints in all with those for learners.
func learnerRules(p *schema.Policy, all []pdhttp.LabelConstraint) (rules []*pdhttp.Rule, err error) {
	if p.Learners > followersMax {
		return nil, schema.InvalidPolicy("LEARNERS must be at most %d", followersMax)
	}
	rest := int(p.Learners)
	groups, err := parseReplicaConstraints(p.LearnerConstraints, rest)
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		if g.count == 0 {
			return nil, schema.InvalidPolicy("LEARNER_CONSTRAINTS without LEARNERS")
		}
		rest -= g.count
		rules = append(rules, rule(pdhttp.Learner, g.count, slices.Concat(all, g.constraints)...))
	}
	switch {
	case rest < 0 && p.Learners > 0:
		return nil, schema.InvalidPolicy("LEARNER_CONSTRAINTS name more than %d learners", p.Learners)
	case rest > 0:
		rules = append(rules, rule(pdhttp.Learner, rest, all...))
	}
	return rules, nil
}

// parseList parses a list such as [zone, host].
func parseList(text string) (items []string, err error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil, nil
	}
	if !strings.HasPrefix(text, "[") || !strings.HasSuffix(text, "]") {
		return nil, schema.InvalidPolicy("%q: want a list in brackets, such as [+disk=ssd,-zone=a] or [zone,host]", text)
	}
	for _, item := range strings.Split(text[1:len(text)-1], ",") {
		if item = unquote(item); item != "" {
			items = append(items, item)
		}
	}
	return items, nil
}

// parseConstraints parses a list such as [+disk=ssd,-zone=a].
func parseConstraints(text string) (out []pdhttp.LabelConstraint, err error) {
	items, err := parseList(text)
	for _, item := range items {
		key, value, ok := strings.Cut(item[1:], "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if !ok || key == "" || value == "" || item[0] != '+' && item[0] != '-' {
			return nil, schema.InvalidPolicy("constraint %q: want +LABEL=VALUE or -LABEL=VALUE", item)
		}
		op := pdhttp.In
		if item[0] == '-' {
			op = pdhttp.NotIn
		}
		out = append(out, pdhttp.LabelConstraint{Key: key, Op: op, Values: []string{value}})
	}
	return out, err
}

func unquote(text string) string { return strings.Trim(strings.TrimSpace(text), `"'`) }

// replicaConstraints are label constraints for count replicas.
type replicaConstraints struct {
	constraints []pdhttp.LabelConstraint
	count       int
}

// parseReplicaConstraints parses either a constraint list, which applies to number replicas, or a map with explicit counts such as
// {"+region=a": 1, "+region=b,+disk=ssd": 2}.
func parseReplicaConstraints(text string, number int) (out []replicaConstraints, err error) {
	text = strings.TrimSpace(text)
	if !strings.HasPrefix(text, "{") {
		list, err := parseConstraints(text)
		if len(list) > 0 {
			out = []replicaConstraints{{list, number}}
		}
		return out, err
	}
	rest, ok := strings.CutSuffix(text[1:], "}")
	for ok && strings.TrimSpace(rest) != "" {
		var item, count string
		if item, rest, ok = strings.Cut(rest, ":"); !ok {
			break
		}
		count, rest, _ = strings.Cut(rest, ",")
		n, err := strconv.Atoi(strings.TrimSpace(count))
		if err != nil || n < 1 || n > followersMax {
			return nil, schema.InvalidPolicy("number of replicas %q: want 1 to %d", strings.TrimSpace(count), followersMax)
		}
		list, err := parseConstraints("[" + unquote(item) + "]")
		if err != nil {
			return nil, err
		}
		out = append(out, replicaConstraints{list, n})
	}
	if !ok {
		return nil, schema.InvalidPolicy(`constraints %q: want a list, or numbers of replicas such as {"+region=a": 1}`, text)
	}
	return out, nil
}

// Groups returns the rules of all tables and partitions that have a policy, as one rule group per physical id.
func Groups(s *schema.Snapshot) ([]*pdhttp.GroupBundle, error) {
	groups := []*pdhttp.GroupBundle{}
	if !s.HasPlacement() {
		return groups, nil
	}
	for _, t := range s.TablesWith(schema.HasPolicy) {
		for _, id := range t.PhysicalIDs() {
			p := s.Policy(t.PolicyOf(id))
			if p == nil {
				continue
			}
			rules, err := Rules(p)
			if err != nil {
				return nil, err
			}
			groups = append(groups, group(id, rules))
		}
	}
	return groups, nil
}

// GroupID returns the id of the rule group of a physical table.
func GroupID(id int64) string { return fmt.Sprintf("TiDB_DDL_%d", id) }

func group(id int64, rules []*pdhttp.Rule) *pdhttp.GroupBundle {
	g := &pdhttp.GroupBundle{ID: GroupID(id), Override: true, Rules: rules}
	keys := tablekey.TableRange(id)
	for i, r := range rules {
		r.GroupID, r.ID, r.Index = g.ID, strconv.Itoa(i), i
		r.StartKey, r.EndKey = memcmp.AppendBytes(nil, keys.Start), memcmp.AppendBytes(nil, keys.End)
	}
	return g
}
