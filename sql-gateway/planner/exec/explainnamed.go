package exec

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// ExplainNamed is ExplainRows with names instead of Column#22: the name of the result column if there is one, and otherwise the
// expression that computes the column.
func (q *Query) ExplainNamed(analyze *RunStats) (header []string, rows [][]string) {
	names := columnNames{}
	for i, c := range q.Root.Basics().Cols {
		if i < len(q.Fields) && isPlainName(q.Fields[i].Name) {
			names.define(c, q.Fields[i].Name)
		} else if i < len(q.Fields) && !strings.Contains(q.Fields[i].Name, "(") && q.Fields[i].Name != "" {
			names.define(c, sqlquote.Identifier(q.Fields[i].Name))
		}
	}
	for _, p := range q.Plans() {
		names.collect(p)
	}
	header, rows = q.ExplainRows(analyze)
	info := slices.Index(header, "operator info")
	for _, row := range rows {
		row[info] = names.substitute(row[info], nil)
	}
	return header, rows
}

func isPlainName(name string) bool {
	return name != "" && (name[0] < '0' || name[0] > '9') &&
		strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

const numberedColumn = "Column#"

// columnNames maps numbered columns to their definitions, which may contain other numbered columns.
type columnNames map[string]string

// define keeps the first definition of a column.
func (n columnNames) define(c *scalar.Column, text string) {
	if _, known := n[c.Name]; !known && strings.HasPrefix(c.Name, numberedColumn) && text != c.Name {
		n[c.Name] = text
	}
}

// defineByPosition names columns whose values have several sources.
func (n columnNames) defineByPosition(cols []*scalar.Column, table string) {
	for i, c := range cols {
		n.define(c, table+".column"+strconv.Itoa(i+1))
	}
}

func (n columnNames) collect(p physical.Node) {
	for _, input := range p.Inputs() {
		n.collect(input)
	}
	cols := p.Basics().Cols
	switch p := p.(type) {
	case *physical.Exchange:
		n.collect(p.Reader)
	case *physical.Project:
		n.defineComputed(cols, p.Exprs)
	case *physical.Stepwise:
		n.defineComputed(cols, p.Exprs)
	case *physical.Aggregate:
		n.defineAggregate(p)
	case *physical.Expand:
		n.define(p.Level, "grouping_set")
		n.defineComputed(p.KeyColumns(), p.Keys)
	case *physical.Window:
		for _, f := range p.Node.Funcs {
			n.define(f.Out, f.Name+"("+scalar.JoinStrings(f.Args)+")")
		}
	case *physical.Union:
		n.defineByPosition(cols, "union")
	case *physical.Recursive:
		n.defineByPosition(cols, p.Node.Name)
	case *physical.Working:
		n.defineByPosition(cols, p.Of.Name)
	case *physical.Join:
		if p.Kind == logical.JoinMark {
			n.define(cols[len(cols)-1], "has_match")
		}
	}
}

func (n columnNames) defineComputed(cols []*scalar.Column, exprs []*scalar.Expr) {
	for i, e := range exprs[:min(len(exprs), len(cols))] {
		n.define(cols[i], e.String())
	}
}

// defineAggregate defines the results of the functions, and the keys, which are the last columns.
func (n columnNames) defineAggregate(p *physical.Aggregate) {
	for _, f := range p.Aggs {
		args := scalar.JoinStrings(f.Args)
		if p.Mode == tipb.AggFunctionMode_FinalMode { // whose arguments are partial results
			args = scalar.JoinStrings(f.AggFunc.Args)
		}
		if f.Distinct {
			args = "distinct " + args
		}
		if f.Tp == tipb.ExprType_First {
			n.define(f.Out, args)
		} else {
			n.define(f.Out, f.Name+"("+args+")")
		}
	}
	if first := len(p.Cols) - len(p.Keys); first >= 0 {
		n.defineComputed(p.Cols[first:], p.Keys)
	}
}

// Definitions can nest to any depth. Beyond these limits a column keeps its number.
const (
	definitionDepthMax  = 6
	definitionLengthMax = 300
)

// substitute replaces the numbered columns in text, outside of string constants. path has the columns whose definitions text is
// a part of.
func (n columnNames) substitute(text string, path []string) string {
	var out strings.Builder
	for quoted := false; ; {
		before, after, found := strings.Cut(text, numberedColumn)
		out.WriteString(before)
		if !found {
			return out.String()
		}
		quoted = quoted != (strings.Count(before, `"`)%2 == 1)
		text = strings.TrimLeft(after, "0123456789")
		name := numberedColumn + after[:len(after)-len(text)]
		definition, known := n[name]
		if known && !quoted && len(path) < definitionDepthMax && len(definition) <= definitionLengthMax && !slices.Contains(path, name) {
			if definition = n.substitute(definition, append(path, name)); len(definition) <= definitionLengthMax {
				name = definition
			}
		}
		out.WriteString(name)
	}
}
