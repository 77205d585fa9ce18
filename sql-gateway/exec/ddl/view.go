package ddl

import (
	"cmp"
	"context"
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// createView executes CREATE [MATERIALIZED] VIEW and ALTER VIEW.
func (s *Statement) createView(ctx context.Context, stmt *dialect.CreateViewStmt) error {
	db, name := stmt.ViewName.Schema.O, stmt.ViewName.Name.O
	old, missing := s.Catalog.Current().Table(db, name)
	switch {
	case stmt.Alters && missing != nil:
		return missing
	case stmt.Alters && old.View == nil:
		return schema.NewError(mysql.ErrWrongObject, old.DB, old.Name, "VIEW")
	case stmt.Alters && old.IsMaterialized():
		return schema.NotSupported("ALTER VIEW of a materialized view: use CREATE OR REPLACE MATERIALIZED VIEW")
	case stmt.Materialized && stmt.Algorithm == ast.AlgorithmMerge:
		return schema.NotSupported("ALGORITHM of a materialized view")
	}
	if stmt.Alters {
		stmt = withOptionsOf(old.View, *stmt)
		if err := s.Privileges.RequireDefiner(stmt.Definer); err != nil {
			return err
		}
	}
	columns, def, err := s.defineView(stmt)
	if err != nil {
		return err
	}
	if err := refuseCredentials(def.Select, 0); err != nil {
		return err
	}
	def.Collate = schema.ConnectionCollation(ctx)
	if def.CheckOption != "" && !def.IsUpdatable() {
		return schema.NewError(mysql.ErrViewNonupdCheck, db, name)
	}
	if stmt.Materialized {
		if err := applySettings(def.Materialized, stmt.Settings); err != nil {
			return err
		}
		if _, err := s.Views.Compile(&schema.Table{DB: db, Name: name, View: def}, s.Catalog.Current()); err != nil {
			return err
		}
	}
	err = s.Catalog.CreateView(ctx, stmt.CreateViewStmt, columns, def)
	if refused, ok := errors.AsType[*mysql.SQLError](err); ok && refused.Code == mysql.ErrTableExists && stmt.IfNotExists {
		s.Warn(schema.NoteOf(err))
		return nil
	}
	if err != nil || !stmt.Materialized {
		return err
	}
	return s.buildView(ctx, stmt.ViewName, missing == nil)
}

// withOptionsOf returns a copy of an ALTER VIEW with the view's options in place of the omitted ones. As in MySQL, ALGORITHM =
// UNDEFINED counts as omitted.
func withOptionsOf(old *schema.View, stmt dialect.CreateViewStmt) *dialect.CreateViewStmt {
	stmt.CreateViewStmt = new(*stmt.CreateViewStmt)
	if stmt.KeepsDefiner {
		name := privilege.DefinerName(old.Definer)
		stmt.Definer = &auth.UserIdentity{Username: name.User, Hostname: name.Host}
	}
	if stmt.KeepsSecurity && old.SecurityType() == "INVOKER" {
		stmt.Security = ast.SecurityInvoker
	}
	if stmt.Algorithm == ast.AlgorithmUndefined {
		stmt.Algorithm = map[string]ast.ViewAlgorithm{"MERGE": ast.AlgorithmMerge, "TEMPTABLE": ast.AlgorithmTemptable}[old.Algorithm]
	}
	return &stmt
}

// defineView plans the query of a view, to check it and to learn its columns. These are described as those of a table that is made
// from the query. The definition names all of them, because a name that is the text of an expression may change when that is printed.
// The names in the query are pinned, so the view does not change with its tables.
func (s *Statement) defineView(stmt *dialect.CreateViewStmt) (columns []*schema.Column, def *schema.View, err error) {
	query, ok := stmt.Select.(ast.ResultSetNode)
	if !ok {
		return nil, nil, schema.NotSupported("this kind of view")
	}
	if err := bind.CheckViewQuery(query); err != nil {
		return nil, nil, err
	}
	names := bind.NewViewNames()
	p, err := s.Plan(query, names)
	s.Txn.Rollback() // planning has locked the tables against DDL
	if err != nil {
		return nil, nil, err
	}
	if len(stmt.Cols) > 0 && len(stmt.Cols) != len(p.Fields) {
		return nil, nil, schema.NewError(mysql.ErrViewWrongList)
	}
	def = s.viewOptions(stmt)
	def.BeyondMySQL = names.BeyondMySQL
	aliases := make(map[string]bool)
	astutil.Each(query, func(f *ast.SelectField) { aliases[f.AsName.O] = f.AsName.O != "" })
	columns = ViewColumns(p.Fields)
	for i, c := range columns {
		if len(stmt.Cols) > 0 {
			c.Name = stmt.Cols[i].O
		} else if !schema.IsValidColumnName(c.Name) && !aliases[c.Name] {
			c.Name = schema.ExpressionName(i + 1)
		}
		def.Columns = append(def.Columns, c.Name)
	}
	names.Pin(query)
	def.Select, err = dialect.PrintQuery(query, s.DB)
	return columns, def, cmp.Or(err, checkDistinct(columns))
}

// ViewColumns describes the columns of a view whose query has the given fields.
func ViewColumns(fields []logical.Field) []*schema.Column {
	columns := make([]*schema.Column, len(fields))
	for i, f := range fields {
		like := columnFor(f)
		columns[i] = &schema.Column{
			ID: int64(i) + 1, Name: f.Name, Offset: i, Type: like.Type, Comment: like.Comment, OnUpdateNow: like.OnUpdateNow,
			HasDefault: like.HasDefault, DefaultNull: like.DefaultNull, Default: like.Default, DefaultExpr: like.DefaultExpr,
		}
	}
	return columns
}

// viewOptions returns the definition of a view without its query.
func (s *Statement) viewOptions(stmt *dialect.CreateViewStmt) *schema.View {
	def := &schema.View{Charset: schema.DefaultCharset, Definer: s.User.Plain(), CheckOption: stmt.CheckOption}
	def.Defaults = schema.CollationDefaultsOf(s.Vars.Text)
	if d := stmt.Definer; d != nil && !d.CurrentUser {
		def.Definer = d.Username + "@" + d.Hostname
	}
	if stmt.Algorithm != ast.AlgorithmUndefined {
		def.Algorithm = stmt.Algorithm.String()
	}
	if stmt.Security == ast.SecurityInvoker {
		def.Security = stmt.Security.String()
	}
	if stmt.Materialized { // for replicas and dumps, it is an ordinary view that cannot be updated
		def.Algorithm, def.Materialized = "TEMPTABLE", &schema.Materialization{QueryCollations: true}
		for _, name := range schema.DefinitionVariables {
			def.Materialized.Settings = append(def.Materialized.Settings, schema.Setting{Name: name, Value: s.DefinitionSetting(name)})
		}
	}
	return def
}
