package load

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// keepsGenerated reports whether the statement has WITH keep_generated, which is the only supported option.
func keepsGenerated(stmt *ast.LoadDataStmt) (bool, error) {
	for _, o := range stmt.Options {
		if !strings.EqualFold(o.Name, "keep_generated") || o.Value != nil {
			return false, notSupported("LOAD DATA ... WITH")
		}
	}
	return len(stmt.Options) > 0, nil
}

// keepStored makes the stored generated columns among columns take their values from the statement. A copy of a table needs this
// where the values depend on the session that computed them, such as DATE(ts) on its time zone.
func (l *loader) keepStored(columns []int) {
	l.assign.kept = map[int]bool{}
	l.table.ExcludeGenerated(func(column int, _ []int) bool {
		l.assign.kept[column] = !l.table.Fields[column].IsVirtual() && slices.Contains(columns, column)
		return l.assign.kept[column]
	})
}
