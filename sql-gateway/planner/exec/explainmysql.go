package exec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// ExplainMySQL renders EXPLAIN FORMAT=JSON in version 1 of MySQL's layout, from which MySQL tools draw plans. Operators that MySQL
// lacks appear as their closest equivalents. Costs are the planner's, scaled so that one row read or joined costs rowCost.
//
// change is the operation of a DML statement, such as "update", and into is the target table of an INSERT. Both may be empty.
func (q *Query) ExplainMySQL(change, into string) (string, error) {
	return q.mysqlBlock(change, into).text()
}

// mysqlBlock describes the outermost query block of a statement.
func (q *Query) mysqlBlock(change, into string) jsonObject {
	x := &mysqlExplainer{}
	block := x.block(q.Root)
	switch {
	case into != "":
		block = jsonObject{
			block[0],
			{"table", targetTable(change, into)},
			{"insert_from", block[1:]},
		}
	case change != "":
		block.mark(change)
	}
	for _, s := range q.Scalars {
		block.appendTo("optimized_away_subqueries", x.subquery(s.Plan, false))
	}
	return block
}

// targetTable describes the table into which a statement inserts.
func targetTable(change, into string) jsonObject {
	return jsonObject{{change, true}, {"table_name", into}, {"access_type", "ALL"}}
}

// ExplainInsert is ExplainMySQL for INSERT ... VALUES into the table into.
func ExplainInsert(into string) (string, error) {
	return jsonObject{{"select_id", 1}, {"table", targetTable("insert", into)}}.text()
}

// text renders o as the outermost query block of a statement.
func (o jsonObject) text() (string, error) {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	err := enc.Encode(jsonObject{{"query_block", o}})
	return strings.TrimSpace(text.String()), err
}

// jsonObject is a JSON object that preserves the order of its members.
type jsonObject []jsonMember

type jsonMember struct {
	name  string
	value any
}

func (o *jsonObject) set(name string, value any) { *o = append(*o, jsonMember{name, value}) }

// appendTo appends value to the array member name, which it creates if necessary.
func (o *jsonObject) appendTo(name string, value any) {
	for i, m := range *o {
		if m.name == name {
			(*o)[i].value = append(m.value.([]any), value)
			return
		}
	}
	o.set(name, []any{value})
}

// mark sets the member flag to true in the first table of a query block.
func (o jsonObject) mark(flag string) {
	for i, m := range o {
		switch v := m.value.(type) {
		case jsonObject:
			if m.name == "table" {
				o[i].value = append(jsonObject{{flag, true}}, v...)
			} else {
				v.mark(flag)
			}
		case []any:
			if m.name == "nested_loop" {
				v[0].(jsonObject).mark(flag)
			}
		}
	}
}

