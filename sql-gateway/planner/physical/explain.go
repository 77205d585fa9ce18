package physical

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

func (p *Base) line(info string) Explain { return Explain{Name: p.name, Rows: p.Rows, Info: info} }

// Explain tells table, index, ranges and order.
func (p *Scan) Explain(v Bindings) Explain {
	e, path := p.line(""), p.Path.Bind(v.bind)
	e.Access = "table:" + p.Scan.Alias
	if path.Table.Files != nil {
		e.Info = p.filesText()
		return e
	}
	if path.Pruning != nil {
		e.Access += ", partition:" + path.Pruning.Text()
	}
	if ix := path.Index; ix != nil {
		e.Access += indexText(path.Table, ix)
	}
	var parts []string
	if search := p.Vector; search != nil {
		e.Access += ", vector index:" + search.Index.Name + "(" + strings.ToLower(path.Table.Columns[search.Index.Column].Name) + ")"
		parts = append(parts, fmt.Sprintf("approximate, effort:%d", search.Effort))
	}
	if r := rangeText(path, v); r != "" {
		parts = append(parts, r)
	}
	if path.Skip != nil {
		parts = append(parts, skipText(path.Skip, v))
	}
	if p.Order != nil {
		parts = append(parts, "keep order:true")
		if p.Order.Desc {
			parts = append(parts, "desc")
		}
	} else {
		parts = append(parts, "keep order:false")
	}
	if path.Loose {
		parts = append(parts, "loose")
	}
	if p.Scan.Pseudo {
		parts = append(parts, "stats:pseudo")
	}
	e.Info = strings.Join(parts, ", ")
	return e
}

func indexText(t *schema.Table, ix *schema.Index) string {
	names := make([]string, len(ix.Columns))
	for i, c := range ix.Columns {
		col := t.Columns[c.Offset]
		names[i] = strings.ToLower(col.Name)
		if col.Hidden {
			names[i] = col.Generated.Expr
		}
	}
	return ", index:" + ix.Name + "(" + strings.Join(names, ", ") + ")"
}

// rangeText says which conditions cut the ranges of a bound path. Path.Bind leaves out the conditions of From, which v binds.
func rangeText(p *access.Path, v Bindings) string {
	if !p.IsRestricted() {
		return ""
	}
	if window := p.Window(); window != nil {
		return "range: cells around " + window.String()
	}
	if branches := p.Branches(); branches != nil {
		if second := p.SecondBranches(); second != nil {
			return "range:" + unionText(branches, v) + " within " + unionText(second, v)
		}
		return "range:" + unionText(branches, v)
	}
	if access.AllConst(p) {
		return "range:" + intervals(p)
	}
	var conds []string
	for _, part := range p.Parts {
		if part.Outer != nil {
			conds = append(conds, "eq("+part.Col.Name+", "+v.text(part.Outer)+")")
			continue
		}
		if part.From == nil && len(part.Points) == 1 && part.Points[0] != nil {
			conds = append(conds, "eq("+part.Col.Name+", "+part.Points[0].String()+")")
		}
		for _, c := range part.From {
			conds = append(conds, v.text(c))
		}
	}
	return "range: decided by [" + strings.Join(conds, " ") + "]"
}

// unionText lists the ranges of the branches of an OR.
func unionText(branches []*access.Path, v Bindings) string {
	var list []string
	for _, b := range branches[:min(len(branches), maxShownRanges+1)] {
		list = append(list, strings.TrimSpace(strings.TrimPrefix(rangeText(b, v), "range:")))
	}
	return strings.Join(shorten(list), ", ")
}

const maxShownRanges = 8

// intervals prints ranges as TiDB does: [1 2,1 2], (5,+inf].
func intervals(p *access.Path) string {
	prefixes := []string{""}
	for _, step := range p.Steps() {
		if step.Points == nil {
			lo, hi := boundText(p, step.Parts[0])
			out := make([]string, len(prefixes))
			for i, pre := range prefixes {
				out[i] = lo[:1] + joinText(pre, lo[1:]) + "," + joinText(pre, hi[:len(hi)-1]) + hi[len(hi)-1:]
			}
			return strings.Join(shorten(out), ", ") + exceptText(step.Parts[0].Except)
		}
		var next []string
		for _, pre := range prefixes {
			for _, values := range step.Points {
				key := pre
				for _, pt := range values {
					key = joinText(key, pointText(pt))
				}
				next = append(next, key)
			}
			if len(next) > maxShownRanges {
				break
			}
		}
		prefixes = next
	}
	for i, pre := range prefixes {
		prefixes[i] = "[" + pre + "," + pre + "]"
	}
	return strings.Join(shorten(prefixes), ", ")
}

func exceptText(points []*scalar.Expr) string {
	if points == nil {
		return ""
	}
	var list []string
	for _, pt := range points[:min(len(points), maxShownRanges+1)] {
		list = append(list, pointText(pt))
	}
	return " except (" + strings.Join(shorten(list), ", ") + ")"
}

func shorten(list []string) []string {
	if len(list) > maxShownRanges {
		return append(list[:maxShownRanges], "...")
	}
	return list
}

func joinText(pre, s string) string {
	if pre == "" {
		return s
	}
	return pre + " " + s
}

func pointText(pt *scalar.Expr) string {
	if pt == nil {
		return "NULL"
	}
	return pt.String()
}

