package session

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// checksForeignKeys reports whether foreign_key_checks is on and the statement references a table that is the parent or child of a
// foreign key.
func (e *execution) checksForeignKeys() bool {
	return e.s.vars.At(sysvar.ForeignKeyChecks).On && astutil.Contains(e.node, func(name *ast.TableName) bool {
		t, err := e.s.srv.catalog.Current().Table(cmp.Or(name.Schema.O, e.s.db), name.Name.O)
		return err == nil && t.InForeignKey()
	})
}
