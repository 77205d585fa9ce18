package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Part is a token with the context that callers need for random access to a statement.
type Part struct {
	Token
	// Word is the lower-case text of an unquoted word, or the text of an operator. It is empty for other tokens.
	Word string
	// Depth is the number of parentheses that enclose the token. A parenthesis has the depth outside of its pair.
	Depth int
}

// Parts returns the tokens of a statement, without comments.
func Parts(text string, mode mysql.SQLMode) Tokens {
	var out Tokens
	depth := 0
	s := New(text, mode)
	for {
		t := s.Next()
		if t.Kind == End {
			return out
		}
		p := Part{Token: t, Depth: depth}
		switch t.Kind {
		case Word:
			p.Word = strings.ToLower(t.Text)
		case Operator:
			p.Word = t.Text
			switch t.Text {
			case "(":
				depth++
			case ")":
				depth--
				p.Depth = depth
			}
		}
		out = append(out, p)
	}
}

// Identifier returns the identifier that t denotes, without quotes. ok is false unless t is a Word or a non-empty, terminated Name.
func (t Token) Identifier() (name string, ok bool) {
	switch t.Kind {
	case Word:
		return t.Text, true
	case Name:
		if q := t.Text[0]; q == '`' || q == '"' {
			return unquote(t.Text), t.Form != Open && len(t.Text) > 2
		}
		return t.Text, true
	}
	return "", false
}

// unquote removes the enclosing quotes and replaces each doubled quote with a single one.
func unquote(text string) string {
	q := text[:1]
	return strings.ReplaceAll(text[1:max(len(text)-1, 1)], q+q, q)
}

// UserVariable returns the name of a user variable, without @ and quotes.
func (t Token) UserVariable() (name string, ok bool) {
	if t.Kind != Variable || len(t.Text) < 2 || t.Form == Open || t.Text[1] == '@' {
		return "", false
	}
	if name = t.Text[1:]; classes[name[0]] == quote {
		return unquote(name), true
	}
	return name, true
}
