package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Literal is a constant that Lift has extracted from a statement.
type Literal struct {
	// Text is the literal's value. For a string it excludes the quotes.
	Text   string
	String bool
}

const (
	liftBytesMax = 16 << 10 // the longest text that is parameterized
	literalsMax  = 256
)

// Lifted is a parameterized statement and its extracted literals. The next call of Lift reuses its memory.
type Lifted struct {
	// Form is the text with each extracted literal replaced by a question mark. In the clauses that these come from, each run of
	// white space is one space.
	Form     []byte
	Literals []Literal
}

// Lift performs automatic parameterization: it replaces literals with question marks, so that statements that differ only in their
// literals have the same Form.
//
//	SELECT c FROM t WHERE id = 5  =>  SELECT c FROM t WHERE id = ?
//
// It extracts numbers and strings from WHERE conditions, UPDATE assignments and the row of an INSERT, where a parameter is
// equivalent to a literal. It keeps the literals of the select list, which determine column names, and those whose meaning depends
// on a preceding word, as in DATE '2024-01-01'.
//
// Lift returns false if it does not support the statement, for example one with a UNION, several rows, comments or variables. A
// supported statement may have no literals to extract.
func (out *Lifted) Lift(text string, mode mysql.SQLMode) bool {
	out.Form, out.Literals = out.Form[:0], out.Literals[:0]
	if len(text) > liftBytesMax {
		return false
	}
	l := lifter{Lifted: out, noEscapes: mode.HasNoBackslashEscapesMode()}
	s := syntax.New(text, mode)
	for end := 0; ; {
		t := s.Scan()
		if t.From > end && l.inLiftableClause {
			l.Form = append(l.Form, ' ')
		} else if len(l.Form) > 0 { // white space may be part of a column's name
			l.Form = append(l.Form, text[end:t.From]...)
		}
		if t.Kind == syntax.End {
			return l.words > 0
		}
		if t.Form == syntax.Open || l.ended && !t.Is(";") || !l.token(t) || len(l.Literals) > literalsMax {
			return false
		}
		end = t.To()
	}
}

// lifter is the state of one call of Lift.
type lifter struct {
	*Lifted
	noEscapes        bool // NO_BACKSLASH_ESCAPES is set
	words            int
	insert           bool // the statement is an INSERT or REPLACE
	update           bool // the statement is an UPDATE
	ended            bool // a semicolon has been scanned
	inLiftableClause bool // literals are extracted from the current clause
	rowState         int  // 0 before the VALUES row, 1 from its start on, 2 after ON DUPLICATE KEY UPDATE
	depth            int
	// subqueries has the bit of each depth at which a subquery is open that began in a liftable clause.
	subqueries uint64
	// literalAllowed is set if the previous token may precede an extracted literal.
	literalAllowed bool
}

func (l *lifter) atSubquery() bool { return l.subqueries>>l.depth&1 != 0 }

// token processes one token. It returns false if the statement cannot be parameterized.
func (l *lifter) token(t syntax.Token) bool {
	liftable := l.inLiftableClause && l.literalAllowed
	switch t.Kind {
	case syntax.Word:
		l.literalAllowed = false
		if !l.word(t.Text) {
			return false
		}
	case syntax.Name:
		l.literalAllowed = false
	case syntax.Number:
		l.literalAllowed = false
		if liftable && len(t.Text) <= exactDigits && isDecimal(t.Text) {
			return l.extract(Literal{Text: t.Text})
		}
	case syntax.String:
		l.literalAllowed = false
		if t.Text[0] != '\'' {
			return false
		}
		inside := t.Text[1 : len(t.Text)-1]
		if t.Form == syntax.Escaped && !l.noEscapes && strings.IndexByte(inside, '\\') >= 0 {
			liftable = false // leave backslash escapes to the parser
		}
		if liftable && t.Form == syntax.Escaped {
			inside = strings.ReplaceAll(inside, "''", "'")
		}
		if liftable {
			return l.extract(Literal{Text: inside, String: true})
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

func (l *lifter) extract(lit Literal) bool {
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
		if l.depth++; l.depth == 1 && l.rowState == 0 && l.insert && l.inLiftableClause {
			l.rowState = 1
		}
	case ")":
		if l.atSubquery() {
			l.subqueries, l.inLiftableClause = l.subqueries&^(1<<l.depth), true
		}
		if l.depth--; l.depth < 0 {
			return false
		}
	case ",":
		if l.depth == 0 && l.rowState == 1 {
			return false // a multi-row INSERT
		}
	}
	l.literalAllowed = strings.IndexByte("=<>(,+*", text[len(text)-1]) >= 0
	return true
}

// word processes an identifier or keyword. It returns false if the statement cannot be parameterized.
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
	case "select": // a subquery outside a liftable clause keeps all its literals
		if l.inLiftableClause {
			l.subqueries, l.inLiftableClause = l.subqueries|1<<l.depth, false
		}
		return l.depth > 0 && !l.insert
	case "union", "except", "intersect", "interval", "with", "against":
		return false
	case "returning": // the literals of that clause determine column names
		return l.depth > 0 || !l.insert
	case "into":
		return l.words <= 4 && l.insert
	case "where":
		l.inLiftableClause = l.depth == 0 || l.atSubquery()
	case "update":
		l.rowState = 2 // ON DUPLICATE KEY UPDATE
	case "set":
		l.inLiftableClause = l.update && (l.depth == 0 || l.inLiftableClause) // or CHARACTER SET
	case "value", "values":
		l.inLiftableClause = l.inLiftableClause || l.insert && l.depth == 0
	case "group", "order", "limit", "having", "window":
		l.inLiftableClause = false
	case "between", "and", "like":
		l.literalAllowed = true
	}
	return true
}

// exactDigits is the length up to which a decimal literal is never rounded. Longer ones are left to the binder, which warns.
const exactDigits = 30

// isDecimal reports whether a number token consists only of digits, with at most a decimal point between them.
func isDecimal(text string) bool {
	for i := range len(text) {
		if c := text[i]; c != '.' && (c < '0' || c > '9') {
			return false
		}
	}
	return text[0] != '.' && text[len(text)-1] != '.'
}
