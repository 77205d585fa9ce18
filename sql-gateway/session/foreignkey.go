package session

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// obeysForeignKeys reports whether the statement names a table that foreign keys connect with others or with itself.
func (e *execution) obeysForeignKeys() bool {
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
