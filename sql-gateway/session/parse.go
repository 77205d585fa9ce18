package session

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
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

// parse turns a text into a statement, nil if there is nothing in it but comments.
func (s *Session) parse(text string) (*statement, error) {
	if st := s.recall(text); st != nil {
		return st, nil
	}
	if node := s.texts.ends[text]; node != nil {
		return newStatement(node), nil
	}
	begin := time.Now()
	nodes, err := s.syntax(text)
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
	st.parsing, st.remarks = time.Since(begin), s.parser.remarks
	s.texts.keepEnd(text, st.node)
	return st, nil
}

// isComment reports whether a text begins with a comment. Without any statement it is no error then.
func (p *sqlParser) isComment(text string) bool {
	s := syntax.New(text, p.mode)
	kind := s.Scan().Kind
	return kind == syntax.Comment || kind == syntax.Mark
}

// syntax gives the syntax trees of a text. The list is good until the next text is parsed.
func (s *Session) syntax(text string) ([]ast.StmtNode, error) {
	return s.parser.parse(text, s.vars.Text("character_set_connection"), s.vars.At(sysvar.CollationConnection).Text)
}

// sqlParser is a session's parser.
type sqlParser struct {
	*parser.Parser
	mode    mysql.SQLMode
	log     *slog.Logger
	remarks []error // of the last text
}

func newParser(log *slog.Logger) *sqlParser { return &sqlParser{Parser: parser.New(), log: log} }

func (p *sqlParser) setMode(mode mysql.SQLMode) {
	p.mode = mode
	p.SetSQLMode(mode)
}

// parse gives the syntax trees of a text, and errors of its syntax MySQL's codes.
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

// parsePlain is parse for a text that is no stored program, and in which nothing depends on the server's version.
func (p *sqlParser) parsePlain(text, charset, collation string) ([]ast.StmtNode, error) {
	if strings.HasPrefix(charset, "utf8") { // else literals have other bytes than the text
		if stmt, ok := p.parseBulk(text, charset, collation); ok {
			return []ast.StmtNode{stmt}, nil
		}
	}
	nodes, err := p.parseSafely(hint.Translate(text, p.mode), charset, collation)
	if err == nil {
		return nodes, nil
	}
	extended := dialect.Statement(text, p.mode, func(text string) ([]ast.StmtNode, error) { return p.parseSafely(text, charset, collation) })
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
		// mysql's shell asks this to learn whether $$ is a column name, and wants this error.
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
	return nil, sqlError(mysql.ErrParse, "%s", syntax.Unexpected(text, errorPlace(text, err.Error()), p.mode))
}

// errorPlace finds the token of a text that an error of the parser is about: its message ends with the rest of the text from there on, or with the
// length of that if it is long.
func errorPlace(text, message string) int {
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
	} else if !strings.HasSuffix(text, near[:end]) { // the parser has read another form of the statement
		return max(strings.Index(text, near[:end]), 0)
	}
	return max(len(text)-rest, 0)
}

// parseProgram parses the CREATE of a stored program. Its body is looked at when the database is known that it is for.
func (p *sqlParser) parseProgram(text string) ([]ast.StmtNode, error) {
	stmt, rest, err := program.Read(text, program.Options{Mode: p.mode})
	if err != nil {
		return nil, err
	}
	if rest != "" {
		return []ast.StmtNode{stmt, stmt}, nil // more than one, which the caller refuses
	}
	return []ast.StmtNode{stmt}, nil
}

// parseCondition parses SIGNAL, RESIGNAL and GET DIAGNOSTICS, which the parser does not know. It returns nothing for other statements.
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

// parseBulk parses an INSERT of many rows by its first row. Whatever is unusual about a text is left to parse.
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

// parserError is a panic of the parser: it has some for literals out of its range, such as decimals of 100 digits.
type parserError struct{ cause any }

func (e *parserError) Error() string { return fmt.Sprintf("near a literal: %v", e.cause) }

// parseSafely runs the parser where the depth of the tree is bounded. After a panic it starts over with a new one.
func (p *sqlParser) parseSafely(text, charset, collation string) (nodes []ast.StmtNode, err error) {
	if err := checkNesting(text, p.mode); err != nil {
		return nil, err
	}
	defer func() {
		if cause := recover(); cause != nil {
			p.log.Warn("the parser panicked", "panic", cause)
			p.Parser = parser.New()
			p.SetSQLMode(p.mode)
			nodes, err = nil, &parserError{cause}
		}
	}()
	if !dialect.Misread(text, p.mode) {
		if nodes, p.remarks, err = p.Parse(text, charset, collation); err == nil {
			return nodes, nil
		}
	}
	return p.parseRewritten(text, charset, collation, err)
}

// parseRewritten parses a text that the parser refuses, or would read otherwise than MySQL, with its special forms rewritten. failure is
// the parser's error, nil if it has not seen the text.
func (p *sqlParser) parseRewritten(text, charset, collation string, failure error) ([]ast.StmtNode, error) {
	p.remarks = nil
	other, changed, refused := dialect.Rewrite(text, p.mode)
	if changed {
		if nodes, _, err := p.Parse(other.SQL, charset, collation); err == nil {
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
	nodes, _, err := p.Parse(text, charset, collation)
	return nodes, err
}
