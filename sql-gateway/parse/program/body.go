package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// depthMax is the maximum nesting depth of statements in a program.
const depthMax = 200

// Compile parses the body in h, resolves its names and returns the program.
func Compile(h *Header, o Options) (*Program, error) {
	p := newParser(h.Body, o)
	p.header, p.program = h, &Program{Kind: h.Kind, Name: h.Name.Name, Columns: o.Columns}
	p.scope = &scope{}
	if h.Kind == Procedure || h.Kind == Function {
		p.params(h)
	}
	if h.Wasm {
		return p.program, p.Err
	}
	p.program.Body = p.statement()
	if p.Err == nil && h.Kind == Function && !p.hasReturn {
		p.Fail(sqlerr.New(mysql.ErrSpNoreturn, h.FullName()))
	}
	if p.Err == nil && !p.AtEnd() && !p.Accept(";") {
		p.Unexpected()
	}
	p.findFormula()
	return p.program, p.Err
}

// statement parses one statement, excluding its terminating semicolon.
func (p *parser) statement() Statement {
	if p.depth++; p.depth > depthMax {
		p.Fail(sqlerr.TooDeep())
	}
	defer func() { p.depth-- }()
	label := ""
	if p.Parts.Match(p.Pos+1, ": begin|loop|while|repeat") {
		label = p.Identifier()
		p.Next()
	}
	if p.AtEnd() || p.Is(";") {
		p.Unexpected()
		return nil
	}
	switch p.Peek(0).Word {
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
	for p.Err == nil && !slices.Contains(until, p.Peek(0).Word) {
		list = append(list, p.statement())
		p.Expect(";")
	}
	return list
}

// nonEmptyStatements is like statements but requires at least one statement.
func (p *parser) nonEmptyStatements(until ...string) []Statement {
	list := p.statements(until...)
	if len(list) == 0 {
		p.Unexpected()
	}
	return list
}

// endLabel parses the optional label at the end of a block or loop, which must match the opening label.
func (p *parser) endLabel(label string) {
	if p.AtEnd() || p.Is(";") {
		return
	}
	if end := p.Identifier(); p.Err == nil && !strings.EqualFold(end, label) {
		p.Fail(sqlerr.New(mysql.ErrSpLabelMismatch, end))
	}
}

func (p *parser) block(label string) Statement {
	p.Expect("begin")
	b := &Block{Label: label}
	leave := p.enter(&scope{label: label})
	defer leave()
	for p.Err == nil && p.Is("declare") {
		p.declare(b)
		p.Expect(";")
	}
	b.Body = p.statements("end")
	p.Expect("end")
	p.endLabel(label)
	return b
}

func (p *parser) loop(label string) Statement {
	l := &Loop{Label: label}
	leave := p.enter(&scope{label: label, loops: true})
	defer leave()
	kind := p.Next()
	if kind == "while" {
		l.While = p.boolExpression("do")
		p.Expect("do")
	}
	if kind == "repeat" {
		l.Body = p.nonEmptyStatements("until")
		p.Expect("until")
		l.Until = p.boolExpression("end")
	} else {
		l.Body = p.nonEmptyStatements("end")
	}
	p.Expect("end", kind)
	p.endLabel(label)
	return l
}

func (p *parser) ifStatement() Statement {
	s := &If{}
	for p.Accept("if") || p.Accept("elseif") {
		condition := p.boolExpression("then")
		p.Expect("then")
		s.Branches = append(s.Branches, Branch{condition, p.nonEmptyStatements("elseif", "else", "end")})
	}
	if p.Accept("else") {
		s.Else = p.nonEmptyStatements("end")
	}
	p.Expect("end", "if")
	return s
}

// caseStatement parses a simple or searched CASE. The operand of a simple CASE is evaluated once and stored in an anonymous
// variable.
func (p *parser) caseStatement() Statement {
	p.Expect("case")
	s := &If{Case: true}
	var value *Variable
	var assign Statement
	if !p.Is("when") {
		value = &Variable{}
		x := p.expression("when")
		if p.scope != nil {
			p.allocateSlot(value)
			assign = &Assign{Place{Index: value.Slot}, x}
		}
	}
	for p.Accept("when") {
		condition := p.whenCondition(value)
		p.Expect("then")
		s.Branches = append(s.Branches, Branch{condition, p.nonEmptyStatements("when", "else", "end")})
	}
	if len(s.Branches) == 0 {
		p.Unexpected()
	}
	if p.Accept("else") {
		s.Case = false
		s.Else = p.nonEmptyStatements("end")
	}
	p.Expect("end", "case")
	if assign == nil {
		return s
	}
	return Sequence{assign, s}
}

// jump parses LEAVE or ITERATE.
func (p *parser) jump() Statement {
	j := &Jump{Again: p.Is("iterate")}
	verb := strings.ToUpper(p.Next())
	j.Label = p.Identifier()
	if p.scope != nil && p.Err == nil && !p.scope.hasLabel(j.Label, j.Again) {
		p.Fail(sqlerr.New(mysql.ErrSpLilabelMismatch, verb, j.Label))
	}
	return j
}

func (p *parser) returnStatement() Statement {
	p.Expect("return")
	if p.scope != nil && p.header.Kind != Function {
		p.Fail(sqlerr.New(mysql.ErrSpBadreturn))
	}
	p.hasReturn = true
	return &Return{p.expression(";")}
}

func (p *parser) call() Statement {
	p.Expect("call")
	c := &Call{Name: p.name()}
	if p.program != nil {
		p.program.Uses.Procedures = append(p.program.Uses.Procedures, c.Name)
	}
	if !p.Accept("(") {
		return c
	}
	for p.Err == nil && !p.Is(")") {
		c.Out = append(c.Out, p.argumentTarget())
		c.Args = append(c.Args, p.expression(","))
		if !p.Accept(",") {
			break
		}
	}
	p.Expect(")")
	return c
}

// argumentTarget returns the variable that the next CALL argument names, so that an OUT or INOUT parameter can assign it. It
// returns nil if the argument is not a single assignable variable. It consumes no tokens.
func (p *parser) argumentTarget() *Place {
	start := p.Pos
	defer func() { p.Pos = start }()
	if p.scope == nil {
		return nil
	}
	to, ok := p.tryTarget()
	if !ok || p.checkAssignable(to) != nil || !p.Is(",") && !p.Is(")") {
		return nil
	}
	return &to
}
