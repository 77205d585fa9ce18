package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Policy is a placement policy. It sets the number and location of a table's replicas and the location of their leaders. Package
// placement parses the option texts. A Policy is immutable once published.
type Policy struct {
	ID                  int64  `json:"id"`
	Name                string `json:"name"`
	PrimaryRegion       string `json:"primary_region,omitempty"`
	Regions             string `json:"regions,omitempty"`
	Schedule            string `json:"schedule,omitempty"`
	Constraints         string `json:"constraints,omitempty"`
	LeaderConstraints   string `json:"leader_constraints,omitempty"`
	FollowerConstraints string `json:"follower_constraints,omitempty"`
	Followers           uint64 `json:"followers,omitempty"`    // 0 means the default, unless NoFollowers is set
	NoFollowers         bool   `json:"no_followers,omitempty"` // the leader is the only voter
	LearnerConstraints  string `json:"learner_constraints,omitempty"`
	Learners            uint64 `json:"learners,omitempty"`
	SurvivalPreferences string `json:"survival_preferences,omitempty"`
}

// TiDB's error codes.
const (
	codePolicyOptions = 8237
	codePolicyExists  = 8238
	codePolicyMissing = 8239
	codePolicyInUse   = 8241
)

// InvalidPolicy is TiDB's error 8237.
func InvalidPolicy(format string, args ...any) error {
	return sqlerr.Errorf(codePolicyOptions, "Placement options are not valid: "+format, args...)
}

// PolicyExists is TiDB's error 8238.
func PolicyExists(name string) error {
	return sqlerr.Errorf(codePolicyExists, "Placement policy '%s' already exists", name)
}

// NoSuchPolicy is TiDB's error 8239.
func NoSuchPolicy(name string) error {
	return sqlerr.Errorf(codePolicyMissing, "Unknown placement policy '%s'", name)
}

// PolicyInUse is TiDB's error 8241.
func PolicyInUse(name string) error {
	return sqlerr.Errorf(codePolicyInUse, "Placement policy '%s' is still in use", name)
}

// NewPolicy builds a policy from the options of CREATE or ALTER PLACEMENT POLICY.
func NewPolicy(name string, options []*ast.PlacementOption) (*Policy, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	if PolicyOption(name) == "" {
		return nil, NewError(mysql.ErrReservedSyntax, name)
	}
	p, voters := &Policy{Name: name}, uint64(0)
	for _, o := range options {
		switch o.Tp {
		case ast.PlacementOptionPrimaryRegion:
			p.PrimaryRegion = o.StrValue
		case ast.PlacementOptionRegions:
			p.Regions = o.StrValue
		case ast.PlacementOptionSchedule:
			p.Schedule = o.StrValue
		case ast.PlacementOptionConstraints:
			p.Constraints = o.StrValue
		case ast.PlacementOptionLeaderConstraints:
			p.LeaderConstraints = o.StrValue
		case ast.PlacementOptionFollowerConstraints:
			p.FollowerConstraints = o.StrValue
		case ast.PlacementOptionFollowerCount:
			p.Followers, p.NoFollowers = o.UintValue, o.UintValue == 0
		case ast.PlacementOptionVoterCount:
			if o.UintValue == 0 {
				return nil, InvalidPolicy("VOTERS must be at least 1")
			}
			voters = o.UintValue
		case ast.PlacementOptionLearnerConstraints:
			p.LearnerConstraints = o.StrValue
		case ast.PlacementOptionLearnerCount:
			p.Learners = o.UintValue
		case ast.PlacementOptionSurvivalPreferences:
			p.SurvivalPreferences = o.StrValue
		case ast.PlacementOptionVoterConstraints:
			return nil, NotSupported("VOTER_CONSTRAINTS of a placement policy")
		default:
			return nil, NotSupported("this option of a placement policy")
		}
	}
	if voters > 0 { // VOTERS counts the leader and its followers
		if p.CountsFollowers() && p.Followers != voters-1 {
			return nil, InvalidPolicy("VOTERS and FOLLOWERS contradict each other")
		}
		p.Followers, p.NoFollowers = voters-1, voters == 1
	}
	return p, nil
}

// CountsFollowers reports whether the policy specifies the number of followers.
func (p *Policy) CountsFollowers() bool { return p.Followers > 0 || p.NoFollowers }

// Settings formats the policy's options for SHOW PLACEMENT.
func (p *Policy) Settings() string {
	var out []string
	text := func(name, value string) {
		if value != "" {
			out = append(out, fmt.Sprintf(`%s="%s"`, name, strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value)))
		}
	}
	for _, o := range []struct{ name, value string }{
		{"PRIMARY_REGION", p.PrimaryRegion}, {"REGIONS", p.Regions}, {"SCHEDULE", p.Schedule}, {"CONSTRAINTS", p.Constraints},
		{"LEADER_CONSTRAINTS", p.LeaderConstraints}, {"FOLLOWER_CONSTRAINTS", p.FollowerConstraints},
		{"LEARNER_CONSTRAINTS", p.LearnerConstraints},
	} {
		text(o.name, o.value)
	}
	if p.CountsFollowers() {
		out = append(out, fmt.Sprintf("FOLLOWERS=%d", p.Followers))
	}
	if p.Learners > 0 {
		out = append(out, fmt.Sprintf("LEARNERS=%d", p.Learners))
	}
	text("SURVIVAL_PREFERENCES", p.SurvivalPreferences)
	return strings.Join(out, " ")
}

