package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

func init() {
	extend(
		statement("create materialized|or|definer|sql", parseCreateMaterializedView),
		statement("drop materialized view", parseDropMaterializedView),
		statement("refresh materialized view", parseRefreshView),
		show("create materialized view", ShowCreateMaterializedView, showProgram),
	)
}

// CreateMaterializedViewStmt is CREATE [OR REPLACE] [DEFINER ...] [SQL SECURITY ...] MATERIALIZED VIEW.
type CreateMaterializedViewStmt struct{ *ast.CreateViewStmt }

// DropMaterializedViewStmt is DROP MATERIALIZED VIEW.
type DropMaterializedViewStmt struct{ *ast.DropTableStmt }

// RefreshViewStmt is REFRESH MATERIALIZED VIEW name [COMPLETE]. It embeds a statement whose only operand is a name.
type RefreshViewStmt struct {
	*ast.TruncateTableStmt
	Complete bool
}

func parseCreateMaterializedView(s *source) ast.StmtNode {
	for i := 1; i < len(s.Tokens) && s.Word(i) != "as"; i++ {
		if s.Match(i, "materialized view") {
			s.set(i, i+1, " ")
			s.Pos = 1
			return &CreateMaterializedViewStmt{parseAs[*ast.CreateViewStmt](s, "CREATE")}
		}
	}
	return nil
}

func parseDropMaterializedView(s *source) ast.StmtNode {
	return &DropMaterializedViewStmt{parseAs[*ast.DropTableStmt](s, "DROP VIEW")}
}

func parseRefreshView(s *source) ast.StmtNode {
	name := s.programName()
	return &RefreshViewStmt{&ast.TruncateTableStmt{Table: name}, s.Accept("complete")}
}

// The parser does not know the hints about materialized views. translateHints turns each into viewHintCarrier, whose first table
// is the hint's name with viewHintPrefix.
const (
	viewHintCarrier = "shuffle_join"
	viewHintPrefix  = "scree_"
)

// ViewHint decodes MV_REWRITE(view, ...) and NO_MV_REWRITE(). name is in lower case, and empty for any other hint.
func ViewHint(h *ast.TableOptimizerHint) (name string, views []ast.HintTable) {
	if h.HintName.L != viewHintCarrier || len(h.Tables) == 0 {
		return "", nil
	}
	if name, ok := strings.CutPrefix(h.Tables[0].TableName.L, viewHintPrefix); ok && isViewHint(name) {
		return name, h.Tables[1:]
	}
	return "", nil
}

func isViewHint(name string) bool {
	return strings.EqualFold(name, "mv_rewrite") || strings.EqualFold(name, "no_mv_rewrite")
}

// viewHintStart returns the replacement for the name of a view hint and its opening parenthesis. rest is the text after these.
func viewHintStart(name, rest string) string {
	start := viewHintCarrier + "(" + viewHintPrefix + name
	if strings.HasPrefix(strings.TrimSpace(rest), ")") {
		return start
	}
	return start + ","
}
