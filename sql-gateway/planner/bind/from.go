package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// from builds a FROM clause into sc and returns its rows.
func (b *builder) from(refs *ast.TableRefsClause, sc *scope) (logical.Node, error) {
	if refs == nil || refs.TableRefs == nil {
		return &logical.Values{Rows: [][]*scalar.Expr{{}}}, nil
	}
	node, names, err := b.tableRef(refs.TableRefs, sc)
	if err != nil {
		return nil, err
	}
	sc.names = names
	return node, nil
}

// tableRef builds one table reference; the names it brings are entered by the caller.
func (b *builder) tableRef(ref ast.ResultSetNode, sc *scope) (logical.Node, []*name, error) {
	if b.depth++; b.depth > sqlerr.MaxDepth {
		return nil, nil, sqlerr.TooDeep()
	}
	defer func() { b.depth-- }()
	switch r := ref.(type) {
	case *ast.Join:
		if r.Right == nil {
			return b.tableRef(r.Left, sc)
		}
		return b.join(r, sc)
	case *ast.TableSource:
		return b.tableSource(r, sc)
	}
	return nil, nil, sqlerr.NotSupported("%T in FROM", ref)
}

func (b *builder) tableSource(ts *ast.TableSource, sc *scope) (logical.Node, []*name, error) {
	switch s := ts.Source.(type) {
	case *ast.TableName:
		return b.namedTable(s, ts.AsName.O, sc)
	case *ast.Join:
		return b.tableRef(s, sc)
	case *dialect.Dual:
		node, err := b.from(nil, sc)
		return node, nil, err
	case *dialect.JSONTable:
		return b.jsonTable(s, ts.AsName.O, sc)
	case *dialect.Series:
		return b.series(s, ts, sc)
	case *dialect.FileTable:
		return b.fileTable(s, ts, sc)
	case *ast.SelectStmt, *ast.SetOprStmt:
		if ts.Lateral {
			b.laterals++
		}
		if ts.AsName.L == "" {
			return nil, nil, sqlerr.New(mysql.ErrDerivedMustHaveAlias)
		}
		parent := sc.parent
		if ts.Lateral {
			parent = &scope{names: sc.before, parent: sc.parent, ctes: sc.ctes}
		}
		defer b.fixTypes()()
		r, err := b.query(s, parent, sc.ctes)
		if err != nil {
			return nil, nil, err
		}
		if err := renameColumns(r, ciNames(ts.ColumnNames)); err != nil {
			return nil, nil, err
		}
		return b.derived(b.materializeVolatile(r, ts.AsName.L, sc), ts.AsName.O, sc)
	}
	return nil, nil, sqlerr.NotSupported("%T in FROM", ts.Source)
}

func ciNames(list []ast.CIStr) []string {
	out := make([]string, len(list))
	for i, n := range list {
		out[i] = n.O
	}
	return out
}

// renameColumns applies a column list: AS t(a, b), a CTE's or a view's.
func renameColumns(r *rel, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if len(names) != len(r.fields) {
		return sqlerr.New(mysql.ErrViewWrongList)
	}
	for i, n := range names {
		r.fields[i].Name = n
	}
	return nil
}

// derived enters a query's columns under an alias.
func (b *builder) derived(r *rel, alias string, sc *scope) (logical.Node, []*name, error) {
	if r.stored {
		forgetExact(r.cols)
	}
	src := &source{alias: strings.ToLower(alias)}
	seen := map[string]bool{}
	for i, f := range r.fields {
		attr := strings.ToLower(f.Name)
		if seen[attr] {
			return nil, nil, sqlerr.New(mysql.ErrDupFieldName, f.Name)
		}
		seen[attr] = true
		src.names = append(src.names, &name{
			col: r.cols[i], table: src.alias, attr: attr, label: f.Name, tableLabel: alias,
			origTable: f.OrigTable, origName: f.OrigName, origDB: f.DB, origin: f.Origin, buffered: r.isBuffered(),
			declared: f.Declared,
		})
	}
	return r.node, src.names, sc.addSource(src)
}

// checkClauses refuses what may follow a table's name and would change which rows are read.
func (b *builder) checkClauses(tn *ast.TableName) error {
	switch {
	case tn.AsOf != nil && !b.ctx.AsOf:
		return sqlerr.NotSupported("AS OF TIMESTAMP here")
	case tn.TableSample != nil:
		return sqlerr.NotSupported("TABLESAMPLE")
	}
	return nil
}

