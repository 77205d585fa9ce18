package program

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// declare parses a DECLARE at the beginning of a block.
func (p *parser) declare(b *Block) {
	p.expect("declare")
	switch {
	case p.peek(1).Word == "condition":
		p.declareCondition(b)
	case p.peek(1).Word == "cursor":
		p.declareCursor(b)
	case (p.is("continue") || p.is("exit") || p.is("undo")) && p.peek(1).Word == "handler":
		p.declareHandler(b)
	default:
		p.declareVariables(b)
	}
}

func (p *parser) declareVariables(b *Block) {
	if len(b.Cursors)+len(b.Handlers) > 0 {
		p.fail(sqlerr.New(mysql.ErrSpVarcondAfterCurshndlr))
	}
	names := []string{p.identifier()}
	for p.accept(",") {
		names = append(names, p.identifier())
	}
	ft := p.fieldType(names[0], "default")
	var value *SQL
	if p.accept("default") {
		value = p.expression(";")
	}
	if p.scope == nil {
		return
	}
	for _, name := range names {
		if p.scope.variable(name) != nil {
			p.fail(sqlerr.New(mysql.ErrSpDupVar, name))
			return
		}
		v := &Variable{Name: name, Type: ft, Default: value}
		p.allocateSlot(v)
		p.scope.variables = append(p.scope.variables, v)
		b.Variables = append(b.Variables, v)
	}
}

// allocateSlot appends v to the program's variables and records its index.
func (p *parser) allocateSlot(v *Variable) {
	v.slot = len(p.program.Variables)
	p.program.Variables = append(p.program.Variables, v)
}

// fieldType parses a data type that ends at one of the tokens in until or at the end of the statement.
func (p *parser) fieldType(name string, until ...string) *tipb.FieldType {
	start := p.pos
	p.skipTo(append(until, ";")...)
	if start == p.pos {
		p.unexpected()
	}
	if p.scope == nil || p.err != nil {
		return nil
	}
	ft, err := FieldType(p.Options, name, p.between(start, p.pos))
	if err != nil {
		p.fail(err)
	}
	return ft
}

// FieldType parses the data type of a variable, parameter or function result.
func FieldType(o Options, name, text string) (*tipb.FieldType, error) {
	stmt, err := o.Parse("CREATE TABLE t (" + sqlquote.Identifier(name) + " " + text + ")")
	if err != nil {
		return nil, err
	}
	create, ok := stmt.(*ast.CreateTableStmt)
	if !ok || len(create.Cols) != 1 || len(create.Constraints) > 0 {
		return nil, syntaxError(text)
	}
	ft := create.Cols[0].Tp
	for _, option := range create.Cols[0].Options {
		if option.Tp != ast.ColumnOptionCollate {
			return nil, syntaxError(text)
		}
		ft.SetCollate(option.StrValue)
	}
	return schema.FieldTypeOf(name, ft, o.Charset, o.Collate)
}

func (p *parser) declareCondition(b *Block) {
	if len(b.Cursors)+len(b.Handlers) > 0 {
		p.fail(sqlerr.New(mysql.ErrSpVarcondAfterCurshndlr))
	}
	name := p.identifier()
	p.expect("condition", "for")
	c := p.conditionValue()
	if p.scope == nil || p.err != nil {
		return
	}
	key := strings.ToLower(name)
	if _, twice := p.scope.conditions[key]; twice {
		p.fail(sqlerr.New(mysql.ErrSpDupCond, name))
		return
	}
	if p.scope.conditions == nil {
		p.scope.conditions = make(map[string]Condition)
	}
	p.scope.conditions[key] = c
}

func (p *parser) declareCursor(b *Block) {
	if len(b.Handlers) > 0 {
		p.fail(sqlerr.New(mysql.ErrSpCursorAfterHandler))
	}
	c := &Cursor{Name: p.identifier()}
	p.expect("cursor", "for")
	if !p.is("select") && !p.is("with") && !p.is("(") && !p.is("values") && !p.is("table") {
		p.unexpected()
	}
	p.cursorQueries++
	query, _ := p.sql().(*SQL)
	p.cursorQueries--
	if p.scope == nil || p.err != nil {
		return
	}
	switch {
	case len(query.Into) > 0:
		p.fail(sqlerr.New(mysql.ErrSpBadCursorSelect))
	case p.scope.cursor(c.Name) != nil:
		p.fail(sqlerr.New(mysql.ErrSpDupCurs, c.Name))
	}
	c.Query, c.slot = query, p.program.cursors
	p.program.cursors++
	p.scope.cursors = append(p.scope.cursors, c)
	b.Cursors = append(b.Cursors, c)
}

func (p *parser) declareHandler(b *Block) {
	h := &Handler{Exit: p.is("exit")}
	if p.is("undo") {
		p.unexpected()
	}
	p.next()
	p.expect("handler", "for")
	for {
		h.Conditions = append(h.Conditions, p.handlerCondition())
		if !p.accept(",") {
			break
		}
	}
	if p.scope != nil && p.err == nil {
		p.checkHandler(b, h)
		leave := p.enter(&scope{barrier: true})
		defer leave()
	}
	h.Body = p.statement()
	b.Handlers = append(b.Handlers, h)
}

// checkHandler rejects h if one of its conditions already has a handler in the block, or is listed twice.
func (p *parser) checkHandler(b *Block, h *Handler) {
	seen := make(map[Condition]bool)
	for _, other := range append(b.Handlers, h) {
		for _, c := range other.Conditions {
			if seen[c] {
				p.fail(sqlerr.New(mysql.ErrSpDupHandler))
				return
			}
			seen[c] = true
		}
	}
}

// handlerCondition parses one condition of DECLARE ... HANDLER FOR.
func (p *parser) handlerCondition() Condition {
	switch {
	case p.accept("sqlwarning"):
		return Condition{Class: SQLWarning}
	case p.accept("not", "found"):
		return Condition{Class: NotFound}
	case p.accept("sqlexception"):
		return Condition{Class: SQLException}
	case p.is("sqlstate") || p.peek(0).Kind == syntax.Number:
		return p.conditionValue()
	}
	return p.namedCondition()
}

// namedCondition parses the name of a declared condition and resolves it, innermost scope first.
func (p *parser) namedCondition() Condition {
	name := p.identifier()
	if p.scope == nil || p.err != nil {
		return Condition{}
	}
	for s := p.scope; s != nil; s = s.parent {
		if c, ok := s.conditions[strings.ToLower(name)]; ok {
			return c
		}
	}
	p.fail(sqlerr.New(mysql.ErrSpCondMismatch, name))
	return Condition{}
}
