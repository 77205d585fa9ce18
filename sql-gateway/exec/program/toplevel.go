package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ConditionStmt is SIGNAL, RESIGNAL or GET DIAGNOSTICS outside of a stored program.
type ConditionStmt struct {
	*ast.DoStmt // embedded only to implement ast.StmtNode
	*Program
}

// Accept implements ast.Node.
func (s *ConditionStmt) Accept(v ast.Visitor) (ast.Node, bool) { return v.Leave(s) }

// Asks reports whether the statement is GET DIAGNOSTICS, which reads the conditions of the previous statement.
func (s *ConditionStmt) Asks() bool {
	_, asks := s.Body.(*Diagnostics)
	return asks
}

// ReadCondition parses text as a ConditionStmt. It returns nil if text is another statement.
func ReadCondition(text string, o Options) (*ConditionStmt, error) {
	s := syntax.New(text, o.Mode)
	if t := s.Next(); !t.Is("signal") && !t.Is("resignal") && !t.Is("get") {
		return nil, nil
	}
	p, err := Compile(&Header{Kind: Procedure, Body: text}, o)
	if err != nil {
		return nil, err
	}
	stmt := &ConditionStmt{DoStmt: new(ast.DoStmt), Program: p}
	stmt.SetText(nil, text)
	return stmt, nil
}
