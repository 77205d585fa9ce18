package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() {
	extend(
		statement("lock instance for backup", func(*source) ast.StmtNode { return &InstanceLockStmt{Lock: true} }),
		statement("unlock instance", func(*source) ast.StmtNode { return &InstanceLockStmt{Lock: false} }),
	)
}

// InstanceLockStmt is LOCK INSTANCE FOR BACKUP if Lock is set, and UNLOCK INSTANCE otherwise.
type InstanceLockStmt struct {
	ddlNode
	Lock bool
}

// Accept implements ast.Node.
func (n *InstanceLockStmt) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }
