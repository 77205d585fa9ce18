package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// depthMax bounds how deep statements of a program nest.
const depthMax = 200

// Compile makes a program of the body in a header.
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
	p.program.Body = p.statement()
	if p.err == nil && h.Kind == Function && !p.returns {
		p.fail(sqlerr.New(mysql.ErrSpNoreturn, h.FullName()))
	}
	if p.err == nil && !p.atEnd() && !p.accept(";") {
		p.unexpected()
	}
	return p.program, p.err
}

// CompileTrigger makes a program of a table's trigger.
func CompileTrigger(t *schema.Table, tr *schema.Trigger, o Options) (*Program, error) {
	o.Table, o.Timing, o.Event = t, tr.Timing, tr.Event
	return Compile(&Header{Kind: Trigger, Name: Name{DB: t.DB, Name: tr.Name}, Body: tr.Body}, o)
}

// statement reads one statement, without the semicolon behind it.
func (p *parser) statement() Statement {
	if p.depth++; p.depth > depthMax {
		p.fail(sqlerr.TooDeep())
	}
	defer func() { p.depth-- }()
	label := ""
	if p.part(1).Word == ":" {
		switch p.part(2).Word {
		case "begin", "loop", "while", "repeat":
			label = p.identifier()
			p.next()
		}
	}
	if p.atEnd() || p.is(";") {
		p.unexpected()
		return nil
	}
	switch p.part(0).Word {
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

// statements reads a list up to one of some words.
func (p *parser) statements(until ...string) (list []Statement) {
	for p.err == nil && !slices.Contains(until, p.part(0).Word) {
		list = append(list, p.statement())
		p.expect(";")
	}
	return list
}

// someStatements is statements that must not be none.
func (p *parser) someStatements(until ...string) []Statement {
	list := p.statements(until...)
	if len(list) == 0 {
		p.unexpected()
	}
	return list
}

// endLabel reads the label that may stand at the end of a block or loop.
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
	kind := p.part(0).Word
	p.next()
	if kind == "while" {
		l.While = p.truth("do")
		p.expect("do")
	}
	if kind == "repeat" {
		l.Body = p.someStatements("until")
		p.expect("until")
		l.Until = p.truth("end")
	} else {
		l.Body = p.someStatements("end")
	}
	p.expect("end", kind)
	p.endLabel(label)
	return l
}

func (p *parser) ifStatement() Statement {
	s := &If{}
	for p.accept("if") || p.accept("elseif") {
		condition := p.truth("then")
		p.expect("then")
		s.Branches = append(s.Branches, Branch{condition, p.someStatements("elseif", "else", "end")})
	}
	if p.accept("else") {
		s.Else = p.someStatements("end")
	}
	p.expect("end", "if")
	return s
}

// caseStatement reads both forms of CASE. The value of the simple one is computed once: it is a variable without a name.
func (p *parser) caseStatement() Statement {
	p.expect("case")
	s := &If{Case: true}
	var value *Variable
	var assign Statement
	if !p.is("when") {
		value = &Variable{}
		x := p.expression("when")
		if p.scope != nil {
			p.add(value)
			assign = &Assign{Place{Index: value.slot}, x}
		}
	}
	for p.accept("when") {
		condition := p.condition(value)
		p.expect("then")
		s.Branches = append(s.Branches, Branch{condition, p.someStatements("when", "else", "end")})
	}
	if len(s.Branches) == 0 {
		p.unexpected()
	}
	if p.accept("else") {
		s.Case = false
		s.Else = p.someStatements("end")
	}
	p.expect("end", "case")
	if assign == nil {
		return s
	}
	return Sequence{assign, s}
}

func (p *parser) jump() Statement {
	j := &Jump{Again: p.is("iterate")}
	verb := strings.ToUpper(p.part(0).Word)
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
	p.returns = true
	return &Return{p.expression(";")}
}

func (p *parser) call() Statement {
	p.expect("call")
	c := &Call{Name: p.name()}
	if !p.accept("(") {
		return c
	}
	for p.err == nil && !p.is(")") {
		c.Out = append(c.Out, p.argumentPlace())
		c.Args = append(c.Args, p.expression(","))
		if !p.accept(",") {
			break
		}
	}
	p.expect(")")
	return c
}

// argumentPlace is what an argument names, if it is no more than a variable that the procedure can assign.
func (p *parser) argumentPlace() *Place {
	start := p.at
	defer func() { p.at = start }()
	if p.scope == nil {
		return nil
	}
	to, ok := p.tryPlace()
	if !ok || p.assignable(to) != nil || !p.is(",") && !p.is(")") {
		return nil
	}
	return &to
}
