package dialect

import (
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
func (r *rewriter) into(i int) {
	if r.Tokens[i].Depth > 0 || !r.Match(0, "select|with|values|table|(|explain|describe|desc") {
		return
	}
	if r.Match(i+1, "outfile|dumpfile") {
		r.err = ErrServerFile
		return
	}
	var vars []string
	end := i
	for end == i || r.Word(end) == "," {
		end++
		if name, ok := r.At(end).Identifier(); ok {
			r.err = sqlerr.New(mysql.ErrSpUndeclaredVar, name)
			return
		}
		if r.At(end).Kind != syntax.Variable {
			return
		}
		name, ok := r.Tokens[end].UserVariable()
		if !ok {
			return
		}
		vars = append(vars, strings.ToLower(name))
		end++
	}
	if !r.Match(end, "from|for|lock|;|$") {
		return
	}
	r.set(i, end, "")
	r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
		if _, explain := stmt.(*ast.ExplainStmt); explain {
			return stmt
		}
		return &SelectInto{stmt, vars}
	})
}
