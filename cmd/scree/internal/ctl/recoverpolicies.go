package ctl

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// policiesOf describes placement rule groups by the names of their policies. A group that s does not have keeps its id.
func policiesOf(s *schema.Snapshot, groups []string) (list []string) {
	described := make(map[string]string)
	for _, id := range s.TableIDs() {
		t := s.ByID(id)
		for _, physical := range t.PhysicalIDs() {
			if policy := t.PolicyOf(physical); policy != "" {
				described[placement.GroupID(physical)] = "policy " + policy
			}
		}
	}
	for _, g := range groups {
		text, ok := described[g]
		if !ok {
			text = "rule group " + g
		}
		list = append(list, text)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