// CreatePolicyText prints a policy as SHOW CREATE PLACEMENT POLICY does.
func CreatePolicyText(p *Policy) string {
	return "CREATE PLACEMENT POLICY " + sqlquote.Identifier(p.Name) + " " + p.Settings()
}

// policyText returns the PLACEMENT POLICY option for SHOW CREATE TABLE and SHOW CREATE DATABASE, in TiDB's format.
func policyText(name string) string {
	if name == "" {
		return ""
	}
	return tidbOption("placement", "PLACEMENT POLICY="+sqlquote.Identifier(name))
}

// WithExplicitPolicy returns t for printing. If it has no policy although its database has one, the result names the default,
// because a copy would inherit that of the database.
func (s *Snapshot) WithExplicitPolicy(t *Table) *Table {
	if db, err := s.Database(t.DB); err != nil || db.Placement == "" || t.Placement != "" || IsTemporary(t.ID) {
		return t
	}
	explicit := *t
	explicit.Placement = "DEFAULT"
	return &explicit
}

// PolicyOption returns the policy name in the value of a PLACEMENT POLICY option, or "" for DEFAULT.
func PolicyOption(value string) string {
	if strings.EqualFold(value, "default") {
		return ""
	}
	return value
}

// PolicyNames returns the names of the placement policies of the table and its partitions.
func (t *Table) PolicyNames() (names []string) {
	if t.Placement != "" {
		names = append(names, t.Placement)
	}
	if t.Partitioning != nil {
		for _, p := range t.Partitioning.Partitions {
			if p.Placement != "" {
				names = append(names, p.Placement)
			}
		}
	}
	return names
}

// PolicyOf returns the name of the placement policy that applies to one of the table's physical IDs, or "" if there is none.
func (t *Table) PolicyOf(physical int64) string {
	if t.Partitioning != nil {
		for _, p := range t.Partitioning.Partitions {
			if p.ID == physical && p.Placement != "" {
				return p.Placement
			}
		}
	}
	return t.Placement
}

// KeepPolicies removes from the table and its partitions the placement policies for which keep returns false.
func (t *Table) KeepPolicies(keep func(name string) bool) {
	if !keep(t.Placement) {
		t.Placement = ""
	}
	if !slices.ContainsFunc(t.PolicyNames(), func(name string) bool { return !keep(name) }) {
		return
	}
	t.Partitioning = t.Partitioning.Clone()
	for i, p := range t.Partitioning.Partitions {
		if p.Placement != "" && !keep(p.Placement) {
			other := *p
			other.Placement, t.Partitioning.Partitions[i] = "", &other
		}
	}
}

// Policy returns the named placement policy, or nil.
func (s *Snapshot) Policy(name string) *Policy { return s.policies[strings.ToLower(name)] }

// Policies returns all placement policies, sorted by name.
func (s *Snapshot) Policies() []*Policy {
	return slices.SortedFunc(maps.Values(s.policies), func(a, b *Policy) int { return strings.Compare(a.Name, b.Name) })
}

// PutPolicy adds or replaces a placement policy.
func (s *Snapshot) PutPolicy(p *Policy) {
	all := maps.Clone(s.policies)
	if all == nil {
		all = make(map[string]*Policy)
	}
	all[strings.ToLower(p.Name)] = p
	s.policies = all
}

// DropPolicy removes a placement policy. It returns PolicyInUse if a database, table or partition uses the policy.
func (s *Snapshot) DropPolicy(p *Policy) error {
	for _, db := range s.Databases() {
		if strings.EqualFold(db.Placement, p.Name) {
			return PolicyInUse(p.Name)
		}
	}
	isNamed := func(name string) bool { return strings.EqualFold(name, p.Name) }
	if slices.ContainsFunc(s.TablesWith(HasPolicy), func(t *Table) bool { return slices.ContainsFunc(t.PolicyNames(), isNamed) }) {
		return PolicyInUse(p.Name)
	}
	s.policies = maps.Clone(s.policies)
	delete(s.policies, strings.ToLower(p.Name))
	return nil
}

// CheckPolicy returns an error if a named placement policy does not exist. It ignores empty names.
func (s *Snapshot) CheckPolicy(names ...string) error {
	for _, name := range names {
		if name != "" && s.Policy(name) == nil {
			return NoSuchPolicy(name)
		}
	}
	return nil
}

// HasPlacement reports whether a table or partition has a placement policy.
func (s *Snapshot) HasPlacement() bool {
	return len(s.policies) > 0 && s.byTrait[HasPolicy].Len() > 0
}
