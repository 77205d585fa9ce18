package program

import (
	"cmp"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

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
	Traits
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

// KindOf returns the kind of program that text creates, Event for ALTER EVENT, or "" if text is another statement.
func KindOf(text string, mode mysql.SQLMode) Kind {
	kind, _ := kindAt(text, mode)
	return kind
}

// kindAt returns the kind of program and the index of the token after it.
func kindAt(text string, mode mysql.SQLMode) (Kind, int) {
	s := syntax.New(text, mode)
	verb := s.Next()
	if !verb.Is("create") && !verb.Is("alter") {
		return "", 0
	}
	definer := false
	for end, previous := 2, verb; ; end++ {
		t := s.Next()
		word := strings.ToLower(t.Text)
		definer = definer || word == "definer"
		switch kind := kinds[word]; {
		case t.Kind == syntax.End || t.Is("view") || t.Is("sql") || t.Is("table"):
			return "", 0
		case previous.Is("="): // a definer may be named event
		case kind == Event || kind != "" && verb.Is("create"):
			return kind, end
		case !syntax.IsOneOf(word, "or|replace|aggregate") && !definer: // only these can precede the kind of program
			return "", 0
		}
		previous = t
	}
}

// Read parses a statement for which KindOf returns a kind. It finds the end of the body but does not compile it. rest is the text
// after the statement.
func Read(text string, o Options) (_ *CreateStmt, rest string, err error) {
	p := newParser(text, o)
	kind, at := kindAt(p.Text, o.Mode)
	h := &Header{Kind: kind, Alters: p.Is("alter")}
	p.definer(h, at-1)
	p.Pos = at
	h.IfNotExists = !h.Alters && p.Accept("if", "not", "exists")
	h.Name = p.name()
	switch {
	case kind == Trigger:
		p.triggerHeader(h)
	case kind == Procedure || kind == Function:
		p.routineHeader(h)
	case h.Alters:
		p.eventHeader(h)
	default:
		p.eventHeader(h)
		if p.Err == nil && h.At+h.Every == "" {
			p.Unexpected()
		}
		p.Expect("do")
	}
	if h.Aggregate && !h.Wasm || h.Wasm && kind != Function {
		p.Fail(sqlerr.NotSupported("AGGREGATE without LANGUAGE WASM, or LANGUAGE WASM for a procedure"))
	}
	if h.Wasm {
		p.Expect("as")
		h.Module = p.StringValue()
	} else if !h.Alters || p.Accept("do") {
		start := p.Pos
		p.statement()
		h.Body = p.Between(start, p.Pos)
	}
	if p.Accept(";") {
		rest = syntax.Rest(text[p.Parts[p.Pos-1].To():], o.Mode)
	} else if !p.AtEnd() {
		p.Unexpected()
	}
	if p.Err != nil {
		return nil, "", p.Err
	}
	return &CreateStmt{&ast.DropProcedureStmt{}, h}, rest, nil
}

// definer parses the OR REPLACE and DEFINER clauses between the first token and token end, which is the kind of program.
func (p *parser) definer(h *Header, end int) {
	for p.Pos = 1; p.Pos < end && p.Err == nil; {
		switch {
		case p.Accept("or", "replace"):
			h.OrReplace = true
		case p.Accept("definer", "="):
			h.Definer = p.account()
		case p.Accept("aggregate"):
			h.Aggregate = true
		default:
			p.Unexpected()
		}
	}
}

// account parses user@host. It returns nil for CURRENT_USER.
func (p *parser) account() *auth.UserIdentity {
	if p.Accept("current_user") {
		if p.Accept("(") {
			p.Expect(")")
		}
		return nil
	}
	user, host := p.accountPart(), "%"
	if at := p.Peek(0); at.Kind == syntax.Variable { // @host is scanned as a user variable
		var ok bool
		if host, ok = at.UserVariable(); !ok {
			p.Unexpected()
		}
		p.Next()
	}
	return &auth.UserIdentity{Username: user, Hostname: host}
}

// accountPart parses a user name, which is an identifier or a string.
func (p *parser) accountPart() string {
	if p.Peek(0).Kind == syntax.String {
		return p.StringValue()
	}
	return p.Identifier()
}

func (p *parser) triggerHeader(h *Header) {
	h.Timing = p.OneOf("before", "after")
	h.On = p.OneOf("insert", "update", "delete")
	p.Expect("on")
	h.Table = p.name()
	p.Expect("for", "each", "row")
	if (p.Is("follows") || p.Is("precedes")) && p.Peek(1).Word != ":" {
		h.Order = p.OneOf("follows", "precedes")
		h.Other = p.Identifier()
	}
}

// TriggerDB returns the database of a trigger and its table, or "" if it is the current one.
func (h *Header) TriggerDB() string { return cmp.Or(h.Table.DB, h.Name.DB) }
