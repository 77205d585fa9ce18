// Package logical has the nodes of logical plans: what rows a query wants, before anything is said about how.
package logical

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Node is a node of the logical plan: what rows a query wants, before anything is said about how. The builder makes
// the tree in the statement's shape; rules rewrite it: decorrelate, push (predicates and join order), prune.
type Node interface {
	// Columns are what the node gives, in order.
	Columns() []*scalar.Column
	Inputs() []Node
}

// Scan reads a table. Conditions over its columns gather here; the physical plan turns them into ranges and a
// pushed selection.
type Scan struct {
	Table   *schema.Table
	Alias   string
	Cols    []*scalar.Column
	Offsets []int // of cols in table.Columns; -1 is the hidden row id
	Conds   []*scalar.Expr
	Out     []*scalar.Column // those that somebody above the scan wants; nil before pruning
	Hints   IndexHints
	// Reference names the scan in a schema.Outline. It is empty for a scan that the statement does not spell out.
	Reference string
	Pseudo    bool // nobody has counted the table's values: estimates are guesses
	// Partitions are those that PARTITION (...) names, by place; nil: all. PartitionFunction decides about them where columns do not.
	Partitions        []bool
	PartitionFunction *PartitionFunction
	// Generated are the generated columns that indexes have.
	Generated []GeneratedColumn
	// OfView is set if Table describes the stored rows of a materialized view.
	OfView bool
	// LocksExclusively is set if the scan takes exclusive range locks. As in InnoDB, they include the row of each index entry that it
	// passes. A row is locked when it is read, so the scan uses no index as a covering one. Only a query that needs the rows anyway
	// evaluates predicates on the entries first, which is index condition pushdown.
	LocksExclusively bool
	// EntriesOf is the scan whose FULLTEXT or multi-valued index Table describes, or nil.
	EntriesOf *Scan
	// Role decides how the rows of the scan are locked. Read it through Locking.
	Role Role
	// NonLocking is set if the statement has locking clauses, but none that applies to the scan.
	NonLocking bool
}

// GeneratedColumn says what a column of an index stands for.
type GeneratedColumn struct {
	Offset int // in the table
	Col    *scalar.Column
	Expr   *scalar.Expr // over the columns of the scan
	// Wide is the same before it became an integer of the column's type, which may have fewer values; nil for others.
	Wide *scalar.Expr
	// Nullable is Expr before a virtual NOT NULL column replaces NULL; nil for others.
	Nullable *scalar.Expr
}

// PartitionFunction is the partitioning function of a table over columns of its own, in the order of Table.PartitionColumns.
type PartitionFunction struct {
	Typed *scalar.Expr
	Cols  []*scalar.Column
}

// IndexHints are the names of USE/FORCE INDEX (only) and IGNORE INDEX (not), and of indexes whose order is to be used for ORDER BY, or is not.
type IndexHints struct {
	Only, Not           []string
	Ordered, NotOrdered []string
	// Merge: the branches of a disjunction are to be read by an index each, and NoMerge: they are not.
	Merge, NoMerge bool
	// A binding sets Push if join_predicate_pushdown has to reach this table, and otherwise NoPush. Push has the hints for that
	// look-up, which do not restrict its fallback.
	Push   *IndexHints
	NoPush bool
	// Unpinned are the hints without the binding, or nil if there is none.
	Unpinned *IndexHints
	Lookup   bool // joins are to read the table by the keys of their other side (INL_JOIN)
}

// Add takes in a clause. One that is about ORDER BY or GROUP BY alone does not say how rows are found.
func (h *IndexHints) Add(clause *ast.IndexHint) {
	switch clause.HintScope {
	case ast.HintForOrderBy:
		h.addOrdered(clause)
		return
	case ast.HintForGroupBy:
		return
	}
	for _, ix := range clause.IndexNames {
		if clause.HintType == ast.HintIgnore {
			h.Not = append(h.Not, ix.L)
		} else {
			h.Only = append(h.Only, ix.L)
		}
	}
	if len(clause.IndexNames) == 0 && clause.HintType == ast.HintUse {
		h.Only = append(h.Only, "") // USE INDEX (): none
	}
}

