package catalog

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// CreateView stores a view. columns are those of its SELECT, which the caller has planned; text is the SELECT as SelectText prints
// it, and user who runs the statement.
func (c *Catalog) CreateView(ctx context.Context, db string, stmt *ast.CreateViewStmt, columns []*schema.Column, text, user, check string) error {
	def, err := viewOf(stmt, columns, text, user)
	if err != nil {
		return err
	}
	def.CheckOption = check
	return c.createView(ctx, db, stmt, columns, def)
}

func (c *Catalog) createView(
	ctx context.Context, db string, stmt *ast.CreateViewStmt, columns []*schema.Column, def *schema.View,
) error {
	def.Collate = schema.ConnectionCollation(ctx)
	if def.CheckOption != "" && !def.IsUpdatable() {
		return schema.NewError(mysql.ErrViewNonupdCheck, schema.DatabaseOf(stmt.ViewName, db), stmt.ViewName.Name.O)
	}
	dbName, name := schema.DatabaseOf(stmt.ViewName, db), stmt.ViewName.Name.O
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		if _, err := s.RealDatabase(dbName); err != nil {
			return nil, err
		}
		old, err := s.Table(dbName, name)
		switch {
		case err != nil:
			return nil, nil
		case !stmt.OrReplace:
			return nil, schema.NewError(mysql.ErrTableExists, name)
		case old.View == nil:
			return nil, schema.NewError(mysql.ErrWrongObject, old.DB, old.Name, "VIEW")
		}
		return []*schema.Table{old}, nil
	}
	return c.changeExclusive(ctx, find, func(e *edit, replaced []*schema.Table) error {
		d, err := e.next.Database(dbName)
		if err != nil {
			return err
		}
		v := &schema.Table{DBID: d.ID, DB: d.Name, Name: name, IntHandle: -1, Columns: columns,
			Charset: schema.DefaultCharset, Collate: schema.DefaultCollate, Created: c.opts.Now().Unix(), View: def}
		for _, old := range replaced {
			if err := c.retireTable(e, old); err != nil {
				return err
			}
		}
		if v.ID, err = e.newID(); err != nil {
			return err
		}
		e.replay().createView(e.next, v, replaced, stmt.OrReplace)
		return e.putTable(v)
	})
}

// viewOf is the definition in a CREATE VIEW. It names all columns: names that come from the text of an expression may be others when
// the text is read again.
func viewOf(stmt *ast.CreateViewStmt, columns []*schema.Column, text, user string) (*schema.View, error) {
	v := &schema.View{Select: text, Charset: schema.DefaultCharset, Collate: schema.DefaultCollate, Definer: user}
	if d := stmt.Definer; d != nil && !d.CurrentUser {
		v.Definer = d.Username + "@" + d.Hostname
	}
	if stmt.Algorithm != ast.AlgorithmUndefined {
		v.Algorithm = stmt.Algorithm.String()
	}
	if stmt.Security == ast.SecurityInvoker {
		v.Security = stmt.Security.String()
	}
	seen := make(map[string]bool)
	for _, c := range columns {
		name := strings.ToLower(c.Name)
		if seen[name] {
			return nil, schema.NewError(mysql.ErrDupFieldName, c.Name)
		}
		seen[name] = true
		v.Columns = append(v.Columns, c.Name)
	}
	return v, nil
}

// SelectText prints a query. Tables without a database get db, if it is not empty; names of common table expressions do not.
func SelectText(node ast.Node, db string) (string, error) {
	const flags = format.DefaultRestoreFlags | format.RestoreStringEscapeBackslash | format.RestoreStringWithoutCharset
	astutil.Each(node, dropRepeatedWith)
	astutil.Each(node, encloseLockingOperand)
	defer astutil.Rewrite(node, nil, func(n ast.Node) ast.Node { return n }) // unwraps the nodes
	return dialect.PrintQuery(node, flags, db, func(n ast.Node) ast.Node { return keepDimensions(keepIntroducer(n)) })
}

// keepIntroducer wraps a literal that was written with an introducer. The parser prints either no introducers, or one before every
// string.
func keepIntroducer(n ast.Node) ast.Node {
	if v, ok := n.(*driver.ValueExpr); ok && v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 {
		return introducedLiteral{v}
	}
	return n
}

// introducedLiteral prints a literal with its introducer. Visitors see the literal itself.
type introducedLiteral struct{ *driver.ValueExpr }

// Restore implements ast.Node. Bytes that are not UTF-8 are printed in hexadecimal, because the catalog stores text.
func (v introducedLiteral) Restore(r *format.RestoreCtx) error {
	r.WritePlain("_" + v.Type.GetCharset())
	if raw := v.GetBytes(); v.Kind() != driver.KindString || !utf8.Valid(raw) {
		r.WritePlainf(" x'%x'", raw)
		return nil
	}
	return v.ValueExpr.Restore(r)
}

