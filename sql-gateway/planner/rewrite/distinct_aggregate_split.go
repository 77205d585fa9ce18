package rewrite

import (
	"strings"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// maxDistinctSplits is the maximum number of aggregations after a split. Each of them reads the input again.
const maxDistinctSplits = 8

// splitDistinctAggregates computes the DISTINCT aggregates of each argument list in a separate aggregation (rule
// distinct_aggregate_split). The stores can then remove duplicates instead of sending all rows. The non-DISTINCT aggregates share
// one more aggregation.
//
// Precondition: there are no group keys, the input is large and can be copied, and the DISTINCT aggregates have at least two
// different argument lists.
//
//	Aggregate[; COUNT(DISTINCT a), COUNT(DISTINCT b)](t)
//	=>  Join(Aggregate[; COUNT(DISTINCT a)](t), Aggregate[; COUNT(DISTINCT b)](t))
//
// It returns nil if the rule does not apply.
func (r *Rewriter) splitDistinctAggregates(a *logical.Aggregate) logical.Node {
	if len(a.Keys) > 0 || r.Estimate(a.Child).Rows < r.MinRows(largeAggregationRows) {
		return nil
	}
	var parts []*logical.Aggregate
	known := map[string]*logical.Aggregate{}
	for _, f := range a.Aggs {
		var key strings.Builder
		if f.Distinct {
			for _, arg := range f.Args {
				key.WriteString(arg.Identity() + "\x00")
			}
		}
		part := known[key.String()]
		if part == nil {
			part = &logical.Aggregate{}
			known[key.String()], parts = part, append(parts, part)
		}
		part.Aggs = append(part.Aggs, f)
	}
	distinct := len(parts)
	if known[""] != nil {
		distinct--
	}
	if distinct < 2 || len(parts) > maxDistinctSplits {
		return nil
	}
	var out logical.Node
	for i, part := range parts {
		if part.Child = a.Child; i > 0 {
			part.Child = copyOf(a.Child)
		}
		if part.Child == nil {
			return nil
		}
		if out == nil {
			out = part
		} else {
			out = &logical.Join{Kind: logical.JoinInner, Left: out, Right: part}
		}
	}
	return out
}
