package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func init() {
	extend(statement("insert|replace|update|delete|with|batch|explain|describe|desc", parseReturning))
}

// ReturningStmt is an INSERT or REPLACE with a RETURNING clause.
type ReturningStmt struct {
	statementNode
	// Insert is the statement without the clause. Visitors may change it, but not replace it.
	Insert ast.StmtNode
	List   *ast.FieldList
}

// Accept implements ast.Node.
func (n *ReturningStmt) Accept(v ast.Visitor) (ast.Node, bool) {
	return accept(n, v, func(n *ReturningStmt) bool {
		_, ok := n.Insert.Accept(v)
		return ok && acceptChild(&n.List, v)
	})
}

// returningTriesMax bounds the occurrences of the word RETURNING that are tried, because each try parses the whole text.
const returningTriesMax = 8

// parseReturning parses a statement that ends with MariaDB's RETURNING clause. The word is not reserved, so the clause begins at
// the first occurrence that has a statement before it and a select list after it.
func parseReturning(s *source) ast.StmtNode {
	err, tries := errNoExtension, 0
	for i := 1; i < len(s.Tokens) && tries < returningTriesMax; i++ {
		if s.Tokens[i].Depth > 0 || s.Tokens[i].Word != "returning" || s.Tokens[i-1].Word == "." {
			continue
		}
		stmt, tryErr := s.splitAtReturning(i)
		if tryErr == nil {
			s.Pos = len(s.Parts)
			return stmt
		}
		err, tries = preferredError(err, tryErr), tries+1
	}
	s.Fail(err)
	return nil
}

// splitAtReturning parses the text before token i as a statement, and the text after it as its RETURNING list.
func (s *source) splitAtReturning(i int) (ast.StmtNode, error) {
	word, end := s.Tokens[i], s.Tokens[len(s.Tokens)-1].To()
	head := editedText{s.text, []edit{{word.From, end, ""}}}
	stmt, err := s.parser.parseEdited(head, statements-1)
	if err != nil {
		return nil, err
	}
	warnings := s.parser.Warnings
	// The first item keeps options such as DISTINCT out of the list, and FROM keeps out clauses.
	list := editedText{s.text, []edit{{0, word.To(), "SELECT 0,"}, {end, end, " FROM DUAL"}}}
	node, err := s.parser.parseEdited(list, statements-1)
	if err != nil {
		return nil, err
	}
	s.parser.Warnings = warnings
	query, ok := node.(*ast.SelectStmt)
	if !ok {
		return nil, syntaxError(word.To())
	}
	query.Fields.Fields = query.Fields.Fields[1:]
	switch stmt := stmt.(type) {
	case *ast.InsertStmt:
		last := 0 // parameters are numbered in the order of their offsets, and those of the list are from another text
		astutil.Each(stmt, func(m *driver.ParamMarkerExpr) { last = max(last, m.Offset) })
		astutil.Each(query.Fields, func(m *driver.ParamMarkerExpr) { m.Offset += last })
		return &ReturningStmt{Insert: stmt, List: query.Fields}, nil
	case *ast.UpdateStmt:
		return nil, sqlerr.NotSupported("UPDATE ... RETURNING")
	case *ast.DeleteStmt:
		return nil, sqlerr.NotSupported("DELETE ... RETURNING")
	case *ast.NonTransactionalDMLStmt:
		return nil, sqlerr.NotSupported("BATCH ... RETURNING")
	case *ast.ExplainStmt:
		return nil, sqlerr.NotSupported("EXPLAIN ... RETURNING")
	}
	return nil, errNoExtension
}
