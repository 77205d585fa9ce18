package bind

import (
	"cmp"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// MySQL's error codes for invalid recursive common table expressions.
const (
	errRecursionNoUnion   = 3573
	errRecursionNoSeed    = 3574
	errRecursionAggregate = 3575
	errRecursionLeftJoin  = 3576
	errRecursionOnce      = 3577
)

// workingTable holds the rows of the previous iteration. The name of a recursive CTE denotes it inside the recursive query blocks.
type workingTable struct {
	of     *logical.Recursive
	fields []logical.Field
	uses   int // references in the block that is being built
}

// recursive builds a recursive common table expression: a UNION of non-recursive query blocks (the seed) followed by recursive
// ones.
func (b *builder) recursive(s *cteScope) (*rel, error) {
	name := s.cte.Name.O
	set, ok := s.cte.Query.Query.(*ast.SetOprStmt)
	if !ok {
		return nil, sqlerr.Newf(errRecursionNoUnion, "Recursive Common Table Expression '%s' should contain a UNION", name)
	}
	if set.OrderBy != nil {
		return nil, sqlerr.NotSupported("ORDER BY over UNION in a recursive common table expression")
	}
	ctes, err := withClause(set.With, s.outer, s.parent)
	if err == nil {
		ctes, err = withClause(set.SelectList.With, s.outer, ctes)
	}
	if err != nil {
		return nil, err
	}
	blocks := set.SelectList.Selects
	first := slices.IndexFunc(blocks, func(n ast.Node) bool { return mentions(n, s.name) })
	if first <= 0 {
		return nil, sqlerr.Newf(errRecursionNoSeed,
			"Recursive Common Table Expression '%s' should have one or more non-recursive query blocks "+
				"followed by one or more recursive ones", name)
	}
	seed, err := b.setOperands(&ast.SetOprSelectList{Selects: blocks[:first]}, s.outer, ctes)
	if err != nil {
		return nil, err
	}
	if err := renameColumns(seed, ciNames(s.cte.ColNameList)); err != nil {
		return nil, err
	}
	rec := &logical.Recursive{Name: s.name}
	out := &rel{node: rec, fields: seed.fields}
	for i, c := range seed.cols {
		col := b.NewColumn(b.recursiveType(seedType(seed, i)), "")
		col.Yields = c.Yields
		rec.Out = append(rec.Out, col)
		out.fields[i].Type, out.fields[i].Declared = col.Type, b.declaredType(seedType(seed, i), seed.fields[i])
	}
	out.cols = rec.Out
	if rec.Seed, err = b.castColumns(seed, rec.Out); err != nil {
		return nil, err
	}
	inner := &cteScope{name: s.name, cte: s.cte, parent: ctes, outer: s.outer, working: &workingTable{of: rec, fields: out.fields}}
	if rec.Step, err = b.recursiveBlocks(rec, blocks[first:], inner); err != nil {
		return nil, err
	}
	out.node, err = b.limit(rec, set.Limit)
	return out, err
}

// seedType returns the type of a column of the seed. The digits of a parameter's value must not round all iterations.
func seedType(seed *rel, i int) *tipb.FieldType {
	if p, ok := seed.node.(*logical.Project); ok {
		if at := slices.Index(p.Out, seed.cols[i]); at >= 0 && p.Exprs[at].HasOpenScale() {
			return scalar.ClassType(scalar.EvalDecimal)
		}
	}
	return seed.cols[i].Type
}

// recursiveType derives the type of a column from its type in the seed. It widens strings and numbers, because iterations may grow
// them.
func (b *builder) recursiveType(ft *tipb.FieldType) *tipb.FieldType {
	switch {
	case ft.Tp == column.TypeNull:
		return scalar.StringType(maxRecursiveText, b.ConnType)
	case scalar.IsEnumSet(ft), ft.Tp == column.TypeBit:
		return scalar.Nullable(ft)
	}
	switch scalar.EvalOf(ft) {
	case scalar.EvalInt:
		if scalar.IsUnsigned(ft) {
			return scalar.UintType()
		}
		return scalar.IntType()
	case scalar.EvalDecimal:
		return scalar.DecimalType(column.MaxPrecision, column.Scale(ft))
	case scalar.EvalString:
		return scalar.StringType(max(int(ft.Flen), maxRecursiveText), ft)
	}
	return scalar.Nullable(ft)
}

// declaredType returns the type that tables and views copy from a column, which is that of the seed, or nil for recursiveType.
// Computed integers are BIGINT.
func (b *builder) declaredType(ft *tipb.FieldType, f logical.Field) *tipb.FieldType {
	isInteger := scalar.EvalOf(ft) == scalar.EvalInt
	if ft.Tp == column.TypeNull || isInteger && ft.Tp == column.TypeLongLong && f.Declared == nil {
		return nil
	}
	return scalar.Nullable(cmp.Or(f.Declared, ft))
}

// maxRecursiveText is the maximum length of a utf8mb4 VARCHAR.
const maxRecursiveText = 16383

// castColumns casts the columns of a query to the types of the columns to.
func (b *builder) castColumns(r *rel, to []*scalar.Column) (logical.Node, error) {
	if len(r.cols) != len(to) {
		return nil, sqlerr.New(mysql.ErrWrongNumberOfColumnsInSelect)
	}
	exprs := make([]*scalar.Expr, len(to))
	for i, c := range r.cols {
		var err error
		if exprs[i], err = b.CastTo(scalar.Ref(c), to[i].Type); err != nil {
			return nil, err
		}
	}
	return b.newProject(r.node, exprs), nil
}

// recursiveBlocks builds the recursive query blocks, which compute the rows of one iteration from those of the previous one.
func (b *builder) recursiveBlocks(rec *logical.Recursive, blocks []ast.Node, ctes *cteScope) (logical.Node, error) {
	b.recursions++
	defer func() { b.recursions-- }()
	steps := &logical.Union{}
	for _, n := range blocks {
		ctes.working.uses = 0
		r, op, err := b.setOperand(n, ctes.outer, ctes)
		if err != nil {
			return nil, err
		}
		switch op {
		case ast.Union:
			rec.Distinct = true
		case ast.UnionAll:
		default:
			return nil, sqlerr.NotSupported("%s in a recursive common table expression", op.String())
		}
		if err := checkRecursion(r.node, rec); err != nil {
			return nil, err
		}
		step, err := b.castColumns(r, rec.Out)
		if err != nil {
			return nil, err
		}
		steps.Children = append(steps.Children, step)
	}
	if len(steps.Children) == 1 {
		return steps.Children[0], nil
	}
	for _, c := range rec.Out {
		steps.Out = append(steps.Out, b.NewColumn(c.Type, ""))
	}
	return steps, nil
}

// checkRecursion rejects operators that are not monotonic in the working table, and so cannot run on one iteration's rows:
// aggregations, windows, and joins other than inner joins with the working table on the right.
func checkRecursion(n logical.Node, rec *logical.Recursive) error {
	if !readsWorkingTable(n, rec) {
		return nil
	}
	switch n := n.(type) {
	case *logical.Aggregate, *logical.Window:
		return sqlerr.Newf(errRecursionAggregate,
			"Recursive Common Table Expression '%s' can contain neither aggregation nor window functions in recursive query block", rec.Name)
	case *logical.Apply:
		return checkRecursion(&n.Join, rec)
	case *logical.Join:
		if n.Kind != logical.JoinInner && readsWorkingTable(n.Right, rec) {
			return sqlerr.Newf(errRecursionLeftJoin, "In recursive query block of Recursive Common Table Expression '%s', "+
				"the recursive table must neither be in the right argument of a LEFT JOIN, "+
				"nor be forced to be non-first with join order hints", rec.Name)
		}
	}
	for _, c := range n.Inputs() {
		if err := checkRecursion(c, rec); err != nil {
			return err
		}
	}
	return nil
}

// readsWorkingTable reports whether a plan reads the working table of rec.
func readsWorkingTable(n logical.Node, rec *logical.Recursive) bool {
	if w, ok := n.(*logical.Working); ok {
		return w.Of == rec
	}
	return slices.ContainsFunc(n.Inputs(), func(c logical.Node) bool { return readsWorkingTable(c, rec) })
}

// workingRows binds a reference of a recursive common table expression to itself.
func (b *builder) workingRows(s *cteScope, sc *scope) (*rel, error) {
	w := s.working
	if w.uses++; w.uses > 1 || sc.parent != s.outer {
		return nil, sqlerr.Newf(errRecursionOnce, "In recursive query block of Recursive Common Table Expression '%s', "+
			"the recursive table must be referenced only once, and not in any subquery", w.of.Name)
	}
	n := &logical.Working{Of: w.of}
	for _, c := range w.of.Out {
		col := b.NewColumn(c.Type, "")
		col.Yields, n.Out = c.Yields, append(n.Out, col)
	}
	return &rel{node: n, cols: n.Out, fields: slices.Clone(w.fields)}, nil
}
