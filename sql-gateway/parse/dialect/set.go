package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func init() {
	extend(
		rejected("reset persist $", sqlerr.NotSupported("RESET PERSIST for all variables: name one")),
		statement("reset persist", parseResetPersist),
	)
}

// parseResetPersist parses RESET PERSIST [IF EXISTS] name as SET GLOBAL name = DEFAULT. SET finds the condition in the text.
func parseResetPersist(s *source) ast.StmtNode {
	s.Accept("if", "exists")
	name := s.Identifier()
	if s.Accept(".") {
		name += "." + s.Identifier()
	}
	return &ast.SetStmt{Variables: []*ast.VariableAssignment{{Name: name, Value: &ast.DefaultExpr{}, IsGlobal: true, IsSystem: true}}}
}

// persist rewrites the PERSIST after token i to GLOBAL, because SET GLOBAL persists.
func (r *rewriter) persist(i int) {
	switch {
	case r.Word(0) != "set" || r.Tokens[i].Depth > 0:
	case r.Word(i+1) == "persist_only":
		r.err = sqlerr.NotSupported("SET PERSIST_ONLY: a variable has one value for all gateways, which SET GLOBAL stores")
	default:
		r.set(i+1, i+2, "GLOBAL")
	}
}

// rowFormat quotes the value in SET binlog_format = ROW, which the parser reads as the start of a row constructor.
func (r *rewriter) rowFormat(i int) {
	if r.Word(0) == "set" {
		r.set(i+1, i+2, "'ROW'")
	}
}
