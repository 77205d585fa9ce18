package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// The names of the hints about materialized views. The views in MV_REWRITE(view, ...) are the hint's Tables.
const (
	HintViewRewrite   = "mv_rewrite"
	HintNoViewRewrite = "no_mv_rewrite"
)

// The parser does not know these hints. For it, each becomes viewHintCarrier, whose first table is the hint's name with
// viewHintPrefix. Views of earlier releases are stored in that form.
const (
	viewHintCarrier = "shuffle_join"
	viewHintPrefix  = "scree_"
)

func isViewHint(name string) bool {
	return strings.EqualFold(name, HintViewRewrite) || strings.EqualFold(name, HintNoViewRewrite)
}

// viewHintStart returns the replacement for the name of a view hint and its opening parenthesis. rest is the text after these.
func viewHintStart(name, rest string) string {
	start := viewHintCarrier + "(" + viewHintPrefix + name
	if strings.HasPrefix(strings.TrimSpace(rest), ")") {
		return start
	}
	return start + ","
}

// EachHint calls do for the hints of all query blocks and DML statements in root.
func EachHint(root ast.Node, do func(*ast.TableOptimizerHint)) {
	astutil.Each(root, func(n ast.Node) {
		var list []*ast.TableOptimizerHint
		switch n := n.(type) {
		case *ast.SelectStmt:
			list = n.TableHints
		case *ast.InsertStmt:
			list = n.TableHints
		case *ast.UpdateStmt:
			list = n.TableHints
		case *ast.DeleteStmt:
			list = n.TableHints
		}
		for _, h := range list {
			do(h)
		}
	})
}

// decodeViewHint turns a carrier into the hint that it stands for. It also reverses printable.
func decodeViewHint(h *ast.TableOptimizerHint) {
	if h.HintName = ast.NewCIStr(h.HintName.O); h.HintName.L != viewHintCarrier || len(h.Tables) == 0 {
		return
	}
	if name, ok := strings.CutPrefix(h.Tables[0].TableName.L, viewHintPrefix); ok && isViewHint(name) {
		h.HintName, h.Tables = ast.NewCIStr(name), h.Tables[1:]
	}
}