// boundText gives the tightest bounds, as their keys say.
func boundText(p *access.Path, part access.Part) (lo, hi string) {
	lo, hi = "[-inf", "+inf]"
	var loKey, hiKey []byte
	for _, c := range part.Bounds {
		from, to, _ := p.BoundKeys(nil, c, p.PartType(part))
		if from != nil && bytes.Compare(from, loKey) < 0 || to != nil && hiKey != nil && bytes.Compare(to, hiKey) > 0 {
			continue
		}
		if from != nil {
			loKey = from
		}
		if to != nil {
			hiKey = to
		}
		if keyrange.NotNull(c) != nil {
			continue
		}
		info, ok := scalar.CmpOpOf(c.Sig)
		if !ok {
			prefix := keyrange.LikePrefix(c)
			lo, hi = `["`+prefix+`"`, `"`+prefix+`…")`
			continue
		}
		v := c.Args[1].String()
		switch info.Op {
		case scalar.CmpLT:
			hi = v + ")"
		case scalar.CmpLE:
			hi = v + "]"
		case scalar.CmpGT:
			lo = "(" + v
		case scalar.CmpGE:
			lo = "[" + v
		}
	}
	return lo, hi
}

func (p *Select) Explain(v Bindings) Explain {
	var parts []string
	if len(p.Conds) > 0 {
		parts = append(parts, v.list(p.Conds))
	}
	for _, f := range p.Filters {
		parts = append(parts, "in("+f.Column.Name+", "+v.text(f.Key)+" of "+ExplainID(f.join)+")")
	}
	return p.line(strings.Join(parts, ", "))
}

func (p *Project) Explain(v Bindings) Explain { return p.line(v.computed(p.Exprs, p.Cols)) }

// Explain shows a projection and its conditions.
func (p *Stepwise) Explain(v Bindings) Explain {
	text := v.computed(p.Exprs, p.Cols)
	if len(p.Conds) > 0 {
		text = strings.TrimSpace(text + " where " + v.list(p.Conds))
	}
	return p.line(text)
}

func (p *Aggregate) Explain(v Bindings) Explain {
	var parts []string
	if len(p.Keys) > 0 {
		parts = append(parts, "group by:"+v.list(p.Keys))
	}
	for _, f := range p.Aggs {
		distinct := ""
		if f.Distinct && p.Mode == tipb.AggFunctionMode_CompleteMode {
			distinct = "distinct "
		}
		parts = append(parts, "funcs:"+f.Name+"("+distinct+v.list(f.Args)+")->"+f.Out.Name)
	}
	return p.line(strings.Join(parts, ", "))
}

func (p *Sort) Explain(v Bindings) Explain {
	info := v.order(p.By)
	if p.Keys > 0 {
		info = "partition by " + v.order(p.By[:p.Keys]) + " order by " + v.order(p.By[p.Keys:])
	}
	if p.TopN {
		info += fmt.Sprintf(", offset:0, count:%d", p.Count)
	}
	if p.Merges {
		info += ", merge of sorted tasks"
	}
	if p.Ranked {
		info += fmt.Sprintf(", up to rank:%d", p.Count)
	}
	return p.line(info)
}

func (p *Limit) Explain(Bindings) Explain {
	return p.line(fmt.Sprintf("offset:%d, count:%d", p.Offset, p.Count))
}

func (p *Join) Explain(v Bindings) Explain {
	kind := p.Kind.String()
	if p.NullAware {
		kind = "Null-aware " + kind
	}
	parts := []string{kind}
	var eq []string
	for i, l := range p.LeftKeys {
		eq = append(eq, fmt.Sprintf("eq(%s, %s)", v.text(l), v.text(p.RightKeys[i])))
	}
	if len(eq) > 0 {
		parts = append(parts, "equal:["+strings.Join(eq, " ")+"]")
	} else {
		parts = append([]string{"CARTESIAN " + kind}, parts[1:]...)
	}
	if len(p.InEq) > 0 {
		parts = append(parts, "in:["+v.list(p.InEq)+"]")
	}
	if len(p.Other) > 0 {
		parts = append(parts, "other cond:"+v.list(p.Other))
	}
	return p.line(strings.Join(parts, ", "))
}

func (p *Reader) Explain(Bindings) Explain {
	word := "data:"
	if p.Scan.Path.Index != nil {
		word = "index:"
	}
	info := word + ExplainID(p.Child)
	if b := p.Boundary; b != nil {
		info += fmt.Sprintf(", up to the %s of row %d", b.First.Cols[len(b.First.Cols)-1].Name, b.Count)
	}
	if p.Apart && p.Scan.Path.Pruning == nil {
		info += ", for each key prefix"
	}
	return p.line(info)
}

func (p *Lookup) Explain(v Bindings) Explain {
	if p.Filter != nil {
		return p.line("index filter:" + v.list(p.Filter.Conds))
	}
	if p.Merged != nil {
		return p.line("type: union")
	}
	if p.Limit != nil {
		return p.line(fmt.Sprintf("limit embedded(offset:%d, count:%d)", p.Limit.Offset, p.Limit.Count))
	}
	return p.line("")
}
func (p *Union) Explain(Bindings) Explain  { return p.line("") }
func (p *Single) Explain(Bindings) Explain { return p.line("") }
func (p *Values) Explain(Bindings) Explain { return p.line(fmt.Sprintf("rows:%d", len(p.Rows))) }

// Alias is what the statement calls the table.
func (p *Virtual) Alias() string { return p.alias }

func (p *Virtual) Explain(Bindings) Explain {
	e := p.line("")
	e.Access = "table:" + p.alias
	return e
}

func (p *Apply) Explain(v Bindings) Explain {
	info := "CARTESIAN " + p.Node.Kind.String()
	if len(p.Node.NullAware) > 0 {
		info += ", in:[" + v.list(p.Node.NullAware) + "]"
	}
	if p.Batch != nil {
		info += ", batched key access"
	}
	return p.line(info)
}

// ExplainID is what EXPLAIN calls a node.
func ExplainID(p Node) string {
	if p == nil {
		return "Gathered"
	}
	return p.Basics().name + "_" + strconv.Itoa(p.Basics().id)
}
