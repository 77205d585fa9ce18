package cost

import (
	"maps"
	"math"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file propagates column statistics through the operators that rename columns: projections, unions and shared queries.

func (est *Estimator) estimateProject(n *logical.Project) *Estimate {
	e := est.Estimate(n.Child)
	var ndv map[*scalar.Column]float64
	for i, c := range n.Out {
		from := n.Exprs[i]
		if from.IsCol() && from.Col == c {
			continue
		}
		values := 0.0
		if from.IsConst() {
			values = 1
		} else if from.IsCol() {
			values = e.Ndv[from.Col]
			if t, ok := est.columns[from.Col]; ok {
				est.columns[c] = t
			}
		}
		if values > 0 {
			if ndv == nil {
				ndv = maps.Clone(e.Ndv)
			}
			if ndv == nil {
				ndv = map[*scalar.Column]float64{}
			}
			ndv[c] = values
		}
	}
	if ndv == nil {
		return e
	}
	renamed := *e
	renamed.Ndv, renamed.of = ndv, est
	return &renamed
}

// estimateUnion assumes that a column draws from the same values in all operands. Each distinct constant that an operand supplies
// for the column adds one value.
func (est *Estimator) estimateUnion(n *logical.Union) *Estimate {
	e := &Estimate{Ndv: make(map[*scalar.Column]float64, len(n.Out)), of: est}
	for _, c := range n.Children {
		e.Rows += est.Estimate(c).Rows
	}
	for i, out := range n.Out {
		most, constants, known := 0.0, map[string]bool{}, true
		for _, c := range n.Children {
			cols := c.Columns()
			if i >= len(cols) {
				return e
			}
			if v := constantOf(c, cols[i]); v != nil {
				constants[v.Key()] = true
				continue
			}
			values := est.Estimate(c).NdvOf(cols[i])
			most, known = math.Max(most, values), known && values > 0
		}
		if known {
			e.Ndv[out] = most + float64(len(constants))
		}
	}
	return e
}

// constantOf returns the constant that column c has in all rows of n, or nil.
func constantOf(n logical.Node, c *scalar.Column) *scalar.Expr {
	switch n := n.(type) {
	case *logical.Project:
		for i, out := range n.Out {
			if out != c {
				continue
			}
			if n.Exprs[i].IsConst() {
				return n.Exprs[i]
			}
			if n.Exprs[i].IsCol() {
				return constantOf(n.Child, n.Exprs[i].Col)
			}
		}
	case *logical.Select:
		return constantOf(n.Child, c)
	}
	return nil
}

func (est *Estimator) estimateShared(n *logical.Shared) *Estimate {
	of := est.Estimate(n.Q.Node)
	e := &Estimate{Rows: n.Q.Rows, Ndv: make(map[*scalar.Column]float64, len(n.Out)), of: est}
	for i, c := range n.Q.Cols {
		e.Ndv[n.Out[i]] = of.NdvOf(c)
		if t, ok := est.columns[c]; ok {
			est.columns[n.Out[i]] = t
		}
	}
	return e
}
