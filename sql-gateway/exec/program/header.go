package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Kind is a kind of stored program.
type Kind string

// The kinds, as errors name them.
const (
	Procedure Kind = "PROCEDURE"
	Function  Kind = "FUNCTION"
	Trigger   Kind = "TRIGGER"
	Event     Kind = "EVENT"
)

var kinds = map[string]Kind{"procedure": Procedure, "function": Function, "trigger": Trigger, "event": Event}

// Name is that of a table or program; DB is empty for the current database.
type Name struct{ DB, Name string }

// Header is what a CREATE says before the body.
type Header struct {
	Kind        Kind
	Name        Name
	Definer     *auth.UserIdentity // nil: who creates the program
	IfNotExists bool
	// OrReplace is MariaDB's.
	OrReplace bool
	// Body is the text of the body.
	Body string

	// Params is the text between the parentheses of a routine, Returns the type of a function.
	Params, Returns string
	schema.Traits
	EventClauses
	// Alters: the statement is an ALTER EVENT.
	Alters bool

	// Of triggers:

	Timing, On string // BEFORE or AFTER; INSERT, UPDATE or DELETE
	Table      Name
	// Order is FOLLOWS or PRECEDES, or empty; Other is the trigger that it names.
	Order, Other string
}

// CreateStmt is CREATE of a stored program.
type CreateStmt struct {
	*ast.DropProcedureStmt // for what the parser's interface asks for
	*Header
}

// FullName is the name with its database, if it has one.
func (h *Header) FullName() string {
	if h.Name.DB == "" {
		return h.Name.Name
	}
	return h.Name.DB + "." + h.Name.Name
}

// Accept implements ast.Node.
func (s *CreateStmt) Accept(v ast.Visitor) (ast.Node, bool) { return v.Leave(s) }

// Read reads the text of a CREATE. rest is what follows the statement.
func Read(text string, o Options) (_ *CreateStmt, rest string, err error) {
	h, rest, err := ReadHeader(text, o)
	if err != nil {
		return nil, "", err
	}
	s := &CreateStmt{&ast.DropProcedureStmt{}, h}
	s.SetText(nil, text[:len(text)-len(rest)])
	return s, rest, nil
}

// createWords may stand between CREATE and the kind of a program, with what they bring.
var createWords = map[string]bool{"or": true, "replace": true, "definer": true, "=": true, "current_user": true, "(": true, ")": true, "aggregate": true}

// KindOf tells what kind of program a text creates, empty if it is another statement.
func KindOf(text string, mode mysql.SQLMode) Kind {
	text = text[:min(len(text), longestHead)]
	if s := syntax.New(text, mode); !s.Next().Is("create") { // it is for every statement
		return ""
	}
	kind, _ := kindAt(syntax.Parts(text, mode))
	return kind
}

// longestHead is more than what stands before the kind: comments and a definer.
const longestHead = 4 << 10

// kindAt finds the kind, and the place behind it.
func kindAt(parts []syntax.Part) (Kind, int) {
	if len(parts) == 0 || parts[0].Word != "create" {
		return "", 0
	}
	definer := false
	for i, p := range parts[1:] {
		if kind := kinds[p.Word]; kind != "" {
			return kind, i + 2
		}
		definer = definer || p.Word == "definer"
		if !createWords[p.Word] && !definer {
			return "", 0
		}
		switch p.Word {
		case "view", "sql", "table":
			return "", 0
		}
	}
	return "", 0
}

// ReadHeader reads the text of a CREATE up to the body, which it only delimits. rest is what follows the statement.
func ReadHeader(text string, o Options) (h *Header, rest string, err error) {
	p := newParser(text, o)
	kind, at := kindAt(p.parts)
	h = &Header{Kind: kind}
	p.definer(h, at-1)
	p.at = at
	if p.accept("if", "not", "exists") {
		h.IfNotExists = true
	}
	h.Name = p.name()
	switch {
	case kind == Trigger:
		p.triggerHeader(h)
	case kind == Procedure || kind == Function:
		p.routineHeader(h)
	default:
		p.eventHeader(h)
		if p.err == nil && h.At+h.Every == "" {
			p.unexpected()
		}
		p.expect("do")
	}
	start := p.at
	p.statement()
	h.Body = p.between(start, p.at)
	if p.accept(";") {
		rest = syntax.Rest(text[p.parts[p.at-1].To():], o.Mode)
	} else if !p.atEnd() {
		p.unexpected()
	}
	if p.err != nil {
		return nil, "", p.err
	}
	return h, rest, nil
}

// definer reads what stands between CREATE and the kind.
func (p *parser) definer(h *Header, end int) {
	for p.at = 1; p.at < end && p.err == nil; {
		switch {
		case p.accept("or", "replace"):
			h.OrReplace = true
		case p.accept("definer", "="):
			h.Definer = p.account()
		default:
			p.unexpected()
		}
	}
}

// account reads user@host, CURRENT_USER being nil.
func (p *parser) account() *auth.UserIdentity {
	if p.accept("current_user") {
		if p.accept("(") {
			p.expect(")")
		}
		return nil
	}
	user, host := p.accountPart(), "%"
	if at := p.part(0); at.Kind == syntax.Variable { // the @ with the host
		var ok bool
		if host, ok = at.UserVariable(); !ok {
			p.unexpected()
		}
		p.next()
	}
	return &auth.UserIdentity{Username: user, Hostname: host}
}

// accountPart reads the name of a user, or a string.
func (p *parser) accountPart() string {
	if p.part(0).Kind == syntax.String {
		return p.stringValue()
	}
	return p.identifier()
}

func (p *parser) triggerHeader(h *Header) {
	h.Timing = p.oneOf("before", "after")
	h.On = p.oneOf("insert", "update", "delete")
	p.expect("on")
	h.Table = p.name()
	p.expect("for", "each", "row")
	if (p.is("follows") || p.is("precedes")) && p.part(1).Word != ":" {
		h.Order = p.oneOf("follows", "precedes")
		h.Other = p.identifier()
	}
}
