package program

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// conditionValue parses SQLSTATE [VALUE] 'state' or an error code.
func (p *parser) conditionValue() Condition {
	if p.Accept("sqlstate") {
		p.Accept("value")
		c := Condition{State: p.StringValue()}
		if p.Err != nil {
			return c
		}
		if len(c.State) != 5 || c.State[:2] == "00" ||
			strings.ContainsFunc(c.State, func(r rune) bool { return (r < '0' || r > '9') && (r < 'A' || r > 'Z') }) {
			p.Fail(sqlerr.New(mysql.ErrSpBadSQLstate, c.State))
		}
		return c
	}
	code, err := strconv.ParseUint(p.Peek(0).Text, 10, 16)
	if err != nil || code == 0 {
		p.Unexpected()
	}
	p.Next()
	return Condition{Code: uint16(code)}
}

// SignalNames lists the condition information items that SIGNAL ... SET can assign, in the order of the MySQL manual.
var SignalNames = []string{
	"CLASS_ORIGIN", "SUBCLASS_ORIGIN", "MESSAGE_TEXT", "MYSQL_ERRNO", "CONSTRAINT_CATALOG", "CONSTRAINT_SCHEMA", "CONSTRAINT_NAME",
	"CATALOG_NAME", "SCHEMA_NAME", "TABLE_NAME", "COLUMN_NAME", "CURSOR_NAME",
}

func (p *parser) signal() Statement {
	s := &Signal{Again: p.Next() == "resignal"}
	if !p.Is("set") && !p.Is(";") && !p.AtEnd() {
		c := Condition{}
		if p.Is("sqlstate") {
			c = p.conditionValue()
		} else if c = reference[Condition](p, mysql.ErrSpCondMismatch); c.State == "" && p.scope != nil && p.Err == nil {
			p.Fail(sqlerr.New(mysql.ErrSignalBadConditionType))
		}
		s.Condition = &c
	} else if !s.Again {
		p.Unexpected()
	}
	for more := p.Accept("set"); more; more = p.Accept(",") {
		item := SignalItem{Name: strings.ToUpper(p.Identifier())}
		if !slices.Contains(SignalNames, item.Name) {
			p.Unexpected()
			return nil
		}
		if slices.ContainsFunc(s.Items, func(other SignalItem) bool { return other.Name == item.Name }) {
			p.Fail(sqlerr.New(mysql.ErrDupSignalSet, item.Name))
		}
		p.Expect("=")
		item.Value = p.expression(",")
		s.Items = append(s.Items, item)
	}
	return s
}

// The information items that GET DIAGNOSTICS can read: those of a statement, and those of a condition in addition to SignalNames.
var (
	statementNames = []string{"NUMBER", "ROW_COUNT"}
	conditionNames = []string{"RETURNED_SQLSTATE"}
)

func (p *parser) diagnostics() Statement {
	p.Expect("get")
	d := &Diagnostics{Stacked: p.Accept("stacked")}
	if !d.Stacked {
		p.Accept("current")
	}
	p.Expect("diagnostics")
	names := statementNames
	if p.Accept("condition") {
		names = slices.Concat(SignalNames, conditionNames)
		d.Number = p.conditionNumber()
	}
	for more := p.Err == nil; more; more = p.Accept(",") {
		to := p.target()
		p.Expect("=")
		name := strings.ToUpper(p.Identifier())
		if p.Err == nil && !slices.Contains(names, name) {
			p.Unexpected()
		}
		d.Items = append(d.Items, DiagnosticsItem{to, name})
	}
	return d
}

// conditionNumber parses the condition number of GET DIAGNOSTICS CONDITION, which is a literal or a variable.
func (p *parser) conditionNumber() *SQL {
	text := p.Peek(0).Text
	p.Next()
	return p.compileExpression(text, false)
}

// cursorStatement parses OPEN, FETCH or CLOSE.
func (p *parser) cursorStatement() Statement {
	verb := p.Next()
	if verb == "fetch" {
		if p.Accept("next") {
			p.Expect("from")
		}
		p.Accept("from")
	}
	c := reference[*Cursor](p, mysql.ErrSpCursorMismatch)
	switch verb {
	case "open":
		return &Open{c}
	case "close":
		return &Close{c}
	}
	p.Expect("into")
	return &Fetch{c, p.targets()}
}

// set parses SET. The interpreter executes assignments to local variables, user variables and columns of NEW. Every other
// assignment becomes a SET statement for the SQL engine.
func (p *parser) set() Statement {
	p.Expect("set")
	var list Sequence
	for more := p.Err == nil; more; more = p.Accept(",") {
		list = append(list, p.assignment())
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
	start := p.Pos
	if p.scope == nil {
		p.skipTo(",")
		return nil
	}
	if to, ok := p.tryTarget(); ok && p.Err == nil && (p.Is("=") || p.Is(":=")) {
		if err := p.checkAssignable(to); err != nil {
			p.Fail(err)
			return nil
		}
		p.Next()
		return &Assign{to, p.expression(",")}
	}
	if p.Err != nil {
		return nil
	}
	p.Pos = start
	whole := slices.Contains(specialSetKeywords, p.Peek(0).Word) && p.Peek(1).Word != "=" || p.Is("password")
	if name, ok := p.Peek(0).Identifier(); ok && !whole && p.Peek(1).Word == "=" && !p.IsSystem(name) {
		p.Fail(sqlerr.New(mysql.ErrUnknownSystemVariable, name))
		return nil
	}
	if whole || p.Is("session|global", "transaction") {
		p.skipTo()
	} else {
		p.skipTo(",")
	}
	s := &SQL{Text: "SET " + p.Between(start, p.Pos)}
	node, err := p.Parse(s.Text)
	if err != nil {
		p.Fail(err)
		return nil
	}
	p.bind(s, node, nil)
	s.Node = node
	return s
}
