package program

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// conditionValue parses SQLSTATE [VALUE] 'state' or an error code.
func (p *parser) conditionValue() Condition {
	if p.accept("sqlstate") {
		p.accept("value")
		c := Condition{State: p.stringValue()}
		if p.err != nil {
			return c
		}
		if len(c.State) != 5 || c.State[:2] == "00" ||
			strings.ContainsFunc(c.State, func(r rune) bool { return (r < '0' || r > '9') && (r < 'A' || r > 'Z') }) {
			p.fail(sqlerr.New(mysql.ErrSpBadSQLstate, c.State))
		}
		return c
	}
	code, err := strconv.ParseUint(p.peek(0).Text, 10, 16)
	if err != nil || code == 0 {
		p.unexpected()
	}
	p.next()
	return Condition{Code: uint16(code)}
}

// SignalNames lists the condition information items that SIGNAL ... SET can assign, in the order of the MySQL manual.
var SignalNames = []string{
	"CLASS_ORIGIN", "SUBCLASS_ORIGIN", "MESSAGE_TEXT", "MYSQL_ERRNO", "CONSTRAINT_CATALOG", "CONSTRAINT_SCHEMA", "CONSTRAINT_NAME",
	"CATALOG_NAME", "SCHEMA_NAME", "TABLE_NAME", "COLUMN_NAME", "CURSOR_NAME",
}

func (p *parser) signal() Statement {
	s := &Signal{Again: p.is("resignal")}
	p.next()
	if !p.is("set") && !p.is(";") && !p.atEnd() {
		c := Condition{}
		if p.is("sqlstate") {
			c = p.conditionValue()
		} else if c = p.namedCondition(); c.State == "" && p.scope != nil && p.err == nil {
			p.fail(sqlerr.New(mysql.ErrSignalBadConditionType))
		}
		s.Condition = &c
	} else if !s.Again {
		p.unexpected()
	}
	if !p.accept("set") {
		return s
	}
	for {
		item := SignalItem{Name: strings.ToUpper(p.identifier())}
		if !slices.Contains(SignalNames, item.Name) {
			p.unexpected()
			return nil
		}
		if slices.ContainsFunc(s.Items, func(other SignalItem) bool { return other.Name == item.Name }) {
			p.fail(sqlerr.New(mysql.ErrDupSignalSet, item.Name))
		}
		p.expect("=")
		item.Value = p.expression(",")
		s.Items = append(s.Items, item)
		if !p.accept(",") {
			return s
		}
	}
}

// The information items that GET DIAGNOSTICS can read: those of a statement, and those of a condition in addition to SignalNames.
var (
	statementNames = []string{"NUMBER", "ROW_COUNT"}
	conditionNames = []string{"RETURNED_SQLSTATE"}
)

func (p *parser) diagnostics() Statement {
	p.expect("get")
	d := &Diagnostics{Stacked: p.accept("stacked")}
	if !d.Stacked {
		p.accept("current")
	}
	p.expect("diagnostics")
	names := statementNames
	if p.accept("condition") {
		start := p.pos
		p.next()
		names = slices.Concat(SignalNames, conditionNames)
		p.pos = start
		d.Number = p.conditionNumber()
	}
	for p.err == nil {
		start := p.pos
		to, ok := p.tryTarget()
		if p.err == nil && !ok && p.scope != nil {
			p.pos = start
			p.fail(sqlerr.New(mysql.ErrSpUndeclaredVar, p.identifier()))
		}
		p.expect("=")
		name := strings.ToUpper(p.identifier())
		if p.err == nil && !slices.Contains(names, name) {
			p.unexpected()
		}
		d.Items = append(d.Items, DiagnosticsItem{to, name})
		if !p.accept(",") {
			break
		}
	}
	return d
}

// conditionNumber parses the condition number of GET DIAGNOSTICS CONDITION, which is a literal or a variable.
func (p *parser) conditionNumber() *SQL {
	start := p.pos
	if _, ok := p.userVariable(); !ok {
		p.next()
	}
	end := p.pos
	if p.scope == nil || p.err != nil {
		return nil
	}
	node, err := p.Parse("DO " + p.between(start, end))
	do, ok := node.(*ast.DoStmt)
	if err != nil || !ok {
		p.pos = start
		p.unexpected()
		return nil
	}
	s := &SQL{Text: p.between(start, end)}
	p.bind(s, do, nil)
	s.Expr = do.Exprs[0]
	return s
}

// cursorStatement parses OPEN, FETCH or CLOSE.
func (p *parser) cursorStatement() Statement {
	verb := p.peek(0).Word
	p.next()
	if verb == "fetch" {
		if p.accept("next") {
			p.expect("from")
		}
		p.accept("from")
	}
	name := p.identifier()
	var c *Cursor
	if p.scope != nil && p.err == nil {
		c = p.findCursor(name)
	}
	switch verb {
	case "open":
		return &Open{c}
	case "close":
		return &Close{c}
	}
	p.expect("into")
	return &Fetch{c, p.targets()}
}

// set parses SET. The interpreter executes assignments to local variables, user variables and columns of NEW. Every other
// assignment becomes a SET statement for the SQL engine.
func (p *parser) set() Statement {
	p.expect("set")
	var list Sequence
	for p.err == nil {
		list = append(list, p.assignment())
		if !p.accept(",") {
			break
		}
	}
	if len(list) == 1 {
		return list[0]
	}
	return list
}

// specialSetKeywords are the keywords after SET that do not begin a variable assignment. Such a SET extends to the end of the
// statement, including any commas.
var specialSetKeywords = []string{"names", "character", "charset", "transaction", "password", "role", "default", "resource"}

func (p *parser) assignment() Statement {
	start := p.pos
	if p.scope == nil {
		p.skipTo(",")
		return nil
	}
	if to, ok := p.tryTarget(); ok && p.err == nil && (p.is("=") || p.is(":=")) {
		if err := p.checkAssignable(to); err != nil {
			p.fail(err)
			return nil
		}
		p.next()
		return &Assign{to, p.expression(",")}
	}
	if p.err != nil {
		return nil
	}
	p.pos = start
	whole := slices.Contains(specialSetKeywords, p.peek(0).Word) && p.peek(1).Word != "="
	if name, ok := p.peek(0).Identifier(); ok && !whole && p.peek(1).Word == "=" && !p.IsSystem(name) {
		p.fail(sqlerr.New(mysql.ErrUnknownSystemVariable, name))
		return nil
	}
	if whole || p.is("session") && p.peek(1).Word == "transaction" || p.is("global") && p.peek(1).Word == "transaction" {
		p.skipTo()
	} else {
		p.skipTo(",")
	}
	s := &SQL{Text: "SET " + p.between(start, p.pos)}
	node, err := p.Parse(s.Text)
	if err != nil {
		p.fail(err)
		return nil
	}
	p.bind(s, node, nil)
	s.Node = node
	return s
}
