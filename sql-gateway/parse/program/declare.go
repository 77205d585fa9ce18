package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// declare parses a DECLARE at the beginning of a block.
func (p *parser) declare(b *Block) {
	p.Expect("declare")
	switch {
	case p.Peek(1).Word == "condition":
		p.declareCondition(b)
	case p.Peek(1).Word == "cursor":
		p.declareCursor(b)
	case p.Is("continue|exit|undo", "handler"):
		p.declareHandler(b)
	default:
		p.declareVariables(b)
	}
}

func (p *parser) declareVariables(b *Block) {
	if len(b.Cursors)+len(b.Handlers) > 0 {
		p.Fail(sqlerr.New(mysql.ErrSpVarcondAfterCurshndlr))
	}
	names := []string{p.Identifier()}
	for p.Accept(",") {
		names = append(names, p.Identifier())
	}
	ft := p.fieldType(names[0], "default")
	var value *SQL
	if p.Accept("default") {
		value = p.expression(";")
	}
	if p.scope == nil {
		return
	}
	for _, name := range names {
		v := &Variable{Name: name, Type: ft, Default: value}
		p.allocateSlot(v)
		define(p, name, v, mysql.ErrSpDupVar)
		b.Variables = append(b.Variables, v)
	}
}

// allocateSlot appends v to the program's variables and records its index.
func (p *parser) allocateSlot(v *Variable) {
	v.Slot = len(p.program.Variables)
	p.program.Variables = append(p.program.Variables, v)
}

// fieldType parses a data type that ends at one of the tokens in until or at the end of the statement.
func (p *parser) fieldType(name string, until ...string) *tipb.FieldType {
	text := p.textUntil(until...)
	if p.scope == nil || p.Err != nil {
		return nil
	}
	return p.resolveType(name, text)
}

// resolveType returns the type of a variable, parameter or function result.
func (p *parser) resolveType(name, text string) (out *tipb.FieldType) {
	ft, err := ParseType(p.Parse, name, text)
	if err == nil {
		out, err = p.ResolveType(name, ft)
	}
	p.Fail(err)
	return out
}

// ParseType parses a data type with an optional collation, as that of a column with the given name.
func ParseType(parse func(string) (ast.StmtNode, error), name, text string) (*types.FieldType, error) {
	stmt, err := parse("CREATE TABLE t (" + sqlquote.Identifier(name) + " " + text + ")")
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
	return ft, nil
}

func (p *parser) declareCondition(b *Block) {
	if len(b.Cursors)+len(b.Handlers) > 0 {
		p.Fail(sqlerr.New(mysql.ErrSpVarcondAfterCurshndlr))
	}
	name := p.Identifier()
	p.Expect("condition", "for")
	if c := p.conditionValue(); p.scope != nil {
		define(p, name, c, mysql.ErrSpDupCond)
	}
}

func (p *parser) declareCursor(b *Block) {
	if len(b.Handlers) > 0 {
		p.Fail(sqlerr.New(mysql.ErrSpCursorAfterHandler))
	}
	c := &Cursor{Name: p.Identifier()}
	p.Expect("cursor", "for")
	if !p.Is("select|with|(|values|table") {
		p.Unexpected()
	}
	p.cursorQueries++
	query, _ := p.sql().(*SQL)
	p.cursorQueries--
	if p.scope == nil || p.Err != nil {
		return
	}
	if len(query.Into) > 0 {
		p.Fail(sqlerr.New(mysql.ErrSpBadCursorSelect))
	}
	c.Query, c.Slot = query, p.program.Cursors
	p.program.Cursors++
	define(p, c.Name, c, mysql.ErrSpDupCurs)
	b.Cursors = append(b.Cursors, c)
}

func (p *parser) declareHandler(b *Block) {
	h := &Handler{Exit: p.OneOf("continue", "exit") == "EXIT"}
	p.Expect("handler", "for")
	for more := true; more; more = p.Accept(",") {
		h.Conditions = append(h.Conditions, p.handlerCondition())
	}
	if p.scope != nil && p.Err == nil {
		p.checkHandler(h)
		leave := p.enter(&scope{barrier: true})
		defer leave()
	}
	h.Body = p.statement()
	b.Handlers = append(b.Handlers, h)
}

// checkHandler rejects h if one of its conditions already has a handler in the block, or is listed twice.
func (p *parser) checkHandler(h *Handler) {
	for _, c := range h.Conditions {
		if !p.scope.add(c, h) {
			p.Fail(sqlerr.New(mysql.ErrSpDupHandler))
		}
	}
}

// handlerCondition parses one condition of DECLARE ... HANDLER FOR.
func (p *parser) handlerCondition() Condition {
	switch {
	case p.Accept("sqlwarning"):
		return Condition{Class: SQLWarning}
	case p.Accept("not", "found"):
		return Condition{Class: NotFound}
	case p.Accept("sqlexception"):
		return Condition{Class: SQLException}
	case p.Is("sqlstate") || p.Peek(0).Kind == syntax.Number:
		return p.conditionValue()
	}
	return reference[Condition](p, mysql.ErrSpCondMismatch)
}
