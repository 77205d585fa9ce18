package placement_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Policies translate to the same rules as in TiDB, and invalid policies are rejected.
func TestPoliciesTranslateToRules(t *testing.T) {
	for _, c := range []struct {
		policy schema.Policy
		want   string // role, count and constraints of each rule; "" if an error is expected
	}{
		{schema.Policy{}, "voter 3"},
		{schema.Policy{Followers: 4}, "voter 5"},
		{schema.Policy{NoFollowers: true}, "voter 1"},
		{schema.Policy{NoFollowers: true, LeaderConstraints: "[+zone=a]", Learners: 1}, "leader 1 zone in [a], learner 1"},
		{schema.Policy{NoFollowers: true, PrimaryRegion: "a", Regions: "a,b"}, "leader 1 region in [a]"},
		{schema.Policy{NoFollowers: true, FollowerConstraints: "[+zone=a]"}, ""},
		{schema.Policy{PrimaryRegion: "a", Regions: "a,b"}, "leader 1 region in [a], voter 1 region in [a], voter 1 region in [b]"},
		{
			schema.Policy{PrimaryRegion: "a", Regions: "a, b, c", Followers: 4, Schedule: "MAJORITY_IN_PRIMARY"},
			"leader 1 region in [a], voter 2 region in [a], voter 2 region in [b c]",
		},
		{schema.Policy{PrimaryRegion: "a", Regions: "a"}, "leader 1 region in [a], voter 2 region in [a]"},
		{schema.Policy{Constraints: "[+disk=ssd, -zone=x]"}, "voter 3 disk in [ssd] zone notIn [x]"},
		{schema.Policy{LeaderConstraints: `["+zone=a"]`}, "leader 1 zone in [a], voter 2"},
		{
			schema.Policy{FollowerConstraints: `{"+zone=a": 1, '+zone=b,+disk=ssd': 2}`},
			"leader 1, voter 1 zone in [a], voter 2 zone in [b] disk in [ssd]",
		},
		{schema.Policy{Learners: 1}, "voter 3, learner 1"},
		{
			schema.Policy{Constraints: "[-zone=x]", Learners: 2, LearnerConstraints: "[+disk=hdd]"},
			"voter 3 zone notIn [x], learner 2 zone notIn [x] disk in [hdd]",
		},
		{schema.Policy{Learners: 3, LearnerConstraints: `{"+zone=a": 1}`}, "voter 3, learner 1 zone in [a], learner 2"},
		{schema.Policy{LearnerConstraints: `{"+zone=a": 1}`}, "voter 3, learner 1 zone in [a]"},
		{schema.Policy{LearnerConstraints: "[+zone=a]"}, ""},
		{schema.Policy{Learners: 1, LearnerConstraints: `{"+zone=a": 2}`}, ""},
		{schema.Policy{Learners: 9}, ""},
		{schema.Policy{PrimaryRegion: "a", Regions: "a", Learners: 1}, ""},
		{schema.Policy{PrimaryRegion: "c", Regions: "a,b"}, ""},
		{schema.Policy{PrimaryRegion: "a", Regions: "a", Constraints: "[+disk=ssd]"}, ""},
		{schema.Policy{PrimaryRegion: "a", Regions: "a", Schedule: "odd"}, ""},
		{schema.Policy{Constraints: "disk"}, ""},
		{schema.Policy{Constraints: "[disk=ssd]"}, ""},
		{schema.Policy{FollowerConstraints: `{"+zone=a": 0}`}, ""},
		{schema.Policy{FollowerConstraints: `{"+zone=a"`}, ""},
		{schema.Policy{FollowerConstraints: `{"+zone=a": 3}`, Followers: 2}, ""},
		{schema.Policy{Followers: 9}, ""},
		{schema.Policy{SurvivalPreferences: "[zone, host]"}, "voter 3 apart by [zone host]"},
		{schema.Policy{SurvivalPreferences: "zone"}, ""},
	} {
		rules, err := placement.Rules(&c.policy)
		var got []string
		for _, r := range rules {
			text := fmt.Sprint(r.Role, " ", r.Count)
			for _, l := range r.LabelConstraints {
				text += fmt.Sprint(" ", l.Key, " ", l.Op, " ", l.Values)
			}
			if r.LocationLabels != nil {
				text += fmt.Sprint(" apart by ", r.LocationLabels)
			}
			got = append(got, text)
		}
		require.Equal(t, c.want, strings.Join(got, ", "), "%+v", c.policy)
		require.Equal(t, c.want == "", err != nil, "%+v: %v", c.policy, err)
	}
}

// A partition with a placement policy gets its own rule group; one without gets none.
func TestPartitionPolicyGetsOwnGroup(t *testing.T) {
	s := schema.NewSnapshot()
	s.PutDatabase(&schema.Database{ID: 1, Name: "d"})
	s.PutPolicy(&schema.Policy{ID: 2, Name: "wide", Followers: 4})
	partitions := []*schema.Partition{{ID: 4, Name: "a"}, {ID: 5, Name: "b", Placement: "wide"}}
	s.PutTable(&schema.Table{
		ID: 3, DB: "d", Name: "t", Partitioning: &schema.Partitioning{Method: schema.PartitionByHash, Partitions: partitions},
	})
	groups, err := placement.Groups(s)
	require.NoError(t, err)
	require.Len(t, groups, 1)
	require.Equal(t, "TiDB_DDL_5", groups[0].ID)
	require.Equal(t, 5, groups[0].Rules[0].Count)
}
