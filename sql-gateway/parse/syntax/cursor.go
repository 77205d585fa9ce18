package syntax

import (
	"cmp"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Cursor is the input of a recursive-descent parser. It records the first error and then moves to the end, so that every loop
// terminates.
type Cursor struct {
	Text  string
	Parts Tokens
	Pos   int // the index of the current token
	Err   error
	// UnexpectedAt is the offset of the offending token, if Unexpected has set Err.
	UnexpectedAt int
	mode         mysql.SQLMode
}

// NewCursor returns a cursor at the first token of text.
func NewCursor(text string, mode mysql.SQLMode) Cursor {
	return Cursor{Text: text, Parts: Parts(text, mode), mode: mode}
}

// Fail records err, unless it is nil.
func (c *Cursor) Fail(err error) {
	if err != nil {
		c.Err, c.Pos = cmp.Or(c.Err, err), len(c.Parts)
	}
}

// Unexpected records a syntax error at the current token.
func (c *Cursor) Unexpected() {
	if c.Err == nil {
		if c.UnexpectedAt = len(c.Text); !c.AtEnd() {
			c.UnexpectedAt = c.Peek(0).From
		}
		// The message has no column, because the text may be a fragment of a statement.
		c.Err = &sqlerr.Error{Code: mysql.ErrParse, Message: unexpected(c.Text, c.UnexpectedAt, c.Peek(0).Token, "")}
	}
	c.Pos = len(c.Parts)
}

// ExpectEnd records a syntax error if tokens remain.
func (c *Cursor) ExpectEnd() {
	if !c.AtEnd() {
		c.Unexpected()
	}
}

// AtEnd reports whether all tokens have been consumed.
func (c *Cursor) AtEnd() bool { return c.Pos >= len(c.Parts) }

// Peek returns the token n positions after the current one, or the zero value past the end of the input.
func (c *Cursor) Peek(n int) Part { return c.Parts.At(c.Pos + n) }

// Rest returns the tokens that have not been consumed.
func (c *Cursor) Rest() Tokens { return c.Parts[min(c.Pos, len(c.Parts)):] }

// Next consumes a token and returns its Word.
func (c *Cursor) Next() string {
	word := c.Peek(0).Word
	c.Pos = min(c.Pos+1, len(c.Parts))
	return word
}

// Skip consumes tokens as long as they are among alternatives such as "a|b".
func (c *Cursor) Skip(alternatives string) {
	for c.Is(alternatives) {
		c.Next()
	}
}

// SkipPast consumes tokens up to and including the first of alternatives outside of parentheses. It returns that word, or "".
func (c *Cursor) SkipPast(alternatives string) string {
	for !c.AtEnd() && (c.Peek(0).Depth != 0 || !c.Is(alternatives)) {
		c.Next()
	}
	return c.Next()
}

// Is reports whether the next tokens are words. Each may have alternatives, as in "a|b".
func (c *Cursor) Is(words ...string) bool {
	for i, w := range words {
		if !IsOneOf(c.Peek(i).Word, w) {
			return false
		}
	}
	return true
}

// Accept consumes words if they are the next tokens, and reports whether it did.
func (c *Cursor) Accept(words ...string) bool {
	if !c.Is(words...) {
		return false
	}
	c.Pos += len(words)
	return true
}

// Expect consumes words, or records a syntax error.
func (c *Cursor) Expect(words ...string) {
	for _, w := range words {
		if !c.Accept(w) {
			c.Unexpected()
			return
		}
	}
}

// OneOf consumes one of words and returns it in upper case.
func (c *Cursor) OneOf(words ...string) string {
	for _, w := range words {
		if c.Accept(w) {
			return strings.ToUpper(w)
		}
	}
	c.Unexpected()
	return ""
}

// Identifier consumes an identifier and returns it without quotes.
func (c *Cursor) Identifier() string {
	name, ok := c.Peek(0).Identifier()
	if !ok {
		c.Unexpected()
		return ""
	}
	c.Next()
	return name
}

// QualifiedName consumes an identifier with an optional database qualifier.
func (c *Cursor) QualifiedName() (db, name string) {
	if name = c.Identifier(); c.Accept(".") {
		return name, c.Identifier()
	}
	return "", name
}

// Between returns the source text of the tokens in [start, end).
func (c *Cursor) Between(start, end int) string {
	if start >= end || end > len(c.Parts) {
		return ""
	}
	return strings.TrimSpace(c.Text[c.Parts[start].From:c.Parts[end-1].To()])
}

// StringValue parses a string literal and returns its value.
func (c *Cursor) StringValue() string {
	text := c.Peek(0)
	if text.Kind != String || text.Form == Open {
		c.Unexpected()
		return ""
	}
	c.Next()
	return text.Value(c.mode)
}

// Enclosed consumes a pair of parentheses and returns the text between them.
func (c *Cursor) Enclosed() string {
	start, depth := c.Pos+1, c.Peek(0).Depth
	for c.Expect("("); !c.AtEnd() && c.Peek(0).Depth > depth; {
		c.Next()
	}
	text := c.Between(start, c.Pos)
	c.Expect(")")
	return text
}
