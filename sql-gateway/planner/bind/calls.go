package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// FunctionWriters reports which stored functions have side effects. The Vars of a Context may implement it.
type FunctionWriters interface {
	// FunctionWrites reports whether the function with a qualified name may change a table or a user variable.
	FunctionWrites(full string) bool
	// FunctionLocks reports whether it may change or lock rows, or take a user-level lock.
	FunctionLocks(full string) bool
	// ProgramsAssign reports whether the functions and triggers that the statement runs may assign a user variable. The
	// answer may turn to true as more of the statement is bound.
	ProgramsAssign(variable string) bool
}

// callsWriter reports whether e calls a stored function that has side effects.
func (b *builder) callsWriter(e *scalar.Expr) bool {
	funcs, ok := b.Ctx.Vars.(FunctionWriters)
	return ok && slices.ContainsFunc(e.StoredCalls(), funcs.FunctionWrites)
}

// readsAndCallsLocker reports whether a bound query reads tables and calls a function that may take locks. MySQL may run that
// function first, and then takes the snapshot after its locks. A plan may read in any order, so the query runs as a locking read.
func (b *builder) readsAndCallsLocker() bool {
	funcs, ok := b.Ctx.Vars.(FunctionWriters)
	return ok && b.ctx.RangeLocks && !b.ctx.LocksSources && len(b.scans) > 0 &&
		(b.GetsLock || slices.ContainsFunc(b.Functions, funcs.FunctionLocks))
}

// programsAssign reports whether a user variable may change from one row of the statement to the next through a stored program.
func (b *builder) programsAssign(variable string) bool {
	funcs, ok := b.Ctx.Vars.(FunctionWriters)
	if ok && !funcs.ProgramsAssign(variable) {
		b.vars.unassigned = append(b.vars.unassigned, variable)
		return false
	}
	return ok
}

// warnOfEarlyCalls warns if s may exclude rows of a view or derived table after a function has had side effects for them. from is
// its FROM clause.
func (b *builder) warnOfEarlyCalls(s *ast.SelectStmt, from logical.Node) {
	if !b.Acts || s.From == nil {
		return
	}
	if _, joins := from.(*logical.Join); (joins || s.Where != nil || s.Limit != nil) && b.selectsWriter(from) {
		b.warn(mysql.ErrUnknown, "A stored function with side effects in the select list of a view or derived table "+
			"also runs for rows that the outer query excludes; call it in the outer query")
	}
}

// checkEarlySubquery warns if it may matter that a subquery runs before the expression that it is part of. r is its plan, and at
// its position. A subquery that may miss an assignment is refused.
func (c *clause) checkEarlySubquery(sub ast.Node, r *rel, at position) error {
	b := c.b
	if b.vars == nil || c.inlinedEffect(r) != nil {
		return nil
	}
	hasRows := c.where == "field list" && len(c.scope.sources) > 0
	switch all := b.vars.find(); {
	case all.writes != nil && usesOf(sub).readsFrom(all):
		return sqlerr.NotSupported("a subquery in the %s that reads a variable that the statement assigns outside of it", c.where)
	case b.Acts && (at.branch || hasRows && b.isIndependent(r.node)) && b.planChangesState(r.node):
		b.warn(mysql.ErrUnknown, "A subquery with side effects runs before the expression that contains it, "+
			"however often that needs its result")
	}
	return nil
}

// planChangesState reports whether changesState holds for an expression in the plan n.
func (b *builder) planChangesState(n logical.Node) bool {
	changes := false
	logical.Expressions(n, func(e *scalar.Expr) { changes = changes || b.changesState(e) })
	return changes || slices.ContainsFunc(n.Inputs(), b.planChangesState)
}

// warnOfEarlyConditions warns if SET reads what WHERE assigns in an UPDATE of several tables, which is not interleaved.
func (d *dmlBuilder) warnOfEarlyConditions(stmt *ast.UpdateStmt) {
	if !d.b.Acts || stmt.Where == nil || len(d.scope.sources) < 2 {
		return
	}
	where := usesOf(stmt.Where)
	for _, a := range stmt.List {
		if usesOf(a.Expr).readsFrom(where) {
			d.b.warn(mysql.ErrUnknown, "An UPDATE of several tables evaluates WHERE for all rows before SET, "+
				"which sees only the last value that WHERE assigns")
		}
	}
}

// selectsWriter reports whether a select list in n that MySQL would merge into the outer query calls a function with side effects.
func (b *builder) selectsWriter(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Project:
		_, groups := n.Child.(*logical.Aggregate)
		return !groups && slices.ContainsFunc(n.Exprs, b.callsWriter) || b.selectsWriter(n.Child)
	case *logical.Shared:
		return b.selectsWriter(n.Q.Node)
	case *logical.Select, *logical.Sort, *logical.Join, *logical.Apply:
		return slices.ContainsFunc(n.Inputs(), b.selectsWriter)
	}
	return false
}

// Call is a call of a stored function in a query.
type Call struct {
	Function string
	// Streams means that the rows go from the call to the output one by one. See exec.Query.Interleaved.
	Streams bool
}

// Calls lists the calls of stored functions in the query and its subqueries.
func (b *Bound) Calls() (calls []Call) {
	if len(b.Exprs.Functions) == 0 {
		return nil
	}
	seen := map[*logical.SharedQuery]bool{}
	var visit func(n logical.Node, streams bool)
	visit = func(n logical.Node, streams bool) {
		switch n := n.(type) {
		case *logical.Stepwise, *logical.Project, *logical.Select, *logical.Limit, *logical.Lock:
		case *logical.Shared:
			if !seen[n.Q] {
				seen[n.Q] = true
				visit(n.Q.Node, false)
			}
		default:
			streams = false
		}
		logical.Expressions(n, func(e *scalar.Expr) {
			for _, name := range e.StoredCalls() {
				calls = append(calls, Call{Function: name, Streams: streams})
			}
		})
		for _, in := range n.Inputs() {
			visit(in, streams)
		}
	}
	visit(b.Node, true)
	for _, s := range b.Scalars {
		visit(s.Node, false)
	}
	return calls
}
