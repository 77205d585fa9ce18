package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// depthMax is the maximum nesting depth of statements in a program.
const depthMax = 200

// Compile parses the body in h, resolves its names and returns the program.
func Compile(h *Header, o Options) (*Program, error) {
	p := newParser(h.Body, o)
	p.kind, p.program = h.Kind, &Program{Kind: h.Kind, Name: h.Name.Name}
	p.scope = &scope{}
	if o.Table != nil {
		for _, c := range o.Table.Columns {
			p.program.Columns = append(p.program.Columns, &Variable{Name: c.Name, Type: c.Type})
		}
	}
	if h.Kind == Procedure || h.Kind == Function {
		p.params(h)
	}
	if h.Wasm {
		return p.program, p.err
	}
	p.program.Body = p.statement()
	if p.err == nil && h.Kind == Function && !p.hasReturn {
		p.fail(sqlerr.New(mysql.ErrSpNoreturn, h.FullName()))
	}
	if p.err == nil && !p.atEnd() && !p.accept(";") {
		p.unexpected()
	}
	p.findFormula()
	return p.program, p.err
}

// CompileTrigger compiles trigger tr of table t.
func CompileTrigger(t *schema.Table, tr *schema.Trigger, o Options) (*Program, error) {
	o.Table, o.Timing, o.Event = t, tr.Timing, tr.Event
	return Compile(&Header{Kind: Trigger, Name: Name{DB: t.DB, Name: tr.Name}, Body: tr.Body}, o)
}

// statement parses one statement, excluding its terminating semicolon.
func (p *parser) statement() Statement {
	if p.depth++; p.depth > depthMax {
		p.fail(sqlerr.TooDeep())
	}
	defer func() { p.depth-- }()
	label := ""
	if p.peek(1).Word == ":" {
		switch p.peek(2).Word {
		case "begin", "loop", "while", "repeat":
			label = p.identifier()
			p.next()
		}
	}
	if p.atEnd() || p.is(";") {
		p.unexpected()
		return nil
	}
	switch p.peek(0).Word {
	case "begin":
		return p.block(label)
	case "loop", "while", "repeat":
		return p.loop(label)
	case "if":
		return p.ifStatement()
	case "case":
		return p.caseStatement()
	case "leave", "iterate":
		return p.jump()
	case "return":
		return p.returnStatement()
	case "open", "close", "fetch":
		return p.cursorStatement()
	case "signal", "resignal":
		return p.signal()
	case "get":
		return p.diagnostics()
	case "set":
		return p.set()
	case "call":
		return p.call()
	}
	return p.sql()
}

// statements parses a statement list up to one of the keywords in until.
func (p *parser) statements(until ...string) (list []Statement) {
	for p.err == nil && !slices.Contains(until, p.peek(0).Word) {
		list = append(list, p.statement())
		p.expect(";")
	}
	return list
}

// nonEmptyStatements is like statements but requires at least one statement.
func (p *parser) nonEmptyStatements(until ...string) []Statement {
	list := p.statements(until...)
	if len(list) == 0 {
		p.unexpected()
	}
	return list
}

// endLabel parses the optional label at the end of a block or loop, which must match the opening label.
func (p *parser) endLabel(label string) {
	if p.atEnd() || p.is(";") {
		return
	}
	if end := p.identifier(); p.err == nil && !strings.EqualFold(end, label) {
		p.fail(sqlerr.New(mysql.ErrSpLabelMismatch, end))
	}
}

func (p *parser) block(label string) Statement {
	p.expect("begin")
	b := &Block{Label: label}
	leave := p.enter(&scope{label: label})
	defer leave()
	for p.err == nil && p.is("declare") {
		p.declare(b)
		p.expect(";")
	}
	b.Body = p.statements("end")
	p.expect("end")
	p.endLabel(label)
	return b
}

func (p *parser) loop(label string) Statement {
	l := &Loop{Label: label}
	leave := p.enter(&scope{label: label, loops: true})
	defer leave()
	kind := p.peek(0).Word
	p.next()
	if kind == "while" {
		l.While = p.boolExpression("do")
		p.expect("do")
	}
	if kind == "repeat" {
		l.Body = p.nonEmptyStatements("until")
		p.expect("until")
		l.Until = p.boolExpression("end")
	} else {
		l.Body = p.nonEmptyStatements("end")
	}
	p.expect("end", kind)
	p.endLabel(label)
	return l
}

func (p *parser) ifStatement() Statement {
	s := &If{}
	for p.accept("if") || p.accept("elseif") {
		condition := p.boolExpression("then")
		p.expect("then")
		s.Branches = append(s.Branches, Branch{condition, p.nonEmptyStatements("elseif", "else", "end")})
	}
	if p.accept("else") {
		s.Else = p.nonEmptyStatements("end")
	}
	p.expect("end", "if")
	return s
}

// caseStatement parses a simple or searched CASE. The operand of a simple CASE is evaluated once and stored in an anonymous
// variable.
func (p *parser) caseStatement() Statement {
	p.expect("case")
	s := &If{Case: true}
	var value *Variable
	var assign Statement
	if !p.is("when") {
		value = &Variable{}
		x := p.expression("when")
		if p.scope != nil {
			p.allocateSlot(value)
			assign = &Assign{Place{Index: value.slot}, x}
		}
	}
	for p.accept("when") {
		condition := p.whenCondition(value)
		p.expect("then")
		s.Branches = append(s.Branches, Branch{condition, p.nonEmptyStatements("when", "else", "end")})
	}
	if len(s.Branches) == 0 {
		p.unexpected()
	}
	if p.accept("else") {
		s.Case = false
		s.Else = p.nonEmptyStatements("end")
	}
	p.expect("end", "case")
	if assign == nil {
		return s
	}
	return Sequence{assign, s}
}

// jump parses LEAVE or ITERATE.
func (p *parser) jump() Statement {
	j := &Jump{Again: p.is("iterate")}
	verb := strings.ToUpper(p.peek(0).Word)
	p.next()
	j.Label = p.identifier()
	if p.scope != nil && p.err == nil && !p.scope.hasLabel(j.Label, j.Again) {
		p.fail(sqlerr.New(mysql.ErrSpLilabelMismatch, verb, j.Label))
	}
	return j
}

func (p *parser) returnStatement() Statement {
	p.expect("return")
	if p.scope != nil && p.kind != Function {
		p.fail(sqlerr.New(mysql.ErrSpBadreturn))
	}
	p.hasReturn = true
	return &Return{p.expression(";")}
}

func (p *parser) call() Statement {
	p.expect("call")
	c := &Call{Name: p.name()}
	if p.program != nil {
		p.program.Uses.Procedures = append(p.program.Uses.Procedures, c.Name)
	}
	if !p.accept("(") {
		return c
	}
	for p.err == nil && !p.is(")") {
		c.Out = append(c.Out, p.argumentTarget())
		c.Args = append(c.Args, p.expression(","))
		if !p.accept(",") {
			break
		}
	}
	p.expect(")")
	return c
}

// argumentTarget returns the variable that the next CALL argument names, so that an OUT or INOUT parameter can assign it. It
// returns nil if the argument is not a single assignable variable. It consumes no tokens.
func (p *parser) argumentTarget() *Place {
	start := p.pos
	defer func() { p.pos = start }()
	if p.scope == nil {
		return nil
	}
	to, ok := p.tryTarget()
	if !ok || p.checkAssignable(to) != nil || !p.is(",") && !p.is(")") {
		return nil
	}
	return &to
}
