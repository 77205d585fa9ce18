package rewrite

import (
	"strings"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// distinctMost is how many times a table is read for that.
const distinctMost = 8

// countApart gives functions over different values of different columns, as in COUNT(DISTINCT a), COUNT(DISTINCT b), a grouping each: stores drop repeated values then,
// where all rows had to be sent. It returns nil if there are keys, or fewer such columns.
func (r *Rewriter) countApart(a *logical.Aggregate) logical.Node {
	if len(a.Keys) > 0 || r.Estimate(a.Child).Rows < r.MinRows(firstLeast) {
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
	if distinct < 2 || len(parts) > distinctMost {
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
