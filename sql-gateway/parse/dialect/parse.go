package dialect

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/terror"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // literals and parameter markers of the parser

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Parser parses statements. The zero value uses an empty SQL mode and utf8mb4. It is not safe for concurrent use.
type Parser struct {
	Mode mysql.SQLMode
	// Charset and Collation are those of string literals without an introducer.
	Charset, Collation string
	// Warnings are those of the last statement, for example about unknown hints.
	Warnings []error

	stored bool // see ParseStored
}

// The errors for a text that is not exactly one statement.
var (
	ErrEmpty              = sqlerr.New(mysql.ErrEmptyQuery)
	ErrMultipleStatements = &sqlerr.Error{Code: 8130, Message: "client has multi-statement capability disabled"}
)

// Parse returns the syntax tree of one statement. Its errors have MySQL's codes.
func (p *Parser) Parse(text string) (stmt ast.StmtNode, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			stmt, err = nil, fmt.Errorf("internal error in the SQL parser: %v", cause)
		}
	}()
	p.Warnings, text = nil, syntax.Reveal(text, p.Mode)
	if err := checkNesting(text, p.Mode); err != nil && !p.stored {
		return nil, err
	}
	plain := syntax.Plain(text, p.Mode)
	stmt, err = p.parse(plain, statements)
	if at, ok := errors.AsType[syntaxError](err); ok {
		return nil, &sqlerr.Error{Code: mysql.ErrParse, Message: syntax.Unexpected(plain, int(at), p.Mode)}
	}
	if err != nil {
		return nil, err
	}
	stmt.SetText(nil, text)
	if strings.Contains(text, "/*+") {
		EachHint(stmt, decodeViewHint)
	}
	if !p.stored {
		if message := syntax.JoinKindAsAlias(plain, p.Mode); message != "" {
			return nil, &sqlerr.Error{Code: mysql.ErrNotSupportedYet, Message: message}
		}
	}
	if p.Mode.HasNoBackslashEscapesMode() {
		astutil.Each(stmt, disableLikeEscape)
	}
	return stmt, nil
}

// ParseStored parses a definition of the catalog. That was printed from a syntax tree, so TiDB's parser cannot misread it.
func ParseStored(text string) (ast.StmtNode, error) { return (&Parser{stored: true}).Parse(text) }

// parse parses text with the extensions of a level and those below it. Those of the level itself apply only if the lower levels
// reject or would misread the text, so a valid statement that uses their words as names keeps its meaning.
func (p *Parser) parse(text string, l level) (ast.StmtNode, error) {
	switch {
	case l == native:
		return p.parseNative(text)
	case l == hints:
		return p.parseEdited(translateHints(text, p.Mode), l-1)
	case l == statements && program.KindOf(text, p.Mode) != "": // TiDB's parser has an incomplete grammar of procedures
		return p.parseStatement(text)
	case l == clauses && !p.stored && misread(text, p.Mode):
		stmt, extendedErr := p.parseExtended(text, l)
		if extendedErr == nil {
			return stmt, nil
		}
		stmt, err := p.parse(text, l-1)
		return stmt, preferredError(err, extendedErr)
	}
	stmt, err := p.parse(text, l-1)
	if err == nil {
		return stmt, nil
	}
	stmt, extendedErr := p.parseExtended(text, l)
	return stmt, preferredError(err, extendedErr)
}

// parseExtended applies the extensions of a level, and parses the result at the level below.
func (p *Parser) parseExtended(text string, l level) (ast.StmtNode, error) {
	if l == statements {
		return p.parseStatement(text)
	}
	r := rewrite(text, p.Mode, l)
	if r.err != nil || len(r.edits) == 0 {
		return nil, cmp.Or(r.err, errNoExtension)
	}
	stmt, err := p.parseEdited(r.editedText, l-1)
	if err != nil {
		return nil, err
	}
	return r.restore(stmt), nil
}

// parseEdited parses an edited text. The position of a syntax error refers to the original.
func (p *Parser) parseEdited(t editedText, l level) (ast.StmtNode, error) {
	stmt, err := p.parse(t.String(), l)
	if at, ok := errors.AsType[syntaxError](err); ok {
		err = syntaxError(t.originalOffset(int(at)))
	}
	return stmt, err
}

// syntaxError is the offset of an unexpected token.
type syntaxError int

func (e syntaxError) Error() string { return fmt.Sprintf("syntax error at offset %d", int(e)) }

// errNoExtension means that no extension applies. Any other error is preferred to it.
var errNoExtension error = syntaxError(0)

// preferredError combines the outcomes of two attempts to parse a text. It prefers success, then an error with its own code, and
// then the syntax error of the attempt that has read further.
func preferredError(first, second error) error {
	a, firstIsSyntax := errors.AsType[syntaxError](first)
	b, secondIsSyntax := errors.AsType[syntaxError](second)
	if first == nil || secondIsSyntax && (!firstIsSyntax || a >= b) {
		return first
	}
	return second
}

// parsers holds TiDB's parsers between uses. Each has a stack of 16 KiB and refers to its last text and syntax tree, which idle
// connections must not retain.
var parsers = sync.Pool{New: func() any { return parser.New() }}

// parseNative runs TiDB's parser on text as it is, and decodes the internal forms in it.
func (p *Parser) parseNative(text string) (_ ast.StmtNode, err error) {
	tidb := parsers.Get().(*parser.Parser)
	defer func() {
		if recover() != nil { // it panics on some out-of-range literals, such as decimals with 100 digits
			err = errorAtLastToken(tidb)
			return
		}
		tidb.Reset()
		parsers.Put(tidb)
	}()
	tidb.SetSQLMode(p.Mode)
	stmts, warnings, err := tidb.Parse(text, p.Charset, p.Collation)
	switch known, ok := errors.AsType[*terror.Error](err); {
	case ok && known.Code() != mysql.ErrParse && known.Code() != mysql.ErrUnknown:
		return nil, terror.ToSQLError(known)
	case err != nil:
		return nil, errorAtLastToken(tidb)
	case len(stmts) == 0:
		return nil, ErrEmpty
	case len(stmts) > 1:
		return nil, ErrMultipleStatements
	}
	p.Warnings = warnings
	return decodeStatement(stmts[0], text, p.Mode), nil
}

// errorAtLastToken returns a syntax error at the token where the parser has stopped. The parser does not export that offset, and
// its messages have only an ambiguous excerpt. TestErrorPosition fails if a new version renames the field.
func errorAtLastToken(tidb *parser.Parser) error {
	return syntaxError(reflect.ValueOf(tidb).Elem().FieldByName("lexer").FieldByName("lastScanOffset").Int())
}
