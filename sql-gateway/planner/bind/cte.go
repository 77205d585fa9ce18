package bind

import (
	"cmp"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// cteScope is the list of visible common table expressions, innermost first.
type cteScope struct {
	name   string
	cte    *ast.CommonTableExpression
	parent *cteScope
	// outer is the scope around the query that has the WITH clause. Outer references of the CTE resolve there, wherever it is used.
	outer *scope
	// recursive is set if the query refers to itself. working is the working table that the name denotes inside its recursive
	// blocks.
	recursive bool
	working   *workingTable
	// built is set once a reference has built the query.
	built bool
}

func (s *cteScope) find(name string) *cteScope {
	for ; s != nil; s = s.parent {
		if s.name == name {
			return s
		}
	}
	return nil
}

// withClause adds the common table expressions of w to ctes.
func withClause(w *ast.WithClause, outer *scope, ctes *cteScope) (*cteScope, error) {
	// The parser attaches the clause of a parenthesized SELECT to both the SELECT and the parentheses.
	if w == nil || ctes != nil && ctes.cte == w.CTEs[len(w.CTEs)-1] {
		return ctes, nil
	}
	for i, cte := range w.CTEs {
		if slices.ContainsFunc(w.CTEs[:i], func(c *ast.CommonTableExpression) bool { return c.Name.L == cte.Name.L }) {
			return nil, sqlerr.New(mysql.ErrNonuniqTable, cte.Name.O)
		}
		recursive := w.IsRecursive && mentions(cte.Query, cte.Name.L)
		ctes = &cteScope{name: cte.Name.L, cte: cte, parent: ctes, outer: outer, recursive: recursive}
	}
	return ctes, nil
}

// cte binds a reference to a common table expression.
func (b *builder) cte(s *cteScope, tn *ast.TableName, alias string, sc *scope) (logical.Node, []*name, error) {
	r, err := b.cteRows(s, sc)
	if err != nil {
		return nil, nil, err
	}
	alias = cmp.Or(alias, tn.Name.O)
	return b.derived(r, alias, sc)
}

// cteRows builds the query of a common table expression, or a reference to it if it is shared.
func (b *builder) cteRows(s *cteScope, sc *scope) (*rel, error) {
	if s.working != nil {
		return b.workingRows(s, sc)
	}
	defer b.fixTypes()()
	r, err := b.shareCTE(s, func() (*rel, error) {
		if s.recursive {
			return b.recursive(s)
		}
		return b.query(s.cte.Query.Query, s.outer, s.parent)
	})
	if err != nil {
		return nil, err
	}
	if shared, ok := r.node.(*logical.Shared); ok && shared.Q.Volatile && (sc.parent != s.outer || b.recursions > 0) {
		shared.Q.Materialized = true // this reference may run many times
	}
	return r, renameColumns(r, ciNames(s.cte.ColNameList))
}

// mentions reports whether a query refers to a table or CTE of that name that it does not define itself.
func mentions(node ast.Node, table string) (found bool) {
	astutil.Inspect(node, func(n ast.Node) bool {
		var with *ast.WithClause
		switch n := n.(type) {
		case *ast.TableName:
			found = found || n.Schema.L == "" && n.Name.L == table
		case *ast.SelectStmt:
			with = n.With
		case *ast.SetOprStmt:
			with = n.With
		case *ast.SetOprSelectList:
			with = n.With
		}
		if found || with == nil {
			return !found
		}
		// If the clause redefines the name, only the CTEs up to that one can see the outer definition.
		at := slices.IndexFunc(with.CTEs, func(c *ast.CommonTableExpression) bool { return c.Name.L == table })
		for i, c := range with.CTEs[:at+1] {
			found = found || (i < at || !with.IsRecursive) && mentions(c.Query, table)
		}
		return at < 0
	})
	return found
}
