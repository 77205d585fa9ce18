package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver" // parameter markers of the parser

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func syntaxError(near string) error {
	return &sqlerr.Error{Code: mysql.ErrParse, Message: "You have an error in your SQL syntax near '" + near + "'"}
}

// skipTo goes to the next of some words that belongs to the statement itself: not to parentheses or a CASE in an expression.
func (p *parser) skipTo(words ...string) {
	base, cases := p.part(0).Depth, 0
	for ; !p.atEnd(); p.next() {
		part := p.part(0)
		if part.Word == ";" || part.Depth < base {
			return
		}
		if p.at > 0 && p.parts[p.at-1].Word == "." {
			continue // the name of a column
		}
		switch {
		case part.Depth == base && cases == 0 && slices.Contains(words, part.Word):
			return
		case part.Word == "case":
			cases++
		case part.Word == "end" && cases > 0:
			cases--
		}
	}
}

// expression reads one up to a word that follows it.
func (p *parser) expression(until ...string) *SQL {
	start := p.at
	p.skipTo(until...)
	if start == p.at {
		p.unexpected()
	}
	if p.scope == nil || p.err != nil {
		return nil
	}
	text := p.between(start, p.at)
	node, err := p.Parse("DO " + text)
	if err != nil {
		p.fail(err)
		return nil
	}
	do, ok := node.(*ast.DoStmt)
	if !ok || len(do.Exprs) != 1 {
		p.fail(syntaxError(text))
		return nil
	}
	s := &SQL{Text: text, Pure: isPure(do)}
	p.bind(s, do, nil)
	s.Expr = do.Exprs[0]
	return s
}

// truth reads a condition: an expression that is made 0 or 1.
func (p *parser) truth(until string) *SQL {
	s := p.expression(until)
	if s != nil {
		s.Expr = &ast.IsTruthExpr{Expr: s.Expr, True: 1}
	}
	return s
}

// condition reads that of a CASE. If it has a value, the expression is compared with it.
func (p *parser) condition(value *Variable) *SQL {
	if value == nil {
		return p.truth("then")
	}
	s := p.expression("then")
	if s == nil {
		return s
	}
	s.Expr = &ast.BinaryOperationExpr{Op: opcode.EQ, L: s.reader(), R: s.Expr}
	s.Reads = append(s.Reads, Place{Index: value.slot})
	s.Expr = &ast.IsTruthExpr{Expr: s.Expr, True: 1}
	return s
}

// reader makes the expression that gives the next value to read.
func (s *SQL) reader() ast.ExprNode {
	if s.Pure {
		return argument(len(s.Reads))
	}
	marker := ast.NewParamMarkerExpr(0)
	marker.SetOrder(len(s.Reads))
	return marker
}

// sql reads a statement of the SQL engine.
func (p *parser) sql() Statement {
	start := p.at
	kind := KindOf(p.text[p.part(0).From:], p.Mode)
	p.skipTo()
	if p.scope == nil || p.err != nil {
		return nil
	}
	if kind != "" {
		p.fail(sqlerr.New(mysql.ErrSpNoRecursiveCreate, string(kind)))
		return nil
	}
	end := p.at
	s := &SQL{}
	text, counts := p.withoutVariables(s, start, end)
	s.Text = p.between(start, end)
	if p.err != nil {
		return nil
	}
	node, err := p.parseStatement(text, &counts)
	if err == nil && node == nil {
		err = syntaxError(s.Text)
	}
	if err == nil {
		err = p.allowed(node, len(s.Into) > 0 || p.queries > 0)
	}
	if err != nil {
		p.fail(err)
		return nil
	}
	p.bind(s, node, counts)
	s.Node = node
	p.at = end
	return s
}

// parseStatement parses a statement. KILL may have a variable, for which the SQL parser has no place: it is read as reads says.
func (p *parser) parseStatement(text string, reads *[]Place) (ast.StmtNode, error) {
	parts := syntax.Parts(text, p.Mode)
	last := len(parts) - 1
	if last < 1 || parts[0].Word != "kill" {
		return p.Parse(text)
	}
	name, _ := parts[last].Identifier()
	v := p.findVariable(name)
	if v == nil {
		return p.Parse(text)
	}
	node, err := p.Parse(text[:parts[last].From] + "1")
	if kill, ok := node.(*ast.KillStmt); ok {
		kill.Expr = ast.NewParamMarkerExpr(0)
		*reads = []Place{{Index: v.slot}}
	}
	return node, err
}

