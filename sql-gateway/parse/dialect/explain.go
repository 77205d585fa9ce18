package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// HasExplainFormat reports whether an EXPLAIN has a FORMAT clause. The parser reports the format "row" without one.
func HasExplainFormat(stmt *ast.ExplainStmt, mode mysql.SQLMode) bool {
	if stmt.Format != "row" && stmt.Format != "" {
		return true
	}
	s := syntax.New(stmt.Text(), mode)
	s.Next()
	word := s.Next()
	if word.Is("analyze") {
		word = s.Next()
	}
	return word.Is("format")
}
