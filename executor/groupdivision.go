package executor

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
)

// This file decides how the rows of an aggregation may be divided among workers.

// isSplittable reports whether the rows of a group may be aggregated in any order, and in parts whose states are merged. Most
// other functions qualify if they merge states already, which arrive in any order.
func (fn *funcPlan) isSplittable() bool { return !fn.isWhole() && fn.ignoresOrder() }

func (fn *funcPlan) ignoresOrder() bool {
	switch fn.f.Tp {
	case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max,
		tipb.ExprType_ApproxCountDistinct, agg.TypePercentileCont, agg.TypePercentileDisc:
		return len(fn.f.OrderBy) == 0
	}
	if agg.IsVariance(fn.f.Tp) || agg.IsBivariate(fn.f.Tp) {
		return len(fn.f.OrderBy) == 0
	}
	return fn.merge && !isCostly(*fn) && fn.f.Tp != agg.TypeWasm
}

// isCostly reports whether a function keeps all values in their order, or in a set. That costs more than partitioning them.
func isCostly(fn funcPlan) bool {
	switch fn.f.Tp {
	case tipb.ExprType_GroupConcat, tipb.ExprType_JsonArrayAgg, tipb.ExprType_JsonObjectAgg:
		return true
	}
	return fn.isWhole()
}

func (p *groupPlan) isSplittable() bool {
	return p.repeatsGroups() || !slices.ContainsFunc(p.funcs, func(fn funcPlan) bool { return !fn.isSplittable() })
}

// isDivisible reports whether divide applies: all functions are splittable, apart from DISTINCT.
func (p *groupPlan) isDivisible() bool {
	return p.repeatsGroups() || !slices.ContainsFunc(p.funcs, func(fn funcPlan) bool { return !fn.ignoresOrder() })
}

// isPartitionable reports whether the plan can run as a parallelAggregation. Each partition would need an instance of a WebAssembly
// function.
func (p *groupPlan) isPartitionable() bool {
	return p.isDivisible() || p.groupBy > 0 && !slices.ContainsFunc(p.funcs, func(fn funcPlan) bool { return fn.f.Tp == agg.TypeWasm })
}

// groupDivision divides the functions of a plan. Each part yields partial states, and merging those of all parts gives the result.
type groupDivision struct {
	// plain has the functions without DISTINCT, and sees all rows. It is nil if there are none, and no group depends on it.
	plain *groupSubplan
	// distinct has a part for each list of arguments. Its states can be merged if equal arguments are in one partition.
	distinct []groupSubplan
}

// groupSubplan is a partial aggregation with the keys and some of the functions of another plan.
type groupSubplan struct {
	plan    *groupPlan
	funcs   []int // the indexes of the functions in the other plan
	columns []int // its input, as indexes into that of the other plan
}

// divide requires isDivisible, and a plan whose keys come first.
func (p *groupPlan) divide() *groupDivision {
	var plain []int
	var lists [][]int
	for i, fn := range p.funcs {
		at := slices.IndexFunc(lists, func(list []int) bool { return slices.Equal(p.funcs[list[0]].args, fn.args) })
		switch {
		case !fn.isWhole():
			plain = append(plain, i)
		case at < 0:
			lists = append(lists, []int{i})
		default:
			lists[at] = append(lists[at], i)
		}
	}
	d := new(groupDivision)
	nullable := false
	for _, list := range lists {
		nullable = nullable || slices.ContainsFunc(p.funcs[list[0]].types, isNullable)
		d.distinct = append(d.distinct, p.subplan(list, false))
	}
	if len(plain) > 0 || len(lists) == 0 || nullable && p.groupBy > 0 {
		d.plain = new(p.subplan(plain, len(lists) == 0))
	}
	return d
}

func isNullable(ft *tipb.FieldType) bool { return ft.Flag&column.FlagNotNull == 0 }

// subplan returns the part with the given functions. Its input has only the columns that they need, or with all the same columns.
func (p *groupPlan) subplan(funcs []int, all bool) groupSubplan {
	s := groupSubplan{plan: &groupPlan{env: p.env, groupBy: p.groupBy}, funcs: funcs, columns: p.keyColumns()}
	for all && len(s.columns) < len(p.types) {
		s.columns = append(s.columns, len(s.columns))
	}
	for _, fn := range elementsAt(p.funcs, funcs) {
		args := fn.args
		fn.args, fn.partial = nil, true
		for _, at := range args {
			if !slices.Contains(s.columns, at) {
				s.columns = append(s.columns, at)
			}
			fn.args = append(fn.args, slices.Index(s.columns, at))
		}
		s.plan.funcs, s.plan.stateTypes = append(s.plan.funcs, fn), append(s.plan.stateTypes, fn.state...)
	}
	s.plan.types, s.plan.stateTypes = elementsAt(p.types, s.columns), append(s.plan.stateTypes, p.keys()...)
	s.plan.fields = s.plan.stateTypes
	return s
}

// allStates converts a dense batch of the part's states to states of the whole plan. The other functions have seen no rows.
func (s *groupSubplan) allStates(whole *groupPlan, b Batch) ([]arrow.Array, error) {
	if len(s.funcs) == len(whole.funcs) {
		return b.Cols, nil
	}
	var cols []arrow.Array
	own := b.Cols
	for i, fn := range whole.funcs {
		if slices.Contains(s.funcs, i) {
			cols, own = append(cols, own[:len(fn.state)]...), own[len(fn.state):]
			continue
		}
		acc, err := agg.New(fn.f, fn.types, whole.env.Expr)
		if err != nil {
			return nil, err
		}
		acc.Resize(b.Rows)
		empty, err := acc.Partial(0, b.Rows)
		if err != nil {
			return nil, err
		}
		cols = append(cols, empty...)
	}
	return append(cols, own...), nil
}

// hasSimpleStates reports whether a group's rows may become separate states, which are merged in their order.
func (p *groupPlan) hasSimpleStates() bool {
	return p.groupBy > 0 && p.mergeable() && !slices.ContainsFunc(p.funcs, func(fn funcPlan) bool {
		switch fn.f.Tp {
		case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			return false
		case agg.TypePercentileCont, agg.TypePercentileDisc:
			return p.env.Partial
		}
		return !agg.IsVariance(fn.f.Tp)
	})
}
