package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Kind is a kind of stored program.
type Kind string

// The kinds of stored programs, spelled as in error messages.
const (
	Procedure Kind = "PROCEDURE"
	Function  Kind = "FUNCTION"
	Trigger   Kind = "TRIGGER"
	Event     Kind = "EVENT"
)

var kinds = map[string]Kind{"procedure": Procedure, "function": Function, "trigger": Trigger, "event": Event}

// Name is the name of a table or program. DB is empty for the current database.
type Name struct{ DB, Name string }

// Header holds the clauses of a CREATE statement for a stored program, and the uncompiled text of its body.
type Header struct {
	Kind        Kind
	Name        Name
	Definer     *auth.UserIdentity // nil means the current user
	IfNotExists bool
	// OrReplace is true for CREATE OR REPLACE, a MariaDB extension.
	OrReplace bool
	// Body is the text of the body.
	Body string

	// Params is the text of a routine's parameter list, without parentheses. Returns is the text of a function's return type.
	Params, Returns string
	schema.Traits
	// Wasm is true for LANGUAGE WASM. Module is then the string after AS, and Body is empty.
	Wasm, Aggregate bool
	Module          string
	EventClauses
	// Alters is true if the statement is ALTER EVENT.
	Alters bool

	// The remaining fields apply to triggers.

	Timing, On string // BEFORE or AFTER; INSERT, UPDATE or DELETE
	Table      Name
	// Order is FOLLOWS, PRECEDES or empty. Other is the trigger that this clause names.
	Order, Other string
}

// CreateStmt is the AST node of a CREATE statement for a stored program, or of ALTER EVENT.
type CreateStmt struct {
	*ast.DropProcedureStmt // embedded only to implement ast.StmtNode
	*Header
}

// FullName returns the program's name, qualified with its database if it has one.
func (h *Header) FullName() string {
	if h.Name.DB == "" {
		return h.Name.Name
	}
	return h.Name.DB + "." + h.Name.Name
}

// Accept implements ast.Node.
func (s *CreateStmt) Accept(v ast.Visitor) (ast.Node, bool) { return v.Leave(s) }

// Read parses a CREATE statement for a stored program. rest is the text after the statement.
func Read(text string, o Options) (_ *CreateStmt, rest string, err error) {
	h, rest, err := ReadHeader(text, o)
	if err != nil {
		return nil, "", err
	}
	s := &CreateStmt{&ast.DropProcedureStmt{}, h}
	s.SetText(nil, text[:len(text)-len(rest)])
	return s, rest, nil
}

// createPrefixTokens are the keywords and punctuation that can appear between CREATE and the kind of program.
var createPrefixTokens = map[string]bool{
	"or": true, "replace": true, "definer": true, "=": true, "current_user": true, "(": true, ")": true, "aggregate": true,
}

// KindOf returns the kind of program that text creates, or "" if text is another statement.
func KindOf(text string, mode mysql.SQLMode) Kind {
	text = text[:min(len(text), maxPrefixBytes)]
	if s := syntax.New(text, mode); !s.Next().Is("create") { // fast path: this runs for every statement
		return ""
	}
	kind, _ := kindAt(syntax.Parts(text, mode))
	return kind
}

// maxPrefixBytes bounds the text that KindOf scans. Only comments and a definer can precede the kind.
const maxPrefixBytes = 4 << 10

// kindAt returns the kind of program and the index of the token after it.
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
		if !createPrefixTokens[p.Word] && !definer {
			return "", 0
		}
		switch p.Word {
		case "view", "sql", "table":
			return "", 0
		}
	}
	return "", 0
}

// ReadHeader parses a CREATE statement up to the body. It finds the end of the body but does not compile it. rest is the text after
// the statement.
func ReadHeader(text string, o Options) (h *Header, rest string, err error) {
	p := newParser(text, o)
	kind, at := kindAt(p.parts)
	h = &Header{Kind: kind}
	p.definer(h, at-1)
	p.pos = at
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
	if h.Aggregate && !h.Wasm || h.Wasm && kind != Function {
		p.fail(sqlerr.NotSupported("AGGREGATE without LANGUAGE WASM, or LANGUAGE WASM for a procedure"))
	}
	if start := p.pos; h.Wasm {
		p.wasmBody(h)
	} else {
		p.statement()
		h.Body = p.between(start, p.pos)
	}
	if p.accept(";") {
		rest = syntax.Rest(text[p.parts[p.pos-1].To():], o.Mode)
	} else if !p.atEnd() {
		p.unexpected()
	}
	if p.err != nil {
		return nil, "", p.err
	}
	return h, rest, nil
}

// definer parses the OR REPLACE and DEFINER clauses between the first token and token end, which is the kind of program.
func (p *parser) definer(h *Header, end int) {
	for p.pos = 1; p.pos < end && p.err == nil; {
		switch {
		case p.accept("or", "replace"):
			h.OrReplace = true
		case p.accept("definer", "="):
			h.Definer = p.account()
		case p.accept("aggregate"):
			h.Aggregate = true
		default:
			p.unexpected()
		}
	}
}

// account parses user@host. It returns nil for CURRENT_USER.
func (p *parser) account() *auth.UserIdentity {
	if p.accept("current_user") {
		if p.accept("(") {
			p.expect(")")
		}
		return nil
	}
	user, host := p.accountPart(), "%"
	if at := p.peek(0); at.Kind == syntax.Variable { // @host is scanned as a user variable
		var ok bool
		if host, ok = at.UserVariable(); !ok {
			p.unexpected()
		}
		p.next()
	}
	return &auth.UserIdentity{Username: user, Hostname: host}
}

// accountPart parses a user name, which is an identifier or a string.
func (p *parser) accountPart() string {
	if p.peek(0).Kind == syntax.String {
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
	if (p.is("follows") || p.is("precedes")) && p.peek(1).Word != ":" {
		h.Order = p.oneOf("follows", "precedes")
		h.Other = p.identifier()
	}
}
