package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// source is a statement without trailing semicolons. Its parse function reads it with the cursor, or edits it and calls parseAs.
type source struct {
	syntax.Cursor
	rewriter
	parser *Parser
}

// parseStatement returns the result of the first statement extension that accepts text.
func (p *Parser) parseStatement(text string) (ast.StmtNode, error) {
	scanner := syntax.New(text, p.Mode)
	rows := byFirstWord[statements][strings.ToLower(scanner.Next().Text)]
	if rows == nil {
		return nil, errNoExtension // without tokenizing the text, which may be large
	}
	start, err := syntax.NewCursor(text, p.Mode), errNoExtension
	for start.Parts[len(start.Parts)-1].Word == ";" {
		start.Parts = start.Parts[:len(start.Parts)-1]
	}
	for _, row := range rows {
		e, s := extensions[row], &source{start, rewriter{editedText: editedText{text: text}, mode: p.Mode, Tokens: start.Parts}, p}
		if !s.Match(0, e.trigger) {
			continue
		}
		s.Pos = min(strings.Count(e.trigger, " ")+1, len(s.Parts))
		stmt := e.parse(s)
		if stmt != nil {
			s.ExpectEnd()
		}
		switch {
		case s.UnexpectedAt > 0:
			err = preferredError(err, syntaxError(s.UnexpectedAt))
		case s.Err != nil:
			err = preferredError(err, s.Err)
		case stmt != nil:
			return stmt, nil
		}
	}
	return nil, err
}

// parseAs replaces the consumed tokens with words, and parses the whole edited statement, which must result in a T.
func parseAs[T ast.StmtNode](s *source, words string) T {
	s.set(0, s.Pos, words+" ")
	stmt, err := s.parser.parseEdited(s.editedText, statements-1)
	s.Fail(err)
	node, ok := stmt.(T)
	if !ok {
		s.Fail(errNoExtension)
	}
	s.Pos = len(s.Parts)
	return node
}

// cutSuffix removes the last tokens of the statement if they match a pattern, and reports whether it did.
func (s *source) cutSuffix(pattern string) bool {
	start := len(s.Tokens) - len(strings.Fields(pattern))
	if start <= s.Pos || !s.Match(start, pattern) {
		return false
	}
	s.set(start, len(s.Tokens), "")
	return true
}
