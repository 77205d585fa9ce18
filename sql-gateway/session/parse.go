package session

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/terror"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // literals and parameter markers of the parser

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// parse parses text as a single statement, using the session's text cache if possible. It returns nil if text contains only
// comments.
func (s *Session) parse(text string) (*statement, error) {
	if st := s.cachedStatement(text); st != nil {
		return st, nil
	}
	return s.parseWithLiterals(text)
}

// parseWithLiterals is like parse, but never returns a statement that has parameters in place of its literals.
func (s *Session) parseWithLiterals(text string) (*statement, error) {
	if node := s.texts.txnStmts[text]; node != nil {
		return newStatement(node), nil
	}
	begin := time.Now()
	nodes, err := s.parseNodes(text)
	switch {
	case err != nil:
		return nil, err
	case len(nodes) == 0 && !s.parser.isComment(text):
		return nil, errCode(mysql.ErrEmptyQuery)
	case len(nodes) == 0:
		return nil, nil
	case len(nodes) > 1:
		return nil, sqlError(codeMultiStatements, "client has multi-statement capability disabled")
	}
	st := newStatement(nodes[0])
	if _, cut := st.node.(*dml.BulkInsert); cut {
		st.text = text
	}
	st.parseTime, st.parseWarnings = time.Since(begin), s.parser.warnings
	s.texts.addTxnStmt(text, st.node)
	return st, nil
}

// isComment reports whether text begins with a comment. Such a text is not an error if it contains no statement.
func (p *sqlParser) isComment(text string) bool {
	s := syntax.New(text, p.mode)
	kind := s.Scan().Kind
	return kind == syntax.Comment || kind == syntax.Mark
}

// parseNodes returns the syntax trees of text, using the session's character set.
func (s *Session) parseNodes(text string) ([]ast.StmtNode, error) {
	return s.parser.parse(text, s.vars.Text("character_set_connection"), s.vars.At(sysvar.CollationConnection).Text)
}

// sqlParser wraps TiDB's parser and adds the MySQL syntax that it lacks. It is not safe for concurrent use.
type sqlParser struct {
	mode     mysql.SQLMode
	log      *slog.Logger
	warnings []error // from the last parse
}

func newParser(log *slog.Logger) *sqlParser { return &sqlParser{log: log} }

func (p *sqlParser) setMode(mode mysql.SQLMode) { p.mode = mode }

// parsers holds TiDB's parsers between uses. Each has a stack of 16 KiB and refers to its last text and syntax tree, which idle
// connections must not retain.
var parsers = sync.Pool{New: func() any { return parser.New() }}

// parseTiDB runs TiDB's parser on text as it is. A parser that panics is not reused.
func (p *sqlParser) parseTiDB(text, charset, collation string) (nodes []ast.StmtNode, warnings []error, err error) {
	pooled := parsers.Get().(*parser.Parser)
	pooled.SetSQLMode(p.mode)
	nodes, warnings, err = pooled.Parse(text, charset, collation)
	nodes = slices.Clone(nodes)
	pooled.Reset()
	parsers.Put(pooled)
	return nodes, warnings, err
}

// parse returns the syntax trees of text. Syntax errors carry MySQL's error codes.
func (p *sqlParser) parse(text, charset, collation string) ([]ast.StmtNode, error) {
	if program.KindOf(text, p.mode) != "" {
		return p.parseProgram(text)
	}
	nodes, err := p.parsePlain(syntax.Plain(text, p.mode), charset, collation)
	if len(nodes) == 1 && nodes[0].Text() != text {
		nodes[0].SetText(nil, text)
	}
	if p.mode.HasNoBackslashEscapesMode() {
		dialect.PlainPatterns(nodes)
	}
	return nodes, err
}

// parsePlain parses a text that does not define a stored program and whose versioned comments have been resolved.
func (p *sqlParser) parsePlain(text, charset, collation string) ([]ast.StmtNode, error) {
	if strings.HasPrefix(charset, "utf8") { // in other character sets a literal's bytes differ from the text
		if stmt, ok := p.parseBulk(text, charset, collation); ok {
			return []ast.StmtNode{stmt}, nil
		}
	}
	nodes, err := p.parseSafely(hint.Translate(text, p.mode), charset, collation)
	if err == nil {
		return nodes, nil
	}
	extended := dialect.Statement(text, p.mode, func(text string) ([]ast.StmtNode, error) {
		return p.parseSafely(text, charset, collation)
	})
	if extended != nil {
		return []ast.StmtNode{extended}, nil
	}
	if stmt, failure := program.ReadAlterEvent(text, program.Options{Mode: p.mode}); stmt != nil {
		return []ast.StmtNode{stmt}, failure
	}
	if stmt, failure := p.parseCondition(text, charset, collation); stmt != nil || failure != nil {
		return stmt, failure
	}
	if strings.TrimSpace(text) == "select $$" {
		// The mysql client sends this query to detect whether $$ is a column name, and expects this error.
		return nil, errCode(mysql.ErrBadField, "$$", "field list")
	}
	var (
		refused *mysql.SQLError
		unsup   *sqlerr.Error
	)
	if errors.As(err, &refused) || errors.As(err, &unsup) {
		return nil, err
	}
	var known *terror.Error
	if errors.As(err, &known) && known.Code() != mysql.ErrParse && known.Code() != mysql.ErrUnknown {
		return nil, terror.ToSQLError(known)
	}
	return nil, sqlError(mysql.ErrParse, "%s", syntax.Unexpected(text, errorOffset(text, err.Error()), p.mode))
}

