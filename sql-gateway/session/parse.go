package session

import (
	"errors"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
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
	node, err := s.parseNode(text)
	if errors.Is(err, dialect.ErrEmpty) && isComment(text, s.parser.mode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	st := newStatement(node)
	st.parseTime, st.parseWarnings = time.Since(begin), s.parser.last.Warnings
	s.texts.addTxnStmt(text, st.node)
	return st, nil
}

// skipLaterComments empties the versioned comments of later versions than MySQL 8.4. It must precede all other scanning of a
// client's text, so that stored programs and cached statements do not have them.
func (s *Session) skipLaterComments(text string) string {
	return syntax.EmptyLaterComments(text, s.parser.mode, compat.CommentVersion)
}

// isComment reports whether text begins with a comment. Such a text is not an error if it contains no statement.
func isComment(text string, mode mysql.SQLMode) bool {
	s := syntax.New(text, mode)
	kind := s.Scan().Kind
	return kind == syntax.Comment || kind == syntax.Mark
}

// parseNode returns the syntax tree of text, using the session's character set.
func (s *Session) parseNode(text string) (ast.StmtNode, error) {
	connection := s.vars.Text("character_set_connection")
	if err := s.checkDecodable(text, connection); err != nil {
		return nil, err
	}
	return s.parser.parse(text, connection, s.vars.At(sysvar.CollationConnection).Text)
}

// sqlParser is a session's state of parsing.
type sqlParser struct {
	mode mysql.SQLMode
	last dialect.Parser // has the warnings of the last statement
}

// parse returns the syntax tree of one statement.
func (p *sqlParser) parse(text, charset, collation string) (ast.StmtNode, error) {
	p.last = dialect.Parser{Mode: p.mode, Charset: charset, Collation: collation}
	if stmt := parseBulk(&p.last, text); stmt != nil {
		return stmt, nil
	}
	return p.last.Parse(text)
}

// parseBulk is the fast path for a multi-row INSERT: it runs the parser on the first row only. It returns nil for any unusual
// text, which then takes the regular path.
func parseBulk(p *dialect.Parser, text string) ast.StmtNode {
	if !strings.HasPrefix(p.Charset, "utf8") { // in other character sets a literal's bytes differ from the text
		return nil
	}
	head, values, width, ok := dml.CutValues(text, p.Mode)
	if !ok {
		return nil
	}
	node, err := p.Parse(head)
	returns, _ := node.(*dialect.ReturningStmt)
	if returns != nil {
		node = returns.Insert
	}
	stmt, ok := node.(*ast.InsertStmt)
	if err != nil || !ok || stmt.Select != nil || len(stmt.Lists) != 1 || len(stmt.Lists[0]) != width {
		return nil
	}
	stmt.SetText(nil, text)
	bulk := &dml.BulkInsert{InsertStmt: stmt, Values: values}
	if returns == nil {
		return bulk
	}
	returns.Insert = bulk
	returns.SetText(nil, text)
	return returns
}

// isNotOneStatement reports whether err is that of a text with no statement or several.
func isNotOneStatement(err error) bool {
	return errors.Is(err, dialect.ErrEmpty) || errors.Is(err, dialect.ErrMultipleStatements)
}
