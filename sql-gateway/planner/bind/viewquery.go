package bind

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// parseView parses the query of a view. Its literals carry the view's collation, and so keep it in a statement that writes through
// the view.
func parseView(v *schema.View) (ast.StmtNode, error) {
	stmt, err := dialect.ParseStored(v.Select)
	if err != nil {
		return nil, err
	}
	if err := CheckViewQuery(stmt); err != nil { // release 0.6.0 has stored such views
		return nil, err
	}
	astutil.Each(stmt, pinBuiltin)
	if v.Collate == "" {
		return stmt, nil
	}
	co, err := value.CollationByName(v.Collate)
	if err != nil {
		return nil, err
	}
	// As in MySQL, a cast in a view has the default collation of its character set.
	astutil.Each(stmt, func(cast *ast.FuncCastExpr) { cast.ExplicitCharSet = true })
	astutil.Each(stmt, func(v *test_driver.ValueExpr) {
		if v.Kind() == test_driver.KindString && v.Type.GetFlag()&mysql.UnderScoreCharsetFlag == 0 {
			v.Type.SetCharset(co.Charset)
			v.Type.SetCollate(co.Name)
		}
	})
	return stmt, nil
}

// invalidViewError converts the error of a view's query to ER_VIEW_INVALID if a database, table, column or function that it refers
// to no longer exists, or if a function may not be executed. For nested views, the error names the outermost one. Other errors are
// returned unchanged.
func invalidViewError(view *schema.Table, err error) error {
	switch errorCode(err) {
	case mysql.ErrNoSuchTable, mysql.ErrBadDB, mysql.ErrBadField, mysql.ErrSpDoesNotExist, mysql.ErrProcaccessDenied,
		mysql.ErrViewInvalid:
		return sqlerr.New(mysql.ErrViewInvalid, view.DB, view.Name)
	}
	return err
}

// errorCode returns MySQL's code for err, or 0 if it has none.
func errorCode(err error) uint16 {
	if own, ok := errors.AsType[*sqlerr.Error](err); ok {
		return own.Code
	}
	if sql, ok := errors.AsType[*mysql.SQLError](err); ok {
		return sql.Code
	}
	return 0
}

// CheckViewQuery refuses parameter markers, which would take the values of the statements that read the view. So would
// variables in the arguments of a table function, and a reader would then choose the files that the definer's privileges open.
func CheckViewQuery(query ast.Node) error {
	hasVariable := func(call *dialect.FileTable) bool {
		return astutil.Contains(call, func(*ast.VariableExpr) bool { return true })
	}
	if astutil.Contains(query, func(*test_driver.ParamMarkerExpr) bool { return true }) || astutil.Contains(query, hasVariable) {
		return sqlerr.New(mysql.ErrViewSelectVariable)
	}
	return nil
}

// useCollationsOf replaces the connection's collation and the default collations by those of a view, until restore is called.
func (b *builder) useCollationsOf(v *schema.View) (restore func()) {
	outer, restoreConnection := b.Defaults, b.UseCollation(v.Collate)
	if b.Defaults = v.Defaults; v.Materialized != nil {
		b.Defaults = schema.CollationDefaultsOf(v.Materialized.Get)
	}
	if b.Defaults == (schema.CollationDefaults{}) && b.ctx.Vars != nil {
		b.Defaults = schema.CollationDefaultsOf(func(name string) string {
			val, _ := b.ctx.Vars.SysVar(sysvar.Earlier+name, true)
			return val
		})
	}
	return func() {
		b.Defaults = outer
		restoreConnection()
	}
}