func (h *IndexHints) addOrdered(clause *ast.IndexHint) {
	for _, ix := range clause.IndexNames {
		if clause.HintType == ast.HintIgnore {
			h.NotOrdered = append(h.NotOrdered, ix.L)
		} else {
			h.Ordered = append(h.Ordered, ix.L)
		}
	}
}

// Select keeps the rows for which all conditions hold.
type Select struct {
	Child Node
	Conds []*scalar.Expr
}

// Project computes exprs; Out[i] is the column of Exprs[i] (the same pointer where the expression is that column).
type Project struct {
	Child Node
	Exprs []*scalar.Expr
	Out   []*scalar.Column
	// Materialized forbids inlining that would repeat its expressions.
	Materialized bool
}

// JoinKind is what a join gives: rows of both sides, or left rows by whether they match.
type JoinKind uint8

const (
	JoinInner JoinKind = iota
	JoinLeft
	JoinFull // rows without a match of both sides, too
	JoinSemi
	JoinAnti
	JoinMark // all left rows, and a column that is 1, 0 or NULL: EXISTS or IN where it is not a condition of its own
)

func (k JoinKind) String() string {
	return [...]string{"inner join", "left outer join", "full outer join", "semi join", "anti semi join", "left outer semi join"}[k]
}

// RightColumns reports whether the columns of the right side are in the result.
func (k JoinKind) RightColumns() bool { return k <= JoinFull }

// Join joins. On are all its conditions. NullAware are comparisons of IN: equalities whose NULL makes the membership
// unknown, which matters to anti and mark joins.
type Join struct {
	Kind        JoinKind
	Left, Right Node
	On          []*scalar.Expr
	NullAware   []*scalar.Expr
	Mark        *scalar.Column   // of JoinMark
	Straight    bool             // STRAIGHT_JOIN: keep the order
	Needed      scalar.ColumnSet // what is looked at above; known after prune
	Subset      *JoinSubset      // nil unless a misestimate of this join may justify a new plan
}

// Apply is a join whose right side refers to columns of the left: it is run once for each left row. Rule
// decorrelate turns what it can into joins.
type Apply struct {
	Join
	// Scalar means that the right side is a scalar subquery, so that each left row is returned exactly once.
	Scalar bool
	// Single: the right side gives a scalar; more than one row is error 1242 (with JoinLeft).
	Single bool
	// Keep: no join is to be made of it (NO_DECORRELATE).
	Keep bool
	// Failure, if not nil, defers the errors of a subquery that some rows do not evaluate. It is the last column of the apply.
	// It has the failure code where the subquery failed for the row, and is NULL otherwise; see scalar.UnlessFailed.
	Failure *scalar.Column
	// Fallible is set with Failure if the subquery may have other errors than 1242. A join cannot attribute these to a row.
	Fallible bool
}

// Columns implements Node.
func (n *Apply) Columns() []*scalar.Column {
	if n.Failure == nil {
		return n.Join.Columns()
	}
	return append(n.Join.Columns(), n.Failure)
}

// Sort orders. With first > 0 only rows up to that number are wanted of those that agree in the first keys items. The number is ROW_NUMBER's, or RANK's or
// DENSE_RANK's, by which equal rows have the same.
type Sort struct {
	Child  Node
	By     []OrderItem
	Keys   int
	First  uint64
	Number tipb.ExprType
}

// Ranked tells that rows are wanted up to a rank, and not up to a count.
func (n *Sort) Ranked() bool { return n.First > 0 && n.Number != tipb.ExprType_RowNumber }

// Limit gives count rows behind the first offset.
type Limit struct {
	Child         Node
	Offset, Count uint64
	Found         FoundRows
}

// FoundRows selects the rows of a Limit's input that count for FOUND_ROWS(), besides those that it returns.
type FoundRows uint8

const (
	FoundNone    FoundRows = iota // the Limit is not the outermost one
	FoundSkipped                  // those before the offset
	FoundAll                      // SQL_CALC_FOUND_ROWS
)

