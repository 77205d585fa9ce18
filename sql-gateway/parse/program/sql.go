package program

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func syntaxError(near string) error {
	return &sqlerr.Error{Code: mysql.ErrParse, Message: "You have an error in your SQL syntax near '" + near + "'"}
}

// skipTo advances to the next token that is one of words and is not nested in parentheses or a CASE expression. It also stops at a
// semicolon and at the end of the enclosing parentheses.
func (p *parser) skipTo(words ...string) {
	base, cases := p.Peek(0).Depth, 0
	for ; !p.AtEnd(); p.Next() {
		part := p.Peek(0)
		if part.Word == ";" || part.Depth < base {
			return
		}
		if p.Pos > 0 && p.Parts[p.Pos-1].Word == "." {
			continue // a qualified name, not a keyword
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

// textUntil is like skipTo, and returns the skipped text, which must not be empty.
func (p *parser) textUntil(words ...string) string {
	start := p.Pos
	if p.skipTo(words...); start == p.Pos {
		p.Unexpected()
	}
	return p.Between(start, p.Pos)
}

// expression parses an expression that ends at one of the tokens in until.
func (p *parser) expression(until ...string) *SQL {
	return p.compileExpression(p.textUntil(until...), true)
}

// compileExpression parses and binds an expression. It returns nil after an error, and if the body is only being skipped.
func (p *parser) compileExpression(text string, mayBePure bool) *SQL {
	do := p.parseExpression(text)
	if do == nil {
		return nil
	}
	s := &SQL{Text: text, Pure: mayBePure && !astutil.Contains(do, isImpure)}
	p.bind(s, do, nil)
	s.Expr = do.Exprs[0]
	return s
}

// parseExpression returns a DO statement with one expression, or nil like compileExpression.
func (p *parser) parseExpression(text string) *ast.DoStmt {
	if p.scope == nil || p.Err != nil {
		return nil
	}
	node, err := p.Parse("DO " + text)
	if do, ok := node.(*ast.DoStmt); ok && len(do.Exprs) == 1 {
		return do
	}
	p.Fail(cmp.Or(err, syntaxError(text)))
	return nil
}

// boolExpression parses a condition and wraps it in IS TRUE, so that it evaluates to 0 or 1.
func (p *parser) boolExpression(until string) *SQL {
	s := p.expression(until)
	if s != nil {
		s.Expr = &ast.IsTruthExpr{Expr: s.Expr, True: 1}
	}
	return s
}

// whenCondition parses the expression of a WHEN clause. For a simple CASE, value holds the operand and the result is the comparison
// with it.
func (p *parser) whenCondition(value *Variable) *SQL {
	if value == nil {
		return p.boolExpression("then")
	}
	s := p.expression("then")
	if s == nil {
		return s
	}
	s.Expr = &ast.BinaryOperationExpr{Op: opcode.EQ, L: s.nextInput(), R: s.Expr}
	s.Reads = append(s.Reads, Place{Index: value.Slot})
	s.Expr = &ast.IsTruthExpr{Expr: s.Expr, True: 1}
	return s
}

// nextInput returns the expression that refers to the next entry appended to s.Reads.
func (s *SQL) nextInput() ast.ExprNode {
	if s.Pure {
		return argument(len(s.Reads))
	}
	marker := ast.NewParamMarkerExpr(0)
	marker.SetOrder(len(s.Reads))
	return marker
}

// sql parses an embedded SQL statement.
func (p *parser) sql() Statement {
	start := p.Pos
	kind := KindOf(p.Text[p.Peek(0).From:], p.Mode)
	p.skipTo()
	if p.scope == nil || p.Err != nil {
		return nil
	}
	if kind != "" && p.Parts[start].Word == "create" {
		p.Fail(sqlerr.New(mysql.ErrSpNoRecursiveCreate, string(kind)))
		return nil
	}
	end := p.Pos
	s := &SQL{}
	text, counts := p.withoutVariables(s, start, end)
	s.Text = p.Between(start, end)
	if p.Err != nil {
		return nil
	}
	node, err := p.Parse(text)
	if err == nil {
		err = p.checkAllowed(node, len(s.Into) > 0 || p.cursorQueries > 0)
	}
	if err != nil {
		p.Fail(err)
		return nil
	}
	p.bind(s, node, counts)
	s.Node = node
	p.Pos = end
	return s
}

// withoutVariables returns the text of the statement in tokens [start, end) without the variables that the SQL grammar does not
// accept. It blanks out the INTO clause and stores its targets in s.Into. It replaces variables in LIMIT clauses and in the
// offsets of LAG and LEAD with parameter markers, and returns them in counts.
func (p *parser) withoutVariables(s *SQL, start, end int) (text string, counts []Place) {
	from := p.Parts[start].From
	out := []byte(p.Text[from:p.Parts[end-1].To()])
	blank := func(a, b int, with string) {
		copy(out[p.Parts[a].From-from:p.Parts[b-1].To()-from], with+strings.Repeat(" ", p.Parts[b-1].To()-p.Parts[a].From-len(with)))
	}
	query := slices.Contains([]string{"select", "with", "(", "values", "table"}, p.Parts[start].Word)
	for i := start; i < end && p.Err == nil; i++ {
		part := p.Parts[i]
		switch {
		case part.Word == "?":
			p.Pos = i
			p.Unexpected()
		case part.Word == "into" && query && part.Depth == p.Parts[start].Depth &&
			i+1 < end && p.Parts[i+1].Word != "outfile" && p.Parts[i+1].Word != "dumpfile":
			p.Pos = i + 1
			s.Into = p.targets()
			if p.Err == nil {
				blank(i, p.Pos, "")
				i = p.Pos - 1
			}
		case p.isWindowOffset(i):
			name, _ := part.Identifier()
			if v := p.findVariable(name); v != nil {
				counts = append(counts, Place{Index: v.Slot})
				blank(i, i+1, "?")
			}
		case part.Word == "limit":
			for i+1 < end {
				next := p.Parts[i+1]
				if next.Kind != syntax.Number && next.Word != "," && next.Word != "offset" {
					name, _ := next.Identifier()
					v := p.findVariable(name)
					if v == nil {
						break
					}
					counts = append(counts, Place{Index: v.Slot})
					blank(i+1, i+2, "?")
				}
				i++
			}
		}
	}
	return string(out), counts
}

// isWindowOffset reports whether token i is the second argument of LAG or LEAD.
func (p *parser) isWindowOffset(i int) bool {
	if p.Parts.Word(i-1) != "," || !p.Parts.Match(i+1, ",|)") {
		return false
	}
	depth, open := p.Parts[i].Depth, i-2
	for open > 0 && p.Parts[open].Depth >= depth && (p.Parts[open].Depth > depth || p.Parts[open].Word != ",") {
		open--
	}
	return p.Parts.Match(open-1, "lag|lead (")
}

// bind replaces the variable references in node with parameters, and sets s.Reads and s.Key. counts are those of withoutVariables,
// which are parameter markers already.
func (p *parser) bind(s *SQL, node ast.Node, counts []Place) {
	b := &binder{p: p, pure: s.Pure, reads: counts}
	if len(counts) > 0 {
		astutil.NumberMarkers(node)
	}
	astutil.Each(node, p.program.Uses.visit)
	astutil.Rewrite(node, b.enter, b.leave)
	p.Fail(b.err)
	s.Reads, s.Key = b.reads, s.Text+"\x00"+strings.Join(b.names, ",")
}

// binder replaces variable references with parameter markers.
type binder struct {
	p     *parser
	pure  bool
	reads []Place
	names []string
	err   error
}

// resolve returns the variable or trigger column that c refers to. ok is false if c is an ordinary column.
func (b *binder) resolve(c *ast.ColumnName) (at Place, ok bool) {
	if c.Schema.L != "" || b.err != nil {
		return Place{}, false
	}
	if c.Table.L != "" {
		at, ok, b.err = b.p.rowColumn(c.Table.L, c.Name.O)
		return at, ok
	}
	if v := b.p.findVariable(c.Name.L); v != nil {
		return Place{Index: v.Slot}, true
	}
	return Place{}, false
}

func (b *binder) enter(n ast.Node) (descend bool) {
	switch n := n.(type) {
	case *ast.SelectField:
		if c, ok := n.Expr.(*ast.ColumnNameExpr); ok && n.AsName.L == "" {
			if _, ok := b.resolve(c.Name); ok {
				n.AsName = c.Name.Name // the result column keeps the variable's name
			}
		}
	case *ast.ValuesExpr:
		return false // the argument of VALUES() is always a column
	}
	return true
}

func (b *binder) leave(n ast.Node) ast.Node {
	c, ok := n.(*ast.ColumnNameExpr)
	if !ok {
		return n
	}
	at, ok := b.resolve(c.Name)
	if !ok {
		return n
	}
	read := (&SQL{Pure: b.pure, Reads: b.reads}).nextInput()
	b.reads, b.names = append(b.reads, at), append(b.names, c.Name.String())
	return read
}
