package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Literal is a constant that Lift has taken out of a statement.
type Literal struct {
	// Text is what the constant says: of a string without quotes.
	Text   string
	String bool
}

const (
	liftMax     = 4 << 10 // length of a text
	literalsMax = 256
)

// Lifted is a statement without its literals. Its memory is used again by the next Lift.
type Lifted struct {
	// Form is the text with question marks in the place of literals, and white space of one kind.
	Form     []byte
	Literals []Literal
}

// Lift takes the literals out of a statement and leaves question marks, so that texts that differ in nothing else have one form. It takes
// numbers and strings in conditions, assignments and the row of an INSERT, where a parameter means the same. Those in a select list, which name columns,
// stay, and so do all that a word before them gives another meaning. It returns false for statements that it does not know well: with several queries,
// rows, comments or variables.
func (out *Lifted) Lift(text string, mode mysql.SQLMode) bool {
	out.Form, out.Literals = out.Form[:0], out.Literals[:0]
	if len(text) > liftMax {
		return false
	}
	l := lifter{Lifted: out, raw: mode.HasNoBackslashEscapesMode()}
	s := syntax.New(text, mode)
	for end := 0; ; {
		t := s.Scan()
		if t.From > end && len(l.Form) > 0 {
			l.Form = append(l.Form, ' ')
		}
		if t.Kind == syntax.End {
			return len(l.Literals) > 0
		}
		if t.Form == syntax.Open || l.ended && !t.Is(";") || !l.token(t) || len(l.Literals) > literalsMax {
			return false
		}
		end = t.To()
	}
}

type lifter struct {
	*Lifted
	raw    bool // a backslash in a string is a character like others
	words  int
	insert bool // or REPLACE
	update bool // the statement's first word
	ended  bool // by a semicolon
	inside bool // a part of the statement whose literals are taken
	rows   int  // 1 within and behind the row of VALUES, 2 behind ON DUPLICATE KEY UPDATE
	depth  int
	// open: what was read last may stand before a literal.
	open bool
}

// token reads one; false if the statement is not to be lifted.
func (l *lifter) token(t syntax.Token) bool {
	may := l.inside && l.open
	switch t.Kind {
	case syntax.Word:
		l.open = false
		if !l.word(t.Text) {
			return false
		}
	case syntax.Name:
		l.open = false
	case syntax.Number:
		l.open = false
		if may && isDecimal(t.Text) {
			return l.take(Literal{Text: t.Text})
		}
	case syntax.String:
		l.open = false
		if t.Text[0] != '\'' {
			return false
		}
		inside := t.Text[1 : len(t.Text)-1]
		if t.Form == syntax.Escaped && !l.raw && strings.IndexByte(inside, '\\') >= 0 {
			may = false // the parser reads it
		}
		if may && t.Form == syntax.Escaped {
			inside = strings.ReplaceAll(inside, "''", "'")
		}
		if may {
			return l.take(Literal{Text: inside, String: true})
		}
	case syntax.Operator:
		if !l.operator(t.Text) {
			return false
		}
	default:
		return false
	}
	l.Form = append(l.Form, t.Text...)
	return true
}

func (l *lifter) take(lit Literal) bool {
	l.Literals = append(l.Literals, lit)
	l.Form = append(l.Form, '?')
	return true
}

func (l *lifter) operator(text string) bool {
	switch text {
	case "?", "{", "\\", ":", ":=", "->", "->>":
		return false
	case ";":
		l.ended = true
	case "(":
		if l.depth++; l.depth == 1 && l.rows == 0 && l.insert && l.inside {
			l.rows = 1
		}
	case ")":
		l.depth--
	case ",":
		if l.depth == 0 && l.rows == 1 {
			return false // another row
		}
	}
	l.open = strings.IndexByte("=<>(,+*", text[len(text)-1]) >= 0
	return true
}

// word looks at a name or keyword.
func (l *lifter) word(text string) bool {
	const longest = len("intersect")
	l.words++
	var lower [longest]byte
	if len(text) > longest {
		return l.words > 1
	}
	for i := range len(text) {
		lower[i] = text[i]
		if text[i] >= 'A' && text[i] <= 'Z' {
			lower[i] |= 0x20
		}
	}
	word := string(lower[:len(text)])
	if l.words == 1 {
		l.insert, l.update = word == "insert" || word == "replace", word == "update"
		return l.insert || l.update || word == "select" || word == "delete"
	}
	switch word {
	case "select", "union", "except", "intersect", "interval", "with", "against":
		return false
	case "into":
		return l.words <= 4 && l.insert
	case "where":
		l.inside = l.depth == 0
	case "update":
		l.rows = 2 // ON DUPLICATE KEY UPDATE
	case "set":
		l.inside = l.update
	case "value", "values":
		l.inside = l.inside || l.insert && l.depth == 0
	case "group", "order", "limit", "having", "window":
		l.inside = false
	case "between", "and", "like":
		l.open = true
	}
	return true
}

// isDecimal tells numbers of digits alone, with a point between them at most.
func isDecimal(text string) bool {
	for i := range len(text) {
		if c := text[i]; c != '.' && (c < '0' || c > '9') {
			return false
		}
	}
	return text[0] != '.' && text[len(text)-1] != '.'
}