func (b *builder) namedTable(tn *ast.TableName, alias string, sc *scope) (logical.Node, []*name, error) {
	if err := b.checkClauses(tn); err != nil {
		return nil, nil, err
	}
	if tn.Schema.L == "" {
		if s := sc.ctes.find(tn.Name.L); s != nil && len(tn.PartitionNames) == 0 {
			return b.cte(s, tn, alias, sc)
		}
	}
	use := privilege.Use{Need: account.Select}
	if sc.use != nil {
		use = sc.use(cmp.Or(strings.ToLower(alias), tn.Name.L))
	}
	guard, err := b.ctx.Table(tn, use)
	if err != nil {
		return nil, nil, err
	}
	if guard.Use.Private && b.ctx.NewView != nil { // a view is being defined
		return nil, nil, sqlerr.New(mysql.ErrViewSelectTmptable, tn.Name.O)
	}
	t := guard.Table
	db := strings.ToLower(t.DB)
	if alias == "" {
		alias = tn.Name.O
	} else {
		db = ""
	}
	if t.View != nil && len(tn.PartitionNames) > 0 {
		return nil, nil, sqlerr.New(mysql.ErrPartitionClauseOnNonpartitioned)
	}
	if t.View != nil {
		return b.view(guard, alias, sc)
	}
	src := &source{db: db, alias: strings.ToLower(alias), table: t, guard: guard}
	scan := b.newScan(t, alias)
	if scan.Hints, err = b.indexClauses(t, alias, tn.IndexHints); err != nil {
		return nil, nil, err
	}
	if err := b.bindPartitions(scan, tn.PartitionNames); err != nil {
		return nil, nil, err
	}
	src.scan, src.cols, src.stored, src.offsets = scan, scan.Cols, scan.Cols, scan.Offsets
	var rows logical.Node = scan
	if t.Computes() {
		if rows, err = b.projectVirtualColumns(src); err != nil {
			return nil, nil, err
		}
	}
	for i, c := range src.cols {
		n := &name{col: c, db: db, table: src.alias, tableLabel: alias, origTable: t.Name, origDB: t.DB, origin: t}
		if off := src.offsets[i]; off >= 0 && !t.Columns[off].Hidden {
			tc := t.Columns[off]
			n.attr, n.label, n.origName, n.invisible, n.guard = strings.ToLower(tc.Name), tc.Name, tc.Name, tc.Invisible, guard
		} else {
			n.hidden = true
			if off < 0 && off != schema.PhysicalID && t.Column(RowIDName) == nil {
				n.attr, n.label = RowIDName, RowIDName
			}
		}
		src.names = append(src.names, n)
	}
	if b.scans == nil {
		b.scans = map[*logical.Scan]*source{}
	}
	b.scans[scan], src.inBranch = src, b.position.outerBranch
	b.addReference(src)
	return rows, src.names, sc.addSource(src)
}

// newScan reads all columns of a table; pruning drops what nobody wants. A table without a key of its own has a hidden
// row id at the end.
func (b *builder) newScan(t *schema.Table, alias string) *logical.Scan {
	s := &logical.Scan{Table: t, Alias: alias, Pseudo: t.Virtual || !b.ctx.Schema.Analyzed(t)}
	for i, c := range t.Columns {
		if c.IsVirtual() {
			continue // see projectVirtualColumns
		}
		col := b.NewColumn(c.Type, strings.ToLower(alias+"."+c.Name))
		// In MySQL, most text of system tables is utf8mb3, and so yields to the utf8mb4 columns of users.
		col.Yields = t.Virtual && scalar.EvalOf(c.Type) == scalar.EvalString
		s.Cols, s.Offsets = append(s.Cols, col), append(s.Offsets, i)
	}
	if t.IntHandle < 0 && !t.CommonHandle && !t.Virtual {
		ft := scalar.WithFlag(scalar.IntType(), column.FlagNotNull, 0)
		s.Cols = append(s.Cols, b.NewColumn(ft, strings.ToLower(alias)+"._tidb_rowid"))
		s.Offsets = append(s.Offsets, -1)
	}
	if t.Partitioning != nil {
		s.Cols, s.Offsets = append(s.Cols, b.physicalID()), append(s.Offsets, schema.PhysicalID)
	}
	return s
}

