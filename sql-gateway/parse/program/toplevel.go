package program

import "github.com/pingcap/tidb/pkg/parser/ast"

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

// ReadCondition parses a ConditionStmt.
func ReadCondition(text string, o Options) (*ConditionStmt, error) {
	p, err := Compile(&Header{Kind: Procedure, Body: text}, o)
	return &ConditionStmt{new(ast.DoStmt), p}, err
}
