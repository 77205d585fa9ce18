package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func init() { extend(statement("copy", parseCopy)) }

// CopyStmt is COPY ... TO, which writes the result of a query to files.
type CopyStmt struct {
	statementNode
	// Query is a SELECT or a set operation. Visitors may change it, but not replace it.
	Query ast.StmtNode
	// WholeRow is the * of Query if the statement names a table without columns. It includes the invisible ones.
	WholeRow *ast.WildCardField
	// Target is a path or a URL, which may have credentials.
	Target  string
	Options []CopyOption
}

// CopyOption is an option of COPY.
type CopyOption struct {
	// Name is in lower case.
	Name string
	// Values are the words, numbers or strings after the name. They are nil if there are none.
	Values []string
}

// Accept implements ast.Node.
func (n *CopyStmt) Accept(v ast.Visitor) (ast.Node, bool) {
	return accept(n, v, func(n *CopyStmt) bool {
		_, ok := n.Query.Accept(v)
		return ok
	})
}

// parseCopy parses these statements:
//
//	COPY (query) TO 'target' [[WITH] (option, ...)]
//	COPY table [(column, ...)] TO 'target' [[WITH] (option, ...)]
func parseCopy(s *source) ast.StmtNode {
	var end int // of the query, or of the name of the table
	isTable := !s.Is("(")
	if !isTable {
		if s.Is("(", ")") {
			s.Unexpected()
		}
		s.Enclosed()
		if end = s.Pos - 1; s.Err == nil {
			s.set(0, 2, "")
		}
	} else {
		s.QualifiedName()
		columns := "*"
		if end = s.Pos; s.Accept("(") {
			for more := true; more; more = s.Accept(",") {
				s.Identifier()
			}
			if s.Expect(")"); s.Err == nil {
				columns = s.Between(end+1, s.Pos-1)
			}
		}
		s.set(0, 1, "SELECT "+columns+" FROM ")
	}
	if s.Is("from") {
		s.Fail(sqlerr.NotSupported("COPY ... FROM; use IMPORT INTO or LOAD DATA"))
	}
	s.Expect("to")
	n := &CopyStmt{Target: s.StringValue()}
	if s.Accept("with", "(") || s.Accept("(") {
		for more := true; more; more = s.Accept(",") {
			n.Options = append(n.Options, s.copyOption())
		}
		s.Expect(")")
	}
	if s.ExpectEnd(); s.Err != nil {
		return nil
	}
	s.set(end, len(s.Tokens), "")
	query, err := s.parser.parseEdited(s.editedText, statements-1)
	s.Fail(err)
	if table, ok := query.(*ast.SelectStmt); ok && isTable {
		n.WholeRow = table.Fields.Fields[0].WildCard
	}
	switch query.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		n.Query = query
		return n
	}
	s.Fail(sqlerr.NotSupported("COPY of a statement that is not a query"))
	return nil
}

// copyOption parses a name, which may be followed by a value or a list of values.
func (s *source) copyOption() CopyOption {
	o := CopyOption{Name: strings.ToLower(s.Identifier())}
	switch {
	case s.Is(",|)"):
	case s.Accept("("):
		for more := true; more; more = s.Accept(",") {
			o.Values = append(o.Values, s.copyValue())
		}
		s.Expect(")")
	default:
		s.Accept("=")
		o.Values = []string{s.copyValue()}
	}
	return o
}

func (s *source) copyValue() string {
	switch value := s.Peek(0); {
	case value.Kind == syntax.String:
		return s.StringValue()
	case value.Kind == syntax.Number, s.Is("*"):
		s.Next()
		return value.Text
	}
	return s.Identifier()
}
