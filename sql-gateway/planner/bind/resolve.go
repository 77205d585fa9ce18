package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// column resolves a column name. It searches the select list (in clauses where aliases take precedence), then FROM, then the
// enclosing queries. A name that is ambiguous in FROM may still resolve in the select list.
//
// HAVING searches the select list and the GROUP BY keys, then the enclosing queries, and last the other columns of FROM, which
// MySQL does not accept there.
func (c *clause) column(cn *ast.ColumnName) (*scalar.Expr, error) {
	late := c.aliasLate || c.columnsFirst
	having := c.where == "having clause" && !late && c.aliases != nil
	if c.aliases != nil && !late {
		if e, err := c.selected(cn, having); e != nil || err != nil {
			return e, err
		}
	}
	var unselected *name
	for s, own := c.scope, true; s != nil; s, own = s.parent, false {
		n, ambiguous := c.b.findColumn(s, cn, c.where, account.Select)
		if ambiguous != nil && errorCode(ambiguous) != mysql.ErrNonUniq {
			return nil, ambiguous
		}
		if n != nil && c.b.probe != nil {
			c.b.probe[s] = true
			return scalar.Ref(n.col), nil
		}
		switch {
		case n != nil && own && having:
			unselected = n
			continue
		case n != nil:
			c.b.ctx.NewView.recordColumn(cn, s, n)
			if !own && s.owner != nil {
				return scalar.Ref(s.owner.useInside(n.col)), nil
			}
			return scalar.Ref(n.col), nil
		}
		list, reader := c.aliases, c
		if !own && s.owner != nil {
			list, reader = s.owner.aliases, s.owner
			if reader.where == "field list" && reader.query != nil { // a subquery sees the aliases of the preceding items
				list = reader.query.list
			}
		}
		if list != nil && cn.Table.L == "" && (own && late || !own && s.owner != nil) {
			if e, err := list.find(cn, reader); err != nil {
				return nil, err
			} else if e != nil {
				return reader.throughAlias(e), nil
			}
		}
		if ambiguous != nil {
			if e := c.aliases.column(cn); own && !late && e != nil {
				return e, nil
			}
			return nil, ambiguous
		}
	}
	if unselected != nil {
		c.b.BeyondMySQL = true
		c.b.ctx.NewView.recordColumn(cn, c.scope, unselected)
		return scalar.Ref(unselected.col), nil
	}
	return nil, c.unknownColumn(cn)
}

// selected resolves a name in the select list by alias. For HAVING it also matches the name of a selected column or of a GROUP BY
// key.
func (c *clause) selected(cn *ast.ColumnName, having bool) (*scalar.Expr, error) {
	if cn.Table.L == "" {
		if having && c.group != nil && c.group.named[cn.Name.L] != nil {
			return c.group.named[cn.Name.L].FirstForm(), nil
		}
		if e, err := c.aliases.find(cn, c); e != nil || err != nil {
			return e, err
		}
	}
	if !having {
		return nil, nil
	}
	if e := c.aliases.column(cn); e != nil {
		return e, nil
	}
	if n, err := c.b.findColumn(c.scope, cn, c.where, account.Select); n != nil && err == nil && c.group != nil {
		if key := scalar.Ref(n.col); c.group.byKey[key.Key()] != nil {
			c.b.ctx.NewView.recordColumn(cn, c.scope, n)
			return key, nil
		}
	}
	return nil, nil
}

// find resolves an alias, and returns nil if no item has it. As in MySQL, the first computed item with that alias wins, whereas
// several plain columns with that alias must be the same column.
func (l *selectList) find(cn *ast.ColumnName, c *clause) (*scalar.Expr, error) {
	var hit *scalar.Expr
	for i, it := range l.items[:l.shown] {
		if it.alias != cn.Name.L || it.expr == nil && !c.aliasLate {
			continue
		}
		e, err := l.at(i, c)
		if err != nil || !it.isColumn() {
			return e, err
		}
		if hit != nil && !scalar.SameExpr(hit, e) {
			return nil, sqlerr.New(mysql.ErrNonUniq, cn.Name.O, c.where)
		}
		hit = e
	}
	return hit, nil
}

func (it *selectItem) isColumn() bool {
	if it.node == nil {
		return true
	}
	_, ok := astutil.Unparen(it.node).(*ast.ColumnNameExpr)
	return ok
}

// column returns the selected column with the given name, regardless of its alias. It returns nil if there is none or more than
// one.
func (l *selectList) column(cn *ast.ColumnName) *scalar.Expr {
	if l == nil {
		return nil
	}
	var hit *selectItem
	for _, it := range l.items[:l.shown] {
		if it.name == nil || it.expr == nil || !it.name.matches(cn) {
			continue
		}
		if hit != nil && hit.name.col != it.name.col {
			return nil
		}
		hit = it
	}
	if hit == nil {
		return nil
	}
	return hit.expr
}