// keepDimensions wraps a cast to VECTOR(n), which the parser prints without n.
func keepDimensions(n ast.Node) ast.Node {
	if c, ok := n.(*ast.FuncCastExpr); ok && c.Tp.GetType() == mysql.TypeTiDBVectorFloat32 && c.Tp.GetFlen() >= 0 {
		return vectorCast{c}
	}
	return n
}

// vectorCast prints a cast with its dimensions. Visitors see the cast itself.
type vectorCast struct{ *ast.FuncCastExpr }

// Restore implements ast.Node.
func (c vectorCast) Restore(r *format.RestoreCtx) error {
	r.WritePlain("CAST(")
	err := c.Expr.Restore(r)
	r.WritePlainf(" AS VECTOR(%d))", c.Tp.GetFlen())
	return err
}

// dropRepeatedWith removes the second reference to the WITH clause of a parenthesized SELECT. The parser attaches the clause to the
// SELECT and to its parentheses, so it would be printed twice.
func dropRepeatedWith(list *ast.SetOprSelectList) {
	if len(list.Selects) == 1 {
		if only, ok := list.Selects[0].(*ast.SelectStmt); ok && only.With == list.With {
			list.With = nil
		}
	}
}

// encloseLockingOperand puts the last operand of a set operation in parentheses if it has a locking clause. The parser prints that
// clause before the operation's ORDER BY and LIMIT, where it is a syntax error otherwise.
func encloseLockingOperand(list *ast.SetOprSelectList) {
	if n := len(list.Selects); n > 1 {
		if last, ok := list.Selects[n-1].(*ast.SelectStmt); ok && last.LockInfo != nil && last.LockInfo.LockType != ast.SelectLockNone {
			last.IsInBraces = true
		}
	}
}

// CreateViewText prints a view as SHOW CREATE VIEW does for a session whose database is db. Names in this database do not say it, so
// that a dump makes the same view in a copy of the database.
func CreateViewText(v *schema.Table, db string) string {
	name, text := sqlquote.Identifier(v.DB)+"."+sqlquote.Identifier(v.Name), v.View.Select
	if strings.EqualFold(v.DB, db) {
		name, text = sqlquote.Identifier(v.Name), withoutDatabase(text, v.DB)
	}
	at := strings.LastIndexByte(v.View.Definer, '@')
	cols := make([]string, len(v.Columns))
	for i, c := range v.Columns {
		cols[i] = sqlquote.Identifier(c.Name)
	}
	out := fmt.Sprintf("CREATE ALGORITHM=%s DEFINER=%s@%s SQL SECURITY %s VIEW %s (%s) AS %s", v.View.AlgorithmName(),
		sqlquote.Identifier(v.View.Definer[:max(at, 0)]), sqlquote.Identifier(v.View.Definer[at+1:]), v.View.SecurityType(), name, strings.Join(cols, ", "),
		dialect.ShowAnalytical(text))
	if v.View.CheckOption != "" {
		out += " WITH " + v.View.CheckOption + " CHECK OPTION"
	}
	return out
}

// withoutDatabase leaves db out of a stored SELECT, or returns it as it is where other names would then hide the tables of db.
func withoutDatabase(text, db string) string {
	stmt, err := dialect.ParseStored(text)
	if err != nil {
		return text
	}
	names := &qualified{db: db, others: make(map[string]bool)}
	astutil.Each(stmt, names.visit)
	for _, c := range names.columns {
		if names.others[c.Table.L] {
			return text
		}
		c.Schema = ast.CIStr{}
	}
	full, err := SelectText(stmt, "")
	if err != nil {
		return text
	}
	for _, t := range names.tables {
		t.Schema = ast.CIStr{}
	}
	short, err := SelectText(stmt, "")
	if again, againErr := SelectText(stmt, db); err != nil || againErr != nil || again != full {
		return text
	}
	return short
}

// qualified collects the names in a query that say db, and the names of all other tables, aliases included.
type qualified struct {
	db      string
	tables  []*ast.TableName
	columns []*ast.ColumnName
	calls   []*ast.FuncCallExpr
	others  map[string]bool
}

func (q *qualified) visit(n ast.Node) {
	switch n := n.(type) {
	case *ast.FuncCallExpr:
		if strings.EqualFold(n.Schema.O, q.db) {
			q.calls = append(q.calls, n)
		}
	case *ast.TableSource:
		if n.AsName.L != "" {
			q.others[n.AsName.L] = true
		}
	case *ast.TableName:
		if strings.EqualFold(n.Schema.O, q.db) {
			q.tables = append(q.tables, n)
		} else {
			q.others[n.Name.L] = true
		}
	case *ast.ColumnName:
		if strings.EqualFold(n.Schema.O, q.db) {
			q.columns = append(q.columns, n)
		}
	}
}