// view plans the stored SELECT as a derived table; names in it that say no database mean the view's.
func (b *builder) view(guard *privilege.Guard, alias string, sc *scope) (logical.Node, []*name, error) {
	t := guard.Table
	stmt, err := parseView(t.View)
	if err != nil {
		return nil, nil, sqlerr.New(mysql.ErrViewInvalid, t.DB, t.Name)
	}
	q, ok := stmt.(ast.ResultSetNode)
	if !ok {
		return nil, nil, sqlerr.New(mysql.ErrViewInvalid, t.DB, t.Name)
	}
	if b.ctx.RangeLocks { // MySQL does not store the locking clauses of a view
		astutil.Each(stmt, func(s *ast.SelectStmt) { s.LockInfo = nil })
	}
	leave, err := b.ctx.enterView(guard)
	if err != nil {
		return nil, nil, err
	}
	entered, restore, outer := b.ctx.view, b.useCollationsOf(t.View), b.viewQuery
	b.viewQuery = q
	r, err := b.shareView(t, sc.locked, func() (*rel, error) {
		if t.IsMaterialized() {
			return b.materializedView(t, q, sc)
		}
		return b.query(q, nil, nil)
	})
	b.viewQuery = outer
	restore()
	leave()
	if err != nil {
		return nil, nil, invalidViewError(t, err)
	}
	if err := renameColumns(r, t.View.Columns); err != nil {
		return nil, nil, err
	}
	block := r.block
	if r.stored {
		r = b.materializeVolatile(r, strings.ToLower(t.Name), sc)
	}
	merged := t.View.AlgorithmName() != "TEMPTABLE"
	if !merged {
		forgetExact(r.cols)
	}
	node, names, err := b.derived(r, alias, sc)
	if err != nil {
		return nil, nil, err
	}
	src := sc.sources[len(sc.sources)-1]
	if merged {
		src.block = block
	}
	src.view, src.viewOf, src.guard = node, t, guard
	for i, n := range names {
		if n.guard = guard; r.inputs != nil {
			n.inputs = r.inputs[i]
		}
	}
	if b.viewSources == nil {
		b.viewSources = map[*privilege.View]*source{}
	}
	b.viewSources[entered] = src
	return node, names, nil
}

func (b *builder) join(j *ast.Join, sc *scope) (logical.Node, []*name, error) {
	full, laterals := j.Tp == dialect.FullJoin, b.laterals
	sides, err := b.joinOperands(j, sc)
	if err != nil {
		return nil, nil, err
	}
	left, ln, right, rn := sides[0].node, sides[0].names, sides[1].node, sides[1].names
	n := &logical.Join{Kind: logical.JoinInner, Left: left, Right: right, Straight: j.StraightJoin}
	switch {
	case full:
		n.Kind = logical.JoinFull
	case j.Tp == ast.LeftJoin:
		n.Kind = logical.JoinLeft
	case j.Tp == ast.RightJoin:
		n.Kind, n.Left, n.Right = logical.JoinLeft, right, left
	}
	names := append(append([]*name(nil), ln...), rn...)
	using, err := usingPairs(j, ln, rn)
	if err != nil {
		return nil, nil, err
	}
	b.ctx.NewView.recordJoin(j, using)
	for _, u := range using {
		for _, side := range u {
			if err := b.useColumn(side, account.Select, privilege.Named); err != nil {
				return nil, nil, err
			}
		}
		eq, err := b.Compare(scalar.CmpEQ, scalar.Ref(u[0].col), scalar.Ref(u[1].col))
		if err != nil {
			return nil, nil, err
		}
		n.On = append(n.On, eq)
	}
	if len(using) > 0 || j.NaturalJoin {
		names = mergeNames(using, ln, rn, j.Tp == ast.RightJoin)
	}
	join := b.onCondition
	if b.laterals > laterals && logical.IsCorrelated(n.Right, n.Left.Columns()) {
		join = b.lateralJoin
	}
	node, err := join(j, n, names, sc)
	if err != nil {
		return nil, nil, err
	}
	if full || j.Tp == ast.LeftJoin {
		makeNullable(rn)
	}
	if full || j.Tp == ast.RightJoin {
		makeNullable(ln)
	}
	if full && len(using) > 0 {
		node, names, err = b.eitherOf(node, names, using)
	}
	return node, showCommon(names, len(using)), err
}

// showCommon makes the first n columns visible, which USING has named.
func showCommon(names []*name, n int) []*name {
	for i := range n {
		if i < len(names) && names[i].invisible {
			shown := *names[i]
			shown.invisible = false
			names[i] = &shown
		}
	}
	return names
}

