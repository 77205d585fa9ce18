package catalog

import (
	"context"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// CreateView stores a view with the columns of its query, which the caller has planned. It stores no rows of a materialized view.
func (c *Catalog) CreateView(ctx context.Context, stmt *ast.CreateViewStmt, columns []*schema.Column, def *schema.View) error {
	dbName, name := stmt.ViewName.Schema.O, stmt.ViewName.Name.O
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

func checkOptionText(v *schema.Table) string {
	if v.View.CheckOption == "" {
		return ""
	}
	return " WITH " + v.View.CheckOption + " CHECK OPTION"
}

// CreateViewText prints a view for a session whose database is db. Names in this database do not say it, so
// that a dump makes the same view in a copy of the database. Stored functions keep it if needsQualifier says so, or is nil.
func CreateViewText(v *schema.Table, db string, needsQualifier func(function string) bool) string {
	head, query := viewText(v, db, needsQualifier, func(_ int, name string) string { return sqlquote.Identifier(name) })
	return head + query
}

// viewText returns the parts of CreateViewText before and after AS. column prints the name of the n-th column.
func viewText(v *schema.Table, db string, needsQualifier func(string) bool, column func(n int, name string) string) (head, query string) {
	name, text := sqlquote.Identifier(v.DB)+"."+sqlquote.Identifier(v.Name), withValidAliases(dialect.ShowQuery(v.View.Select))
	if strings.EqualFold(v.DB, db) {
		name, text = sqlquote.Identifier(v.Name), withoutDatabase(text, v.DB, needsQualifier)
	}
	at := strings.LastIndexByte(v.View.Definer, '@')
	cols := make([]string, len(v.Columns))
	for i, c := range v.Columns {
		cols[i] = column(i+1, c.Name)
	}
	head = fmt.Sprintf("CREATE ALGORITHM=%s DEFINER=%s@%s SQL SECURITY %s VIEW %s (%s) AS ", v.View.AlgorithmName(),
		sqlquote.Identifier(v.View.Definer[:max(at, 0)]), sqlquote.Identifier(v.View.Definer[at+1:]), v.View.SecurityType(), name,
		strings.Join(cols, ", "))
	text = syntax.Replace(text, 0, func(t syntax.Token) string {
		if t.Kind == syntax.String {
			return controlEscapes.Replace(t.Text)
		}
		return ""
	})
	return head, text + checkOptionText(v)
}

// controlEscapes are for the bytes that dump tools and clients do not pass on.
var controlEscapes = strings.NewReplacer("\x00", `\0`, "\r", `\r`, "\x1a", `\Z`)

// withoutDatabase leaves db out of a stored SELECT, or returns it as it is where other names would then hide the tables of db.
func withoutDatabase(text, db string, needsQualifier func(string) bool) string {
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
	for _, call := range names.calls {
		if needsQualifier != nil && !needsQualifier(call.FnName.L) {
			call.Schema = ast.CIStr{}
		}
	}
	full, err := dialect.PrintQuery(stmt, "")
	if err != nil {
		return text
	}
	for _, t := range names.tables {
		t.Schema = ast.CIStr{}
	}
	short, err := dialect.PrintQuery(stmt, "")
	if again, againErr := dialect.PrintQuery(stmt, db); err != nil || againErr != nil || again != full {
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

// CreateMaterializedViewText is CreateViewText for SHOW CREATE MATERIALIZED VIEW.
func CreateMaterializedViewText(v *schema.Table, db string, needsQualifier func(function string) bool) string {
	security := "SQL SECURITY " + v.View.SecurityType()
	text := strings.Replace(CreateViewText(v, db, needsQualifier), "ALGORITHM="+v.View.AlgorithmName()+" ", "", 1)
	return strings.Replace(text, security+" VIEW ", security+" MATERIALIZED VIEW ", 1)
}

// checkViews refuses an alteration that would break a materialized view. The statement of a replication source is not refused,
// because that would stop replication: the view becomes invalid, as an ordinary one does.
func (c *Catalog) checkViews(ctx context.Context, altered *schema.Table) error {
	if c.opts.CheckViews == nil || ctx.Value(repetitionKey{}) != nil {
		return nil
	}
	return c.opts.CheckViews(c.Current(), altered)
}
