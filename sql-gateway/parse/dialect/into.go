package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// SelectInto is SELECT ... INTO @a, @b: a query whose single row is assigned to user variables.
type SelectInto struct {
	ast.StmtNode
	// Vars are the variables' names in lower case, without @.
	Vars []string
}

// ErrServerFile is the error for statements that write files on the server, which no client may do.
var ErrServerFile = sqlerr.New(mysql.ErrOptionPreventsStatement, "--secure-file-priv")

// into removes INTO @a, @b from a query, and registers a fixup that wraps the parsed query in a SelectInto. The clause may precede
// FROM or the locking clause, or end the query.
func (r *rewriter) into(i int) error {
	if r.tokens[i].Depth > 0 ||
		!slices.Contains([]string{"select", "with", "values", "table", "(", "explain", "describe", "desc"}, r.at(0)) {
		return nil
	}
	if next := r.at(i + 1); next == "outfile" || next == "dumpfile" {
		return ErrServerFile
	}
	var vars []string
	end := i
	for end == i || r.at(end) == "," {
		end++
		if name, ok := r.identifier(end); ok {
			return sqlerr.New(mysql.ErrSpUndeclaredVar, name)
		}
		if r.kind(end) != syntax.Variable {
			return nil
		}
		name, ok := r.tokens[end].UserVariable()
		if !ok {
			return nil
		}
		vars = append(vars, strings.ToLower(name))
		end++
	}
	if next := r.at(end); r.kind(end) != syntax.End && next != ";" && next != "from" && next != "for" && next != "lock" {
		return nil
	}
	r.replace(r.tokens[i].From, r.tokens[end-1].To(), "")
	r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
		if _, explain := stmt.(*ast.ExplainStmt); explain {
			return stmt
		}
		return &SelectInto{stmt, vars}
	})
	return nil
}
