package show

import "github.com/pingcap/tidb/pkg/parser/ast"

// BackupResult returns an empty result with TiDB's columns for BACKUP or RESTORE.
func BackupResult(kind ast.BRIEKind) *Result {
	switch kind {
	case ast.BRIEKindBackup:
		return NewResult("Destination", "#Size", "#BackupTS", "@Queue Time", "@Execution Time")
	case ast.BRIEKindRestore:
		return NewResult("Destination", "#Size", "#BackupTS", "#Cluster TS", "@Queue Time", "@Execution Time")
	default:
		return NewResult()
	}
}
