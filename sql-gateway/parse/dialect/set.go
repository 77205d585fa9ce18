package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func init() {
	extend(
		rejected("reset persist $", sqlerr.NotSupported("RESET PERSIST for all variables: name one")),
		statement("reset persist", parseResetPersist),
	)
}

// SetStmt is SET. RESET PERSIST name is the same as SET GLOBAL name = DEFAULT.
type SetStmt struct {
	*ast.SetStmt
	// Scopes has one element for each assignment.
	Scopes []Scope
	// IfExists is set for RESET PERSIST IF EXISTS.
	IfExists bool
}

// Scope says for whom SET gives a variable its value.
type Scope uint8

// The values of Scope.
const (
	ForSession  Scope = iota
	ForGlobal         // new sessions of all gateways, also after a restart
	ForInstance       // new sessions of this gateway, until it ends or a global value is set
	ForNext           // the session's next transaction
)

// scopesOf reads the scopes from the text. A variable without a keyword before it has that of the last keyword, as in MySQL, where
// the parser reports the session. It also does so for SET TRANSACTION and @@transaction_isolation.
func scopesOf(stmt *ast.SetStmt, text string, mode mysql.SQLMode) []Scope {
	const characteristics = "@@transaction_isolation|@@transaction_read_only|@@tx_isolation|@@tx_read_only"
	out, words, last, at := make([]Scope, len(stmt.Variables)), syntax.Parts(text, mode), ForSession, 1
	for i, a := range stmt.Variables {
		switch {
		case a.IsGlobal:
			out[i] = ForGlobal
		case a.IsInstance:
			out[i] = ForInstance
		}
		switch first := words.At(at); {
		case first.Is("transaction"):
			last, out[i] = ForNext, ForNext
		case words.Match(at, "global|instance|session|local"):
			last = out[i]
		case a.IsSystem && first.Kind == syntax.Variable:
			if syntax.IsOneOf(strings.ToLower(first.Text), characteristics) {
				out[i] = ForNext
			}
		case a.IsSystem:
			out[i] = last
		}
		at = words.NextOf(at, ",") + 1
	}
	return out
}

// parseResetPersist parses RESET PERSIST [IF EXISTS] name.
func parseResetPersist(s *source) ast.StmtNode {
	ifExists := s.Accept("if", "exists")
	name := s.Identifier()
	if s.Accept(".") {
		name += "." + s.Identifier()
	}
	reset := &ast.VariableAssignment{Name: name, Value: &ast.DefaultExpr{}, IsGlobal: true, IsSystem: true}
	return &SetStmt{&ast.SetStmt{Variables: []*ast.VariableAssignment{reset}}, []Scope{ForGlobal}, ifExists}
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