// Union gives the rows of all children, which have as many columns as out, of the same types.
type Union struct {
	Children []Node
	Out      []*scalar.Column
}

// Values gives constant rows; one row without columns is SELECT without FROM.
type Values struct {
	Rows [][]*scalar.Expr
	Out  []*scalar.Column
}

// Single passes one row (all NULL if there is none) and fails with error 1242 on a second.
type Single struct {
	Child Node
	// Count, unless it is nil, tells how many rows each row stands for. All of them pass, and it is the error if one stands for more.
	Count *scalar.Column
}

func (n *Scan) Columns() []*scalar.Column    { return n.Cols }
func (n *Select) Columns() []*scalar.Column  { return n.Child.Columns() }
func (n *Project) Columns() []*scalar.Column { return n.Out }
func (n *Sort) Columns() []*scalar.Column    { return n.Child.Columns() }
func (n *Limit) Columns() []*scalar.Column   { return n.Child.Columns() }
func (n *Union) Columns() []*scalar.Column   { return n.Out }
func (n *Values) Columns() []*scalar.Column  { return n.Out }
func (n *Single) Columns() []*scalar.Column  { return n.Child.Columns() }

func (n *Join) Columns() []*scalar.Column { return slices.Clip(appendColumns(nil, n)) }

// appendColumns appends the columns of n, without a list for each of its nested joins.
func appendColumns(dst []*scalar.Column, n Node) []*scalar.Column {
	j, ok := n.(*Join)
	if !ok {
		return append(dst, n.Columns()...)
	}
	dst = appendColumns(dst, j.Left)
	switch {
	case j.Kind.RightColumns():
		return appendColumns(dst, j.Right)
	case j.Kind == JoinMark:
		return append(dst, j.Mark)
	}
	return dst
}

func (n *Scan) Inputs() []Node    { return nil }
func (n *Select) Inputs() []Node  { return []Node{n.Child} }
func (n *Project) Inputs() []Node { return []Node{n.Child} }
func (n *Join) Inputs() []Node    { return []Node{n.Left, n.Right} }
func (n *Sort) Inputs() []Node    { return []Node{n.Child} }
func (n *Limit) Inputs() []Node   { return []Node{n.Child} }
func (n *Union) Inputs() []Node   { return n.Children }
func (n *Values) Inputs() []Node  { return nil }
func (n *Single) Inputs() []Node  { return []Node{n.Child} }

// Expressions calls f with every expression of the node itself.
func Expressions(n Node, f func(*scalar.Expr)) {
	each := func(list []*scalar.Expr) {
		for _, e := range list {
			f(e)
		}
	}
	switch n := n.(type) {
	case *Scan:
		each(n.Conds)
	case *Select:
		each(n.Conds)
	case *Project:
		each(n.Exprs)
	case *Stepwise:
		each(n.Conds)
		each(n.Exprs)
	case *Join:
		each(n.On)
		each(n.NullAware)
	case *Apply:
		each(n.On)
		each(n.NullAware)
	case *Aggregate:
		each(n.Keys)
		for _, a := range n.Aggs {
			each(a.Args)
			for _, o := range a.OrderBy {
				f(o.Expr)
			}
		}
	case *Sort:
		for _, o := range n.By {
			f(o.Expr)
		}
	case *Window:
		n.Expressions(f)
	case *Expand:
		each(n.Keys)
	case *Precompute:
		f(n.Expr)
	case *Shared:
		for _, c := range n.Q.Outer {
			f(scalar.Ref(c))
		}
	case *Values:
		for _, r := range n.Rows {
			each(r)
		}
	}
}

