package program

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Options say how texts are read.
type Options struct {
	// Parse parses a text of one SQL statement.
	Parse func(text string) (ast.StmtNode, error)
	// Mode is the SQL mode that texts are read in.
	Mode mysql.SQLMode
	// Charset and Collate are those of the program's database, for variables without their own.
	Charset, Collate string
	// Table is that of a trigger, whose Timing and Event are as in Header.
	Table         *schema.Table
	Timing, Event string
	// IsSystem reports whether there is a system variable of a name.
	IsSystem func(name string) bool
}

// parser reads a program. After an error it is at the end of the text, so that all loops end.
type parser struct {
	Options
	kind  Kind
	text  string // without the marks of comments that are part of it
	parts []syntax.Part
	at    int
	err   error
	// scope is that of the block that is read; nil: the body is only delimited, and neither SQL nor names are looked at.
	scope   *scope
	program *Program
	depth   int
	// queries is more than 0 where a query is read whose rows the program takes.
	queries int
	returns bool // there is a RETURN
}

func newParser(text string, o Options) *parser {
	text = syntax.Plain(text, o.Mode)
	return &parser{Options: o, text: text, parts: syntax.Parts(text, o.Mode)}
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
	p.at = len(p.parts)
}

// unexpected is an error of syntax at the present part.
func (p *parser) unexpected() {
	at := len(p.text)
	if !p.atEnd() {
		at = p.parts[p.at].From
	}
	p.fail(&sqlerr.Error{Code: mysql.ErrParse, Message: syntax.UnexpectedWithin(p.text, at, p.Mode)})
}

func (p *parser) atEnd() bool { return p.at >= len(p.parts) }

// part is the n-th one from here on, the zero value beyond the end.
func (p *parser) part(n int) syntax.Part {
	if p.at+n >= len(p.parts) {
		return syntax.Part{}
	}
	return p.parts[p.at+n]
}

func (p *parser) next() {
	if !p.atEnd() {
		p.at++
	}
}

// is reports whether words follow.
func (p *parser) is(words ...string) bool {
	for i, w := range words {
		if p.part(i).Word != w {
			return false
		}
	}
	return true
}

// accept reads words if they follow.
func (p *parser) accept(words ...string) bool {
	if !p.is(words...) {
		return false
	}
	p.at += len(words)
	return true
}

// expect reads words that have to follow.
func (p *parser) expect(words ...string) {
	for _, w := range words {
		if !p.accept(w) {
			p.unexpected()
			return
		}
	}
}

// oneOf reads one of some words, and gives it in upper case.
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
	name, ok := p.part(0).Identifier()
	if !ok {
		p.unexpected()
		return ""
	}
	p.next()
	return name
}

// name reads a name that may have a database.
func (p *parser) name() Name {
	n := Name{Name: p.identifier()}
	if p.accept(".") {
		n = Name{n.Name, p.identifier()}
	}
	return n
}

// between is the text of some parts, without the last.
func (p *parser) between(start, end int) string {
	if start >= end || end > len(p.parts) {
		return ""
	}
	return strings.TrimSpace(p.text[p.parts[start].From:p.parts[end-1].To()])
}
