package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Part is a token for those who go back and forth in a statement.
type Part struct {
	Token
	// Word is the text of a word without quotes, in lower case, or of an operator; else empty.
	Word string
	// Depth counts the parentheses around the part; an opening and its closing one have that of what is in front.
	Depth int
}

// Parts gives the tokens of a statement, without comments.
func Parts(text string, mode mysql.SQLMode) []Part {
	var out []Part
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

// Identifier is the name that a token is: a word, or a quoted name without its quotes.
func (t Token) Identifier() (name string, ok bool) {
	switch t.Kind {
	case Word:
		return t.Text, true
	case Name:
		if q := t.Text[0]; q == '`' || q == '"' {
			return unquoted(t.Text), t.Form != Open && len(t.Text) > 2
		}
		return t.Text, true
	}
	return "", false
}

// unquoted is what stands between quotes, without doubled ones.
func unquoted(text string) string {
	q := text[:1]
	return strings.ReplaceAll(text[1:max(len(text)-1, 1)], q+q, q)
}

// UserVariable is the name of a user variable, without @ and quotes.
func (t Token) UserVariable() (name string, ok bool) {
	if t.Kind != Variable || len(t.Text) < 2 || t.Form == Open || t.Text[1] == '@' {
		return "", false
	}
	if name = t.Text[1:]; classes[name[0]] == quote {
		return unquoted(name), true
	}
	return name, true
}