// MarshalJSON implements json.Marshaler.
func (o jsonObject) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	b.WriteByte('{')
	for i, m := range o {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := enc.Encode(m.name); err != nil {
			return nil, err
		}
		b.WriteByte(':')
		if err := enc.Encode(m.value); err != nil {
			return nil, err
		}
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// rowCost is MySQL's row_evaluate_cost.
const rowCost = 0.1

func costText(c float64) string { return strconv.FormatFloat(c, 'f', 2, 64) }

// mysqlExplainer numbers query blocks.
type mysqlExplainer struct{ blocks int }

// block describes a plan as a query block.
func (x *mysqlExplainer) block(root physical.Node) jsonObject {
	x.blocks++
	out := jsonObject{{"select_id", x.blocks}}
	b := &mysqlBlock{x: x}
	inner := b.describe(root)
	if b.cost > 0 {
		out.set("cost_info", jsonObject{{"query_cost", costText(b.cost)}})
	}
	return append(append(out, inner...), b.subqueries...)
}

func (x *mysqlExplainer) subquery(plan physical.Node, dependent bool) jsonObject {
	return jsonObject{{"dependent", dependent}, {"cacheable", !dependent}, {"query_block", x.block(plan)}}
}

// mysqlBlock describes the operators of one query block.
type mysqlBlock struct {
	x          *mysqlExplainer
	cost       float64 // the cumulative cost of the tables described so far
	subqueries jsonObject
}

// describe returns the members that represent p in the enclosing object.
func (b *mysqlBlock) describe(p physical.Node) jsonObject {
	if below := skipRowOperators(p); !isTableAccess(below) {
		p = below
	}
	switch p := p.(type) {
	case *physical.Sort:
		return b.wrap("ordering_operation", p.Child, jsonMember{"using_filesort", true})
	case *physical.Aggregate:
		name := "grouping_operation"
		if len(p.Aggs) == 0 {
			name = "duplicates_removal"
		}
		if len(p.Keys) == 0 {
			return b.describe(p.Child)
		}
		return b.wrap(name, p.Child, jsonMember{"using_temporary_table", !p.Streams}, jsonMember{"using_filesort", false})
	case *physical.Window:
		var functions []string
		for _, f := range p.Node.Funcs {
			functions = append(functions, f.Name)
		}
		windows := []any{jsonObject{{"name", "<unnamed window>"}, {"functions", functions}}}
		return b.wrap("windowing", p.Child, jsonMember{"windows", windows})
	case *physical.Union:
		return b.union(p)
	case *physical.Values:
		if len(p.Rows) == 0 {
			return jsonObject{{"message", "Impossible WHERE"}}
		}
		return jsonObject{{"message", "No tables used"}}
	}
	tables := b.tables(p, filter{})
	if len(tables) == 1 {
		return jsonObject{{"table", tables[0]}}
	}
	loop := make([]any, len(tables))
	for i, t := range tables {
		loop[i] = jsonObject{{"table", t}}
	}
	return jsonObject{{"nested_loop", loop}}
}

// skipRowOperators returns the first node at or below p that is not a filter, projection, limit or similar pass-through operator.
func skipRowOperators(p physical.Node) physical.Node {
	for {
		switch p.(type) {
		case *physical.Select, *physical.Project, *physical.Limit, *physical.Lock, *physical.Single,
			*physical.GrandTotal, *physical.Stepwise, *physical.FirstRows:
			p = p.Inputs()[0]
		default:
			return p
		}
	}
}

// isTableAccess reports whether p is shown as a list of tables. A filter above such a node is attached to one of its tables.
func isTableAccess(p physical.Node) bool {
	switch p.(type) {
	case *physical.Sort, *physical.Aggregate, *physical.Window, *physical.Union, *physical.Values:
		return false
	}
	return true
}

// wrap describes an operator that consumes all of its input, as the member name with the description of child nested in it.
func (b *mysqlBlock) wrap(name string, child physical.Node, members ...jsonMember) jsonObject {
	return jsonObject{{name, append(jsonObject(members), b.describe(child)...)}}
}

func (b *mysqlBlock) union(p *physical.Union) jsonObject {
	var parts []any
	for _, part := range p.Parts {
		parts = append(parts, b.x.subquery(part, false))
	}
	return jsonObject{{"union_result", jsonObject{{"using_temporary_table", false}, {"query_specifications", parts}}}}
}

// filter accumulates the predicates that the operators above a table apply to its rows.
type filter struct {
	conds []string
	rows  float64 // the rows that remain; 0 means all
}

// with returns f with the predicates of another node, whose estimate is rows. The estimate of the topmost node is kept.
func (f filter) with(rows float64, conds ...*scalar.Expr) filter {
	if f.rows == 0 {
		f.rows = rows
	}
	texts := make([]string, len(conds), len(conds)+len(f.conds))
	for i, c := range conds {
		texts[i] = sqlText(c)
	}
	f.conds = append(texts, f.conds...)
	return f
}

// tables describes the tables that p reads, in join order.
func (b *mysqlBlock) tables(p physical.Node, f filter) []jsonObject {
	rows := p.Basics().Rows
	switch p := p.(type) {
	case *physical.Select:
		return b.tables(p.Child, f.with(rows, p.Conds...))
	case *physical.Project, *physical.Limit, *physical.Lock, *physical.Single, *physical.FirstRows,
		*physical.GrandTotal, *physical.Stepwise, *physical.Precompute, *physical.JSONTable, *physical.Series:
		return b.tables(p.Inputs()[0], f)
	case *physical.Join:
		return b.join(p, f)
	case *physical.Apply:
		out := b.tables(p.Left, f)
		b.subqueries.appendTo("attached_subqueries", b.x.subquery(p.Right, true))
		return out
	case *physical.Reader:
		return b.pushed(p.Child, nil, f)
	case *physical.Lookup:
		if f = f.with(rows, conditions(p.Table.Child)...); p.Filter != nil {
			f = f.with(rows, p.Filter.Conds...)
		}
		return b.pushed(p.Index.Child, nil, f)
	case *physical.BatchedJoin:
		return append(b.tables(p.Outer, f), b.tables(p.Joined, filter{})...)
	case *physical.Part:
		if p.Fetch != nil {
			return b.tables(p.Fetch, f)
		}
		if p.Of.Open != nil {
			return []jsonObject{b.addEstimates(jsonObject{{"table_name", p.Of.Alias}, {"access_type", "ALL"}}, rows, 0, f)}
		}
		return nil // already listed as the outer side of the enclosing batched join
	case *physical.Shared:
		return []jsonObject{b.derived(p.Q.Name, p.Q.Plan, f)}
	case *physical.Virtual:
		return []jsonObject{b.addEstimates(jsonObject{{"table_name", p.Alias()}, {"access_type", "ALL"}}, rows, 0, f)}
	}
	return []jsonObject{b.derived(fmt.Sprintf("<derived%d>", b.x.blocks+1), p, f)}
}

// join lists the build side of a hash join, or the outer side of an index join, before the other side.
func (b *mysqlBlock) join(p *physical.Join, f filter) []jsonObject {
	first, second := p.Left, p.Right
	if p.Lookup == nil && !p.BuildLeft || p.Lookup != nil && p.Lookup.Inner == p.Left {
		first, second = p.Right, p.Left
	}
	out := b.tables(first, filter{})
	at := len(out)
	f = f.with(p.Rows, p.Other...)
	for i, l := range p.LeftKeys {
		f.conds = append(f.conds, "("+sqlText(l)+" = "+sqlText(p.RightKeys[i])+")")
	}
	out = append(out, b.tables(second, f)...)
	if p.Lookup == nil && at < len(out) {
		out[at].set("using_join_buffer", "hash join")
	}
	return out
}

// pushed appends the tables of a pushed plan to out. The right sides of its joins come first.
func (b *mysqlBlock) pushed(p physical.Node, out []jsonObject, f filter) []jsonObject {
	switch p := p.(type) {
	case *physical.Scan:
		return append(out, b.table(p, f))
	case *physical.Exchange:
		return append(out, b.tables(p.Reader, f)...)
	case *physical.Select:
		f = f.with(p.Rows, p.Conds...)
	case *physical.Join:
		if x, ok := p.Right.(*physical.Exchange); ok {
			out = append(out, b.tables(x.Reader, filter{})...)
		} else {
			out = append(out, b.tables(p.Right, filter{})...)
		}
	}
	return b.pushed(p.Inputs()[0], out, f)
}

// conditions returns the filter predicates of a pushed plan.
func conditions(p physical.Node) (conds []*scalar.Expr) {
	for ; len(p.Inputs()) > 0; p = p.Inputs()[0] {
		if s, ok := p.(*physical.Select); ok {
			conds = append(conds, s.Conds...)
		}
	}
	return conds
}

// derived describes a table that is the result of another query block.
func (b *mysqlBlock) derived(name string, plan physical.Node, f filter) jsonObject {
	t := b.addEstimates(jsonObject{{"table_name", name}, {"access_type", "ALL"}}, plan.Basics().Rows, 0, f)
	t.set("materialized_from_subquery", jsonObject{
		{"using_temporary_table", true}, {"dependent", false}, {"cacheable", true}, {"query_block", b.x.block(plan)}})
	return t
}

// table describes a scan.
func (b *mysqlBlock) table(p *physical.Scan, f filter) jsonObject {
	path, def := p.Path, p.Scan.Table
	t := jsonObject{{"table_name", p.Scan.Alias}}
	if path.Pruning != nil {
		t.set("partitions", path.Pruning.Names())
	}
	t.set("access_type", accessType(p))
	if keys := possibleKeys(p); len(keys) > 0 {
		t.set("possible_keys", keys)
	}
	if name := keyName(p); name != "" {
		t.set("key", name)
		var parts, refs []string
		for _, part := range path.Parts {
			parts = append(parts, strings.TrimPrefix(part.Col.Name, strings.ToLower(p.Scan.Alias)+"."))
			if part.Outer != nil {
				refs = append(refs, part.Outer.String())
			} else if part.IsPoint() && len(part.Points) == 1 {
				refs = append(refs, "const")
			}
		}
		if parts != nil {
			t.set("used_key_parts", parts)
		}
		t.set("key_length", strconv.Itoa(keyLength(path)))
		if refs != nil && len(refs) == len(parts) {
			t.set("ref", refs)
		}
	}
	t = b.addEstimates(t, p.Rows, path.Cost, f)
	if path.Index != nil && path.Covering {
		t.set("using_index", true)
	}
	var used []string
	for i, off := range p.Scan.Offsets {
		if off >= 0 && slices.Contains(p.Scan.Output(), p.Scan.Cols[i]) {
			used = append(used, def.Columns[off].Name)
		}
	}
	t.set("used_columns", used)
	return t
}

// accessType returns MySQL's access_type for a scan.
func accessType(scan *physical.Scan) string {
	p := scan.Path
	points := len(p.Parts) > 0 && p.Branches() == nil && p.Skip == nil
	joined := false
	for _, part := range p.Parts {
		points = points && (part.Outer != nil || part.IsPoint() && len(part.Points) == 1)
		joined = joined || part.Outer != nil
	}
	switch {
	case points && p.IsUnique() && joined:
		return "eq_ref"
	case points && p.IsUnique():
		return "const"
	case points:
		return "ref"
	case p.IsRestricted() || p.Skip != nil:
		return "range"
	case keyName(scan) != "":
		return "index"
	}
	return "ALL"
}

// keyName returns the name of the index that a scan uses to find or to order rows, or "" for a full table scan.
func keyName(scan *physical.Scan) string {
	p := scan.Path
	switch {
	case p.Index != nil:
		return p.Index.Name
	case (p.IsRestricted() || p.Skip != nil || scan.Order != nil) && len(p.Table.HandleColumns()) > 0:
		return "PRIMARY"
	}
	return ""
}

// possibleKeys returns the visible indexes whose first column a predicate references, which may be that of a join.
func possibleKeys(scan *physical.Scan) (names []string) {
	s, used := scan.Scan, scalar.ColumnSet{}
	used.AddColumns(s.Conds...)
	searched := ""
	if len(scan.Path.Parts) > 0 || scan.Path.IsRestricted() || scan.Path.Skip != nil {
		searched = keyName(scan)
	}
	for _, ix := range s.Table.Indexes {
		if c := s.ColumnAt(ix.Columns[0].Offset); ix.Name == searched || c != nil && used[c] && !ix.Invisible {
			names = append(names, ix.Name)
		}
	}
	return names
}

// addEstimates adds the rows read, the rows produced, the costs and the attached predicates to table t.
func (b *mysqlBlock) addEstimates(t jsonObject, read, cost float64, f filter) jsonObject {
	joined := f.rows
	if joined == 0 {
		joined = read
	}
	readCost, evalCost := max(cost, read)*rowCost, joined*rowCost
	b.cost += readCost + evalCost
	t = append(t, jsonObject{
		{"rows_examined_per_scan", int64(math.Ceil(read))}, {"rows_produced_per_join", int64(math.Ceil(joined))},
		{"filtered", costText(min(joined/max(read, 1), 1) * 100)},
		{"cost_info", jsonObject{
			{"read_cost", costText(readCost)}, {"eval_cost", costText(evalCost)}, {"prefix_cost", costText(b.cost)},
		}},
	}...)
	if len(f.conds) > 0 {
		text := strings.Join(f.conds, " and ")
		if len(f.conds) > 1 {
			text = "(" + text + ")"
		}
		t.set("attached_condition", text)
	}
	return t
}

// infix maps function names to SQL's infix operators.
var infix = map[string]string{
	"eq": "=", "ne": "<>", "lt": "<", "le": "<=", "gt": ">", "ge": ">=", "nulleq": "<=>",
	"and": "and", "or": "or", "xor": "xor", "like": "like",
	"plus": "+", "minus": "-", "mul": "*", "div": "/", "intdiv": "DIV", "mod": "%",
}

// sqlText formats an expression in SQL syntax.
func sqlText(e *scalar.Expr) string {
	switch {
	case e.IsCol():
		names := strings.SplitN(e.Col.Name, ".", 2)
		for i, n := range names {
			names[i] = sqlquote.Identifier(n)
		}
		return strings.Join(names, ".")
	case e.Kind != scalar.KindFunc:
		return e.String()
	}
	args := make([]string, len(e.Args))
	for i, a := range e.Args {
		args[i] = sqlText(a)
	}
	switch op := infix[e.Name]; {
	case op != "" && len(args) >= 2:
		return "(" + args[0] + " " + op + " " + args[1] + ")"
	case e.Name == "isnull":
		return "(" + args[0] + " is null)"
	case e.Name == "not":
		return "(not " + args[0] + ")"
	case e.Name == "in":
		return "(" + args[0] + " in (" + strings.Join(args[1:], ",") + "))"
	}
	return e.Name + "(" + strings.Join(args, ",") + ")"
}