// MapExpressions replaces, in place, the expressions that a bound node evaluates over the columns of its inputs.
func MapExpressions(n Node, f func(*scalar.Expr) *scalar.Expr) {
	each := func(list []*scalar.Expr) {
		for i, e := range list {
			list[i] = f(e)
		}
	}
	order := func(by []OrderItem) {
		for i, o := range by {
			by[i].Expr = f(o.Expr)
		}
	}
	switch n := n.(type) {
	case *Select:
		each(n.Conds)
	case *Project:
		each(n.Exprs)
	case *Join:
		each(n.On)
		each(n.NullAware)
	case *Apply:
		MapExpressions(&n.Join, f)
	case *Aggregate:
		each(n.Keys)
		for _, a := range n.Aggs {
			each(a.Args)
			order(a.OrderBy)
		}
	case *Expand:
		each(n.Keys)
	case *Sort:
		order(n.By)
	case *Window:
		each(n.Partition)
		order(n.Order)
		for _, fn := range n.Funcs {
			each(fn.Args)
		}
		n.Frame.mapValues(f)
	}
}

// FreeColumns are the columns that expressions under n use and nothing under n produces: outer references.
func FreeColumns(n Node) scalar.ColumnSet {
	used, made := scalar.ColumnSet{}, scalar.ColumnSet{}
	gather(n, used, made)
	for c := range made {
		delete(used, c)
	}
	return used
}

func gather(n Node, used, made scalar.ColumnSet) {
	Expressions(n, func(e *scalar.Expr) { used.AddColumns(e) })
	made.Add(n.Columns())
	for _, c := range n.Inputs() {
		gather(c, used, made)
	}
}

// IsCorrelated reports whether n refers to columns of outer.
func IsCorrelated(n Node, outer []*scalar.Column) bool {
	free := FreeColumns(n)
	for _, c := range outer {
		if free[c] {
			return true
		}
	}
	return false
}

// IsVolatile reports whether two evaluations of n may give different rows.
func IsVolatile(n Node) bool {
	if s, ok := n.(*Shared); ok {
		return s.Q.Volatile
	}
	volatile := false
	Expressions(n, func(e *scalar.Expr) { volatile = volatile || e.IsVolatile() })
	return volatile || slices.ContainsFunc(n.Inputs(), IsVolatile)
}

// AtMostOneRow reports whether n surely gives at most one row.
func AtMostOneRow(n Node) bool {
	switch n := n.(type) {
	case *Aggregate:
		return len(n.Keys) == 0
	case *Values:
		return len(n.Rows) <= 1
	case *Limit:
		return n.Count <= 1 || AtMostOneRow(n.Child)
	case *Shared:
		return AtMostOneRow(n.Q.Node)
	case *Single:
		return n.Count == nil
	case *Select, *Project, *Stepwise, *Sort, *Window, *Lock:
		return AtMostOneRow(n.Inputs()[0])
	}
	return false
}

// NewSelect filters child, together with a filter that it is already.
func NewSelect(child Node, conds []*scalar.Expr) Node {
	if len(conds) == 0 {
		return child
	}
	if s, ok := child.(*Select); ok {
		return &Select{Child: s.Child, Conds: append(s.Conds[:len(s.Conds):len(s.Conds)], conds...)}
	}
	return &Select{Child: child, Conds: conds}
}

// WithColumn adds a computed column to those of n.
func WithColumn(n Node, col *scalar.Column, e *scalar.Expr) Node {
	p := &Project{Child: n, Out: append(slices.Clip(n.Columns()), col)}
	for _, c := range n.Columns() {
		p.Exprs = append(p.Exprs, scalar.Ref(c))
	}
	p.Exprs = append(p.Exprs, e)
	return p
}

// MapInputs replaces the children of a node in place.
func MapInputs(n Node, f func(Node) Node) {
	switch n := n.(type) {
	case *Select:
		n.Child = f(n.Child)
	case *Project:
		n.Child = f(n.Child)
	case *Stepwise:
		n.Child = f(n.Child)
	case *Join:
		n.Left, n.Right = f(n.Left), f(n.Right)
	case *Apply:
		n.Left, n.Right = f(n.Left), f(n.Right)
	case *Aggregate:
		n.Child = f(n.Child)
	case *Sort:
		n.Child = f(n.Child)
	case *Limit:
		n.Child = f(n.Child)
	case *Window:
		n.Child = f(n.Child)
	case *Expand:
		n.Child = f(n.Child)
	case *JSONTable:
		n.Child = f(n.Child)
	case *Precompute:
		n.Child = f(n.Child)
	case *Series:
		n.Child = f(n.Child)
	case *Single:
		n.Child = f(n.Child)
	case *Lock:
		n.Child = f(n.Child)
	case *Recursive:
		n.Seed, n.Step = f(n.Seed), f(n.Step)
	case *Union:
		for i := range n.Children {
			n.Children[i] = f(n.Children[i])
		}
	}
}

