package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() {
	extend(
		statement("lock instance for backup", func(*source) ast.StmtNode { return &InstanceLockStmt{&ast.UnlockTablesStmt{}, true} }),
		statement("unlock instance", func(*source) ast.StmtNode { return &InstanceLockStmt{&ast.UnlockTablesStmt{}, false} }),
	)
}

// InstanceLockStmt is LOCK INSTANCE FOR BACKUP if Lock is set, and UNLOCK INSTANCE otherwise. It embeds a statement without
// operands.
type InstanceLockStmt struct {
	*ast.UnlockTablesStmt
	Lock bool
}
