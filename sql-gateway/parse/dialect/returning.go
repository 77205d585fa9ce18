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

// Returning returns the RETURNING clause of an INSERT or REPLACE as the query SELECT list FROM table, or nil if there is none.
//
// The parser's node has no field for the clause. It is stored as the join condition of the target table, which otherwise has none,
// so that every traversal of the tree visits it.
func Returning(stmt *ast.InsertStmt) *ast.SelectStmt {
	if stmt.Table == nil || stmt.Table.TableRefs == nil || stmt.Table.TableRefs.On == nil {
		return nil
	}
	return stmt.Table.TableRefs.On.Expr.(*ast.SubqueryExpr).Query.(*ast.SelectStmt)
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
		setReturning(stmt, query)
		return stmt, nil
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

// setReturning stores a select list in stmt; see Returning.
func setReturning(stmt *ast.InsertStmt, query *ast.SelectStmt) {
	last := 0 // parameters are numbered in the order of their offsets
	astutil.Each(stmt, func(m *driver.ParamMarkerExpr) { last = max(last, m.Offset) })
	astutil.Each(query, func(m *driver.ParamMarkerExpr) { m.Offset += last })
	target := stmt.Table.TableRefs
	name := *target.Left.(*ast.TableSource).Source.(*ast.TableName)
	query.From = &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: &name}}}
	target.On = &ast.OnCondition{Expr: &ast.SubqueryExpr{Query: query}}
}