// errorOffset returns the offset in text of the token that a parser error refers to. The error message ends with the text from that
// token on, or with its length if it is long.
func errorOffset(text, message string) int {
	_, near, _ := strings.Cut(message, `near "`)
	end := strings.LastIndexByte(near, '"')
	if end < 0 {
		return 0
	}
	rest := end
	if _, total, ok := strings.Cut(near[end:], "(total length "); ok {
		if n, err := strconv.Atoi(strings.TrimRight(total, ") ")); err == nil {
			rest = n
		}
	} else if !strings.HasSuffix(text, near[:end]) { // the parser saw a rewritten text
		return max(strings.Index(text, near[:end]), 0)
	}
	return max(len(text)-rest, 0)
}

// parseProgram parses the CREATE statement of a stored program. The body is checked later, when the program's database is known.
func (p *sqlParser) parseProgram(text string) ([]ast.StmtNode, error) {
	stmt, rest, err := program.Read(text, program.Options{Mode: p.mode})
	if err != nil {
		return nil, err
	}
	if rest != "" {
		return []ast.StmtNode{stmt, stmt}, nil // signals multiple statements, which the caller rejects
	}
	return []ast.StmtNode{stmt}, nil
}

// parseCondition parses SIGNAL, RESIGNAL and GET DIAGNOSTICS, which TiDB's parser does not support. It returns nil, nil for other
// statements.
func (p *sqlParser) parseCondition(text, charset, collation string) ([]ast.StmtNode, error) {
	stmt, err := program.ReadCondition(text, program.Options{Mode: p.mode, Parse: func(text string) (ast.StmtNode, error) {
		nodes, err := p.parse(text, charset, collation)
		if err != nil || len(nodes) != 1 {
			return nil, err
		}
		return nodes[0], nil
	}})
	if err != nil || stmt == nil {
		return nil, err
	}
	return []ast.StmtNode{stmt}, nil
}

// parseBulk is the fast path for a multi-row INSERT: it runs the parser on the first row only. It returns false for any unusual
// text, which then takes the regular path.
func (p *sqlParser) parseBulk(text, charset, collation string) (*dml.BulkInsert, bool) {
	head, values, width, ok := dml.CutValues(text, p.mode)
	if !ok {
		return nil, false
	}
	nodes, err := p.parseSafely(head, charset, collation)
	if err != nil || len(nodes) != 1 {
		return nil, false
	}
	stmt, ok := nodes[0].(*ast.InsertStmt)
	if !ok || stmt.Select != nil || len(stmt.Lists) != 1 || len(stmt.Lists[0]) != width {
		return nil, false
	}
	return &dml.BulkInsert{InsertStmt: stmt, Values: values}, true
}

// parserError wraps a panic of the parser, which panics on some out-of-range literals such as decimals with 100 digits.
type parserError struct{ cause any }

func (e *parserError) Error() string { return fmt.Sprintf("near a literal: %v", e.cause) }

// parseSafely runs the parser after checking that the text is not nested too deeply. If the parser panics, parseSafely returns an
// error.
func (p *sqlParser) parseSafely(text, charset, collation string) (nodes []ast.StmtNode, err error) {
	if err := checkNesting(text, p.mode); err != nil {
		return nil, err
	}
	defer func() {
		if cause := recover(); cause != nil {
			p.log.Warn("the parser panicked", "panic", cause)
			nodes, err = nil, &parserError{cause}
		}
	}()
	if nodes, err = p.parseMySQL(text, charset, collation); err == nil {
		return nodes, nil
	}
	nodes, changed, later := dialect.ParseAnalytical(text, p.mode, func(text string) ([]ast.StmtNode, error) {
		return p.parseMySQL(text, charset, collation)
	})
	if !changed || later != nil && isBefore(text, later, err) {
		return nil, err
	}
	return nodes, later
}

// isBefore reports whether a is a syntax error that is not further on in text than b.
func isBefore(text string, a, b error) bool {
	return strings.Contains(a.Error(), `near "`) && errorOffset(text, a.Error()) <= errorOffset(text, b.Error())
}

// parseMySQL parses a text without analytical syntax.
func (p *sqlParser) parseMySQL(text, charset, collation string) (nodes []ast.StmtNode, err error) {
	if !dialect.Misread(text, p.mode) {
		if nodes, p.warnings, err = p.parseTiDB(text, charset, collation); err == nil {
			return nodes, nil
		}
	}
	return p.parseRewritten(text, charset, collation, err)
}

// parseRewritten parses a text that TiDB's parser rejects, or would interpret differently from MySQL, after rewriting the offending
// syntax. failure is the parser's error for the original text, or nil if that was not parsed.
func (p *sqlParser) parseRewritten(text, charset, collation string, failure error) ([]ast.StmtNode, error) {
	p.warnings = nil
	other, changed, refused := dialect.Rewrite(text, p.mode)
	if changed {
		if nodes, warnings, err := p.parseTiDB(other.SQL, charset, collation); err == nil {
			p.warnings = warnings
			other.Restore(text, nodes)
			return nodes, nil
		}
	}
	if failure != nil {
		persist, changed, unsupported := sysvar.PersistAsGlobal(text, p.mode)
		if !changed {
			return nil, cmp.Or(refused, unsupported, failure)
		}
		text = persist
	}
	nodes, warnings, err := p.parseTiDB(text, charset, collation)
	p.warnings = warnings
	return nodes, err
}