// Allow reports whether an index may be used.
func (h IndexHints) Allow(ix *schema.Index) bool {
	return !hasName(h.Not, ix) && (len(h.Only) == 0 || h.Forces(ix))
}

// Forces reports whether an index was asked for.
func (h IndexHints) Forces(ix *schema.Index) bool { return hasName(h.Only, ix) }

// Orders reports whether ORDER BY may use the order of an index, and whether it was asked to.
func (h IndexHints) Orders(ix *schema.Index) (may, must bool) {
	return !hasName(h.NotOrdered, ix), hasName(h.Ordered, ix)
}

func hasName(names []string, ix *schema.Index) bool {
	return ix != nil && slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, ix.Name) })
}

// ColumnAt is the column with an offset in the table; nil if it is not read.
func (n *Scan) ColumnAt(offset int) *scalar.Column {
	for i, off := range n.Offsets {
		if off == offset && !n.Cols[i].InUTC {
			return n.Cols[i]
		}
	}
	return nil
}

// Reads reports whether c is the column with an offset in the table, or its value in UTC.
func (n *Scan) Reads(c *scalar.Column, offset int) bool {
	i := slices.Index(n.Cols, c)
	return i >= 0 && n.Offsets[i] == offset
}

// Output are the columns that a reader of the scan gives.
func (n *Scan) Output() []*scalar.Column {
	if n.Out == nil {
		return n.Cols
	}
	return n.Out
}

// Field describes a result column for the client.
type Field struct {
	Name, OrigName, Table, OrigTable, DB string
	Type                                 *tipb.FieldType
	// Declared, if not nil, replaces Type in a table or view that is made from the query. See bind.declaredType.
	Declared *tipb.FieldType
	// Origin is the table that OrigTable has been resolved to, or nil.
	Origin *schema.Table
	// Hex: the value is a hexadecimal or bit literal, which a numeric column stores as a number.
	Hex bool
	// Guard is set for a column of the row that a statement writes. An expression that names the column must be allowed to read it.
	Guard *privilege.Guard
	// InComputingView is set if Guard is that of a view that also has computed columns.
	InComputingView bool
	// WireType and FullScale are the fields of wire.Column. They are set only in the result of a statement.
	WireType  byte
	FullScale bool
	// Yields and Variable are the fields of scalar.Column.
	Yields, Variable bool
}

// Mapping has what the columns that are computed stand for.
func (n *Project) Mapping() map[*scalar.Column]*scalar.Expr {
	m := make(map[*scalar.Column]*scalar.Expr, len(n.Out))
	for i, c := range n.Out {
		if !(n.Exprs[i].IsCol() && n.Exprs[i].Col == c) {
			m[c] = n.Exprs[i]
		}
	}
	return m
}

// Expand is the input of a grouping by several sets of keys, as GROUP BY ... WITH ROLLUP has them: each row of its child once for each set.
// KeyCols[i] carries Keys[i], or NULL where the set is without it; level is the set's place. The child's columns pass.
type Expand struct {
	Child   Node
	Keys    []*scalar.Expr
	Sets    [][]int // places of keys
	KeyCols []*scalar.Column
	Level   *scalar.Column
}

func (n *Expand) Inputs() []Node { return []Node{n.Child} }

// Totals returns the positions of the sets without keys. Each of them has one group even if there are no rows.
func (n *Expand) Totals() (places []int) {
	for i, set := range n.Sets {
		if len(set) == 0 {
			places = append(places, i)
		}
	}
	return places
}

func (n *Expand) Columns() []*scalar.Column {
	cols := n.Child.Columns()
	return append(append(cols[:len(cols):len(cols)], n.KeyCols...), n.Level)
}
