package planner

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// TestRules shows what the rules of the rewriter do, one at a time: the plan that a rule gets, and what it makes of it. Commands are
// ddl and rows, as in TestScripts, and the rules: decorrelate, push (conditions go down, joins find their order) and prune, each
// after those before it. estimate prints how many rows each node probably gives.
func TestRules(t *testing.T) {
	datadriven.Walk(t, "testdata/rules", func(t *testing.T, path string) {
		w := newWorld(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "ddl":
				for _, s := range strings.Split(strings.TrimSuffix(d.Input, ";"), ";") {
					w.ddl(s)
				}
				return ""
			case "rows":
				for _, arg := range d.CmdArgs {
					var n int
					d.ScanArgs(t, arg.Key, &n)
					w.rows[arg.Key] = float64(n)
				}
				return ""
			}
			out, err := w.apply(d.Cmd, d.Input)
			if err != nil {
				return errorText(err)
			}
			return out
		})
	})
}

// apply binds a query and applies the rules up to one of them.
func (w *world) apply(rule, sql string) (string, error) {
	b, err := bind.Query(w.context(), w.parse(sql).(ast.ResultSetNode))
	if err != nil {
		return "", err
	}
	o := newOptimizer(b)
	n, err := o.placeShared(b.Node)
	if err != nil {
		return "", err
	}
	for _, r := range []struct {
		name  string
		apply func(logical.Node) (logical.Node, error)
	}{
		{"decorrelate", o.Decorrelate},
		{"push", func(n logical.Node) (logical.Node, error) { return o.Push(n, nil) }},
		{"prune", func(n logical.Node) (logical.Node, error) {
			o.Prune(n, scalar.SetOf(b.Cols))
			n = o.ReduceBySemiJoins(o.PushJoinsBelowUnions(o.EliminateDistinct(o.RewriteAggregations(o.HoistProjections(n)))))
			o.Prune(n, scalar.SetOf(b.Cols))
			return n, nil
		}},
	} {
		before := tree(n, nil)
		if n, err = r.apply(n); err != nil {
			return "", err
		}
		if r.name == rule {
			return before + "=>\n" + tree(n, nil), nil
		}
	}
	if rule != "estimate" {
		return "", fmt.Errorf("unknown rule %s", rule)
	}
	return tree(n, func(n logical.Node) string { return fmt.Sprintf("%.0f", o.Estimate(n).Rows) }), nil
}

// tree prints a logical plan, a node a line, with a note before each.
func tree(n logical.Node, note func(logical.Node) string) string {
	var out strings.Builder
	var visit func(n logical.Node, depth int)
	visit = func(n logical.Node, depth int) {
		line := strings.Repeat("  ", depth) + strings.TrimPrefix(fmt.Sprintf("%T", n), "*logical.") + " " + nodeText(n)
		if note != nil {
			line = fmt.Sprintf("%8s  %s", note(n), line)
		}
		out.WriteString(strings.TrimRight(line, " ") + "\n")
		for _, c := range n.Inputs() {
			visit(c, depth+1)
		}
	}
	visit(n, 0)
	return out.String()
}

func nodeText(n logical.Node) string {
	switch n := n.(type) {
	case *logical.Scan:
		text := n.Alias
		if n.Out != nil {
			text += " of " + columnNames(n.Cols)
		}
		if len(n.Conds) > 0 {
			text += " where " + scalar.JoinStrings(n.Conds)
		}
		return text
	case *logical.Select:
		return scalar.JoinStrings(n.Conds)
	case *logical.Project:
		return scalar.JoinStrings(n.Exprs)
	case *logical.Stepwise:
		return scalar.JoinStrings(n.Exprs)
	case *logical.Join:
		return joinText(n)
	case *logical.Apply:
		return joinText(&n.Join)
	case *logical.Aggregate:
		var parts []string
		for _, f := range n.Aggs {
			parts = append(parts, f.Name+"("+scalar.JoinStrings(f.Args)+")")
		}
		text := strings.Join(parts, ", ")
		if len(n.Keys) > 0 {
			text += " by " + scalar.JoinStrings(n.Keys)
		}
		return text
	case *logical.Sort:
		var parts []string
		for _, o := range n.By {
			parts = append(parts, o.Expr.String())
		}
		return strings.Join(parts, ", ")
	case *logical.Limit:
		return fmt.Sprintf("%d, %d", n.Offset, n.Count)
	}
	return ""
}

func joinText(n *logical.Join) string {
	text := n.Kind.String()
	if len(n.On)+len(n.NullAware) > 0 {
		text += " on " + scalar.JoinStrings(append(n.On[:len(n.On):len(n.On)], n.NullAware...))
	}
	return text
}

func columnNames(cols []*scalar.Column) string {
	names := make([]string, len(cols))
	for i, c := range cols {
		names[i] = c.Name
	}
	return strings.Join(names, ", ")
}