// withoutVariables is the text of a statement without the variables that its grammar has no place for: those of INTO, and those in LIMIT, which it
// returns, and for which it leaves question marks.
func (p *parser) withoutVariables(s *SQL, start, end int) (text string, counts []Place) {
	from := p.parts[start].From
	out := []byte(p.text[from:p.parts[end-1].To()])
	blank := func(a, b int, with string) {
		copy(out[p.parts[a].From-from:p.parts[b-1].To()-from], with+strings.Repeat(" ", p.parts[b-1].To()-p.parts[a].From-len(with)))
	}
	query := slices.Contains([]string{"select", "with", "(", "values", "table"}, p.parts[start].Word)
	for i := start; i < end && p.err == nil; i++ {
		part := p.parts[i]
		switch {
		case part.Word == "?":
			p.at = i
			p.unexpected()
		case part.Word == "into" && query && part.Depth == p.parts[start].Depth && i+1 < end && p.parts[i+1].Word != "outfile" && p.parts[i+1].Word != "dumpfile":
			p.at = i + 1
			s.Into = p.places()
			if p.err == nil {
				blank(i, p.at, "")
				i = p.at - 1
			}
		case part.Word == "limit":
			for i+1 < end {
				next := p.parts[i+1]
				if next.Kind != syntax.Number && next.Word != "," && next.Word != "offset" {
					name, _ := next.Identifier()
					v := p.findVariable(name)
					if v == nil {
						break
					}
					counts = append(counts, Place{Index: v.slot})
					blank(i+1, i+2, "?")
				}
				i++
			}
		}
	}
	return string(out), counts
}

// bind makes parameters of the variables in a statement. counts are those of its LIMIT clauses, which are parameters already.
func (p *parser) bind(s *SQL, node ast.Node, counts []Place) {
	b := &binder{p: p, pure: s.Pure, reads: counts}
	if len(counts) > 0 {
		b.number(node)
	}
	node.Accept(b)
	if b.err != nil {
		p.fail(b.err)
	}
	s.Reads, s.Key = b.reads, s.Text+"\x00"+strings.Join(b.names, ",")
}

// binder replaces names of variables by parameter markers.
type binder struct {
	p     *parser
	pure  bool
	reads []Place
	names []string
	err   error
}

// number gives the markers of a text their numbers, in its order.
func (b *binder) number(node ast.Node) {
	found := &markers{}
	node.Accept(found)
	slices.SortFunc(found.list, func(a, b *driver.ParamMarkerExpr) int { return a.Offset - b.Offset })
	for i, m := range found.list {
		m.SetOrder(i)
	}
}

type markers struct{ list []*driver.ParamMarkerExpr }

func (m *markers) Enter(n ast.Node) (ast.Node, bool) {
	if marker, ok := n.(*driver.ParamMarkerExpr); ok {
		m.list = append(m.list, marker)
	}
	return n, false
}

func (m *markers) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// place is what a column name means if it is that of a variable.
func (b *binder) place(c *ast.ColumnName) (at Place, ok bool) {
	if c.Schema.L != "" || b.err != nil {
		return Place{}, false
	}
	if c.Table.L != "" {
		at, ok, b.err = b.p.rowColumn(c.Table.L, c.Name.O)
		return at, ok
	}
	if v := b.p.findVariable(c.Name.L); v != nil {
		return Place{Index: v.slot}, true
	}
	return Place{}, false
}

// Enter implements ast.Visitor.
func (b *binder) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.SelectField:
		if c, ok := n.Expr.(*ast.ColumnNameExpr); ok && n.AsName.L == "" {
			if _, ok := b.place(c.Name); ok {
				n.AsName = c.Name.Name // the result is named for the variable
			}
		}
	case *ast.ValuesExpr:
		return n, true // names a column
	}
	return n, false
}

// Leave implements ast.Visitor.
func (b *binder) Leave(n ast.Node) (ast.Node, bool) {
	c, ok := n.(*ast.ColumnNameExpr)
	if !ok {
		return n, b.err == nil
	}
	at, ok := b.place(c.Name)
	if !ok {
		return n, b.err == nil
	}
	read := (&SQL{Pure: b.pure, Reads: b.reads}).reader()
	b.reads, b.names = append(b.reads, at), append(b.names, c.Name.String())
	return read, true
}
