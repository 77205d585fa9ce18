package sysvar

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// target says for whom SET gives a variable its value.
type target uint8

const (
	forSession  target = iota
	forGlobal          // new sessions of all gateways, also after they are started again
	forInstance        // new sessions of this gateway, until it ends or another value is set for all
	forNext            // the session's next transaction
)

// targetsOf returns the target of each assignment of a SET statement. A variable without a keyword before it has that of the last
// keyword, as in MySQL. The parser takes it for a session's, so that the text has to tell. It also takes SET TRANSACTION, which is for
// the next transaction alone, for SET SESSION TRANSACTION, and so does it with @@transaction_isolation.
func targetsOf(stmt *ast.SetStmt, text string, mode mysql.SQLMode) []target {
	out := make([]target, len(stmt.Variables))
	s := syntax.New(text, mode)
	s.Next() // SET
	last := forSession
	for i, a := range stmt.Variables {
		switch {
		case a.IsGlobal:
			out[i] = forGlobal
		case a.IsInstance:
			out[i] = forInstance
		}
		first := s.Next()
		switch {
		case first.Is("transaction"):
			last = forNext
			out[i] = last
		case slices.ContainsFunc(scopes, first.Is):
			last = out[i]
		case a.IsSystem && first.Kind == syntax.Variable:
			if isCharacteristic[strings.ToLower(first.Text)] {
				out[i] = forNext
			}
		case a.IsSystem:
			out[i] = last
		}
		toComma(&s)
	}
	return out
}

// scopes are the keywords before the name of a variable.
var scopes = []string{"global", "persist", "instance", "session", "local"}

// isCharacteristic has what is for the next transaction if it is written like this.
var isCharacteristic = map[string]bool{"@@transaction_isolation": true, "@@transaction_read_only": true, "@@tx_isolation": true, "@@tx_read_only": true}

// toComma goes behind the comma that ends an assignment.
func toComma(s *syntax.Scanner) {
	depth := 0
	for t := s.Next(); t.Kind != syntax.End && !(depth == 0 && t.Is(",")); t = s.Next() {
		switch {
		case t.Is("("):
			depth++
		case t.Is(")"):
			depth--
		}
	}
}
