package physical

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// UnusedVectorIndexes returns a warning for each sort by distance in a finished plan that cannot use the column's vector index. A
// search through another index is a choice by cost, and gets none.
func (pl *Planner) UnusedVectorIndexes(p Node) (warnings []string) {
	if !pl.readsVectors {
		return nil
	}
	if top, ok := p.(*Sort); ok && len(top.By) > top.Keys {
		warnings = pl.unusedBelow(top, top.Child, top.By[top.Keys], nil)
	}
	for _, in := range inputsAcrossStages(p) {
		warnings = append(warnings, pl.UnusedVectorIndexes(in)...)
	}
	return warnings
}

func inputsAcrossStages(p Node) []Node {
	if x, ok := p.(*Exchange); ok {
		return []Node{x.Reader}
	}
	return p.Inputs()
}

// unusedBelow follows the first key of top down to the scans. input are the columns of the operators on the way.
func (pl *Planner) unusedBelow(top *Sort, p Node, key logical.OrderItem, input []*scalar.Column) (warnings []string) {
	input = slices.Concat(input, p.Basics().Cols)
	switch p := p.(type) {
	case *Lookup, *Sort, *Limit: // a lower sort is checked by itself
		return nil
	case *Project:
		key.Expr = key.Expr.Rewrite(func(e *scalar.Expr) *scalar.Expr {
			if i := slices.Index(p.Cols, e.Col); e.IsCol() && i >= 0 {
				return p.Exprs[i]
			}
			return e
		})
	case *Scan:
		for _, ix := range p.Scan.Table.Vectors {
			searches, obstacle := pl.matchVectorIndex(p.Scan, ix, []logical.OrderItem{key}, input)
			if searches && p.Vector == nil && !p.Path.IsUnique() {
				warnings = append(warnings, fmt.Sprintf("Vector index '%s' is not used: %s", ix.Name, cmp.Or(obstacle, sortObstacle(top))))
			}
		}
	}
	for _, in := range inputsAcrossStages(p) {
		warnings = append(warnings, pl.unusedBelow(top, in, key, input)...)
	}
	return warnings
}

func sortObstacle(top *Sort) string {
	switch {
	case top.Keys > 0:
		return "the rows are ranked within partitions"
	case !top.TopN:
		return "the order has no LIMIT"
	case top.Count > maxPushedTopN:
		return fmt.Sprintf("LIMIT and OFFSET exceed %d rows", maxPushedTopN)
	}
	return "a join, grouping, lock or condition must be evaluated in the gateway before the LIMIT"
}