// onCondition adds ON. Subqueries in it find their place under a filter: of an inner join above it, of an outer join on its
// right side, which then refers to the left one, until decorrelate turns the filter into the join's condition.
func (b *builder) onCondition(j *ast.Join, n *logical.Join, names []*name, sc *scope) (logical.Node, error) {
	if j.On == nil {
		return n, nil
	}
	var below logical.Node = n
	if n.Kind != logical.JoinInner {
		below = n.Right
	}
	plan := below
	c := &clause{b: b, scope: &scope{names: names, parent: sc.parent, ctes: sc.ctes}, where: "on clause", plan: &plan}
	conds, err := c.condition(j.On.Expr)
	switch {
	case err != nil:
		return nil, err
	case plan == below:
		n.On = append(n.On, conds...)
		return n, nil
	case n.Kind == logical.JoinFull:
		return nil, sqlerr.NotSupported("subqueries in the condition of FULL OUTER JOIN")
	case n.Kind == logical.JoinInner:
		return logical.NewSelect(plan, conds), nil
	}
	return &logical.Apply{Join: logical.Join{Kind: n.Kind, Left: n.Left, Right: logical.NewSelect(plan, append(n.On, conds...))}}, nil
}

// usingPairs finds the columns that USING or NATURAL equate.
func usingPairs(j *ast.Join, ln, rn []*name) ([][2]*name, error) {
	var pairs [][2]*name
	if j.NaturalJoin {
		ln, rn = listed(ln), listed(rn)
		for _, l := range ln {
			r, err := findAttr(rn, l.attr, l.label)
			if err != nil {
				return nil, err
			}
			if r == nil {
				continue
			}
			if _, err := findAttr(ln, l.attr, l.label); err != nil {
				return nil, err
			}
			pairs = append(pairs, [2]*name{l, r})
		}
		return pairs, nil
	}
	for _, u := range j.Using {
		l, err := findAttr(ln, u.Name.L, u.Name.O)
		if err != nil {
			return nil, err
		}
		r, err := findAttr(rn, u.Name.L, u.Name.O)
		if err != nil {
			return nil, err
		}
		if l == nil || r == nil {
			return nil, sqlerr.New(mysql.ErrBadField, u.Name.O, "from clause")
		}
		pairs = append(pairs, [2]*name{l, r})
	}
	return pairs, nil
}

func listed(names []*name) []*name {
	return slices.DeleteFunc(slices.Clone(names), func(n *name) bool { return !n.listed() })
}

func findAttr(names []*name, attr, label string) (*name, error) {
	var hit *name
	for _, n := range names {
		if n.hidden || n.merged || n.attr != attr {
			continue
		}
		if hit != nil {
			return nil, sqlerr.New(mysql.ErrNonUniq, label, "from clause")
		}
		hit = n
	}
	return hit, nil
}

// mergeNames orders the columns of a USING or NATURAL join as the standard does: the common ones first, once, in the order of the table
// that keeps all of its rows.
func mergeNames(using [][2]*name, ln, rn []*name, right bool) []*name {
	keep, drop := 0, 1
	if right {
		keep, drop = 1, 0
		ln, rn = rn, ln
	}
	common := map[*name]bool{}
	for _, u := range using {
		common[u[keep]], common[u[drop]] = true, true
	}
	var out []*name
	for _, n := range ln {
		if common[n] {
			out = append(out, n)
		}
	}
	for _, list := range [][]*name{ln, rn} {
		for _, n := range list {
			if !common[n] {
				out = append(out, n)
			}
		}
	}
	for _, u := range using {
		twin := *u[drop]
		twin.merged = true
		out = append(out, &twin)
	}
	return out
}

// eitherOf gives the common columns of a FULL OUTER JOIN ... USING: the value of whichever side has a row.
func (b *builder) eitherOf(n logical.Node, names []*name, using [][2]*name) (logical.Node, []*name, error) {
	p := &logical.Project{Child: n}
	for _, c := range n.Columns() {
		p.Exprs, p.Out = append(p.Exprs, scalar.Ref(c)), append(p.Out, c)
	}
	out := slices.Clone(names)
	for _, u := range using {
		e, err := b.IfNull(scalar.Ref(u[0].col), scalar.Ref(u[1].col))
		if err != nil {
			return nil, nil, err
		}
		col := b.NewColumn(scalar.Nullable(e.Type), u[0].attr)
		col.Yields = e.Yields
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, col)
		left := *u[0]
		left.merged = true
		out[slices.Index(out, u[0])] = &name{col: col, attr: u[0].attr, label: u[0].label}
		out = append(out, &left)
	}
	return p, out, nil
}

// makeNullable notes that an outer join may give NULL for these columns.
func makeNullable(names []*name) {
	for _, n := range names {
		n.col.Type = scalar.Nullable(n.col.Type)
		if exact := n.col.Exact; exact != nil {
			exact.Type = scalar.Nullable(exact.Type)
		}
	}
}
