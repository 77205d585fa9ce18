package program

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Options configures the parsing of a program.
type Options struct {
	// Parse parses a single SQL statement.
	Parse func(text string) (ast.StmtNode, error)
	// Mode is the SQL mode for parsing.
	Mode mysql.SQLMode
	// Charset and Collate are the defaults of the program's database. They apply to variables that do not specify their own.
	Charset, Collate string
	// Table is the table of a trigger. Timing and Event have the same values as Header.Timing and Header.On.
	Table         *schema.Table
	Timing, Event string
	// IsSystem reports whether name is a system variable.
	IsSystem func(name string) bool
}

// parser is a recursive-descent parser for stored programs. It records the first error and then moves to the end of the input, so
// that every loop terminates.
type parser struct {
	Options
	kind  Kind
	text  string // with versioned comments resolved; see syntax.Plain
	parts []syntax.Part
	pos   int
	err   error
	// scope is the scope of the current block. If it is nil, the parser only finds the end of the body: it does not parse embedded
	// SQL or resolve names.
	scope   *scope
	program *Program
	depth   int
	// cursorQueries is positive while the parser is inside the query of a cursor declaration.
	cursorQueries int
	hasReturn     bool // the body contains a RETURN
}

func newParser(text string, o Options) *parser {
	text = syntax.Plain(text, o.Mode)
	return &parser{Options: o, text: text, parts: syntax.Parts(text, o.Mode)}
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
	p.pos = len(p.parts)
}

// unexpected records a syntax error at the current token.
func (p *parser) unexpected() {
	at := len(p.text)
	if !p.atEnd() {
		at = p.parts[p.pos].From
	}
	p.fail(&sqlerr.Error{Code: mysql.ErrParse, Message: syntax.UnexpectedWithin(p.text, at, p.Mode)})
}

func (p *parser) atEnd() bool { return p.pos >= len(p.parts) }

// peek returns the token n positions after the current one, or the zero value past the end of the input.
func (p *parser) peek(n int) syntax.Part {
	if p.pos+n >= len(p.parts) {
		return syntax.Part{}
	}
	return p.parts[p.pos+n]
}

func (p *parser) next() {
	if !p.atEnd() {
		p.pos++
	}
}

// is reports whether the next tokens are words.
func (p *parser) is(words ...string) bool {
	for i, w := range words {
		if p.peek(i).Word != w {
			return false
		}
	}
	return true
}

// accept consumes words if they are the next tokens, and reports whether it did.
func (p *parser) accept(words ...string) bool {
	if !p.is(words...) {
		return false
	}
	p.pos += len(words)
	return true
}

// expect consumes words, or records a syntax error.
func (p *parser) expect(words ...string) {
	for _, w := range words {
		if !p.accept(w) {
			p.unexpected()
			return
		}
	}
}

// oneOf consumes one of words and returns it in upper case.
func (p *parser) oneOf(words ...string) string {
	for _, w := range words {
		if p.accept(w) {
			return strings.ToUpper(w)
		}
	}
	p.unexpected()
	return ""
}

func (p *parser) identifier() string {
	name, ok := p.peek(0).Identifier()
	if !ok {
		p.unexpected()
		return ""
	}
	p.next()
	return name
}

// name parses a name with an optional database qualifier.
func (p *parser) name() Name {
	n := Name{Name: p.identifier()}
	if p.accept(".") {
		n = Name{n.Name, p.identifier()}
	}
	return n
}

// between returns the source text of the tokens in [start, end).
func (p *parser) between(start, end int) string {
	if start >= end || end > len(p.parts) {
		return ""
	}
	return strings.TrimSpace(p.text[p.parts[start].From:p.parts[end-1].To()])
}
