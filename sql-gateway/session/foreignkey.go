package session

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// checksForeignKeys reports whether foreign_key_checks is on and the statement references a table that is the parent or child of a
// foreign key.
func (e *execution) checksForeignKeys() bool {
	if !e.s.vars.At(sysvar.ForeignKeyChecks).On {
		return false
	}
	v := &foreignKeyFinder{s: e.s}
	node := ast.Node(e.node)
	if bulk, ok := e.node.(*dml.BulkInsert); ok {
		node = bulk.InsertStmt
	}
	node.Accept(v)
	return v.found
}

type foreignKeyFinder struct {
	s     *Session
	found bool
}

// Enter implements ast.Visitor.
func (v *foreignKeyFinder) Enter(n ast.Node) (ast.Node, bool) {
	if name, ok := n.(*ast.TableName); ok {
		t, err := v.s.srv.catalog.Current().Table(cmp.Or(name.Schema.O, v.s.db), name.Name.O)
		v.found = v.found || err == nil && t.InForeignKey()
	}
	return n, v.found
}

// Leave implements ast.Visitor.
func (v *foreignKeyFinder) Leave(n ast.Node) (ast.Node, bool) { return n, true }
