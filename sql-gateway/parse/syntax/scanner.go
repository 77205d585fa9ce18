package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Kind is a kind of token.
type Kind uint8

// The kinds of tokens.
const (
	End      Kind = iota // of the text
	Comment              // also one that is for newer servers alone
	Mark                 // the beginning, such as /*!50003, or the end of a comment whose inside is part of the statement
	Hint                 // /*+ ... */ behind a word that may have hints
	Word                 // a keyword, or a name without quotes
	Name                 // a quoted name, or one behind a point, which may be any word
	String               // without the introducer, such as N or _utf8mb4, which is a Word in front of it
	Number               // also x'1f' and b'01'
	Variable             // @name, @'name', @@name or @@scope.name; of accounts, the @ with the host
	Operator             // any other character, or several that are one operator
)

// Form tells how the text of a token is to be read.
type Form uint8

// The forms of tokens.
const (
	Whole   Form = iota
	Escaped      // a string or name with doubled quotes or escapes: it says something else than what is between its quotes
	Open         // the text ends within the token; of End: within a comment whose inside is part of the statement
)

// Token is a part of a text. With another field it would not fit into registers, which makes reading three times slower.
type Token struct {
	Text string
	From int // in the scanner's text
	Kind Kind
	Form Form
}

// To is where the token ends.
func (t Token) To() int { return t.From + len(t.Text) }

// Is reports whether the token is an operator or a word without quotes, given in lower case.
func (t Token) Is(word string) bool { return len(t.Text) == len(word) && t.is(word) }

func (t Token) is(word string) bool {
	return (t.Kind == Word || t.Kind == Operator) && equalFold(t.Text, word)
}

// equalFold reports whether a text is a word that is given in lower case.
func equalFold(text, lower string) bool {
	if len(text) != len(lower) {
		return false
	}
	for i := range len(text) {
		c := text[i]
		if c >= 'A' && c <= 'Z' {
			c |= 0x20
		}
		if c != lower[i] {
			return false
		}
	}
	return true
}

// Scanner reads the tokens of a text.
type Scanner struct {
	text string
	pos  int
	// escapes: a backslash in a string is not a character like others. ansi: " quotes names.
	escapes, ansi bool
	// versioned: pos is in a comment whose inside is part of the statement. They do not nest.
	versioned bool
	// column: the point that came last separates names, and another name follows, whatever it begins with.
	column bool
	// last is the last token that was no comment, without its text.
	last struct {
		from, to int
		kind     Kind
	}
	// open is the token that the text ended in, searched how far its end has been looked for, and escaped whether escapes were found there.
	open     Token
	searched int
	escaped  bool
}

// New returns a scanner of a text in an SQL mode.
func New(text string, mode mysql.SQLMode) Scanner {
	return Scanner{text: text, escapes: !mode.HasNoBackslashEscapesMode(), ansi: mode.HasANSIQuotesMode()}
}

// Next gives the next token of the statement: comments and marks are left out. At the end it is the zero value but for its place.
func (s *Scanner) Next() Token {
	for {
		if t := s.Scan(); t.Kind != Comment && t.Kind != Mark {
			return t
		}
	}
}

// Scan gives the next token, also comments and marks.
func (s *Scanner) Scan() Token {
	for s.pos < len(s.text) && classes[s.text[s.pos]] == space {
		s.pos++
	}
	if s.pos >= len(s.text) {
		t := Token{From: s.pos}
		if s.versioned {
			t.Form = Open
		}
		return t
	}
	c := s.text[s.pos]
	switch classes[c] {
	case alone:
		return s.take(Operator, 1)
	case letter:
		return s.name()
	case digit:
		return s.number()
	case quote:
		return s.quoted(c, s.pos+1)
	case at:
		return s.variable()
	case hash:
		return s.line()
	case dash:
		if s.beginsLine() {
			return s.line()
		}
	case slash:
		if s.next(1) == '*' {
			return s.comment()
		}
	case star:
		if s.versioned && s.next(1) == '/' {
			s.versioned = false
			return s.take(Mark, 2)
		}
	case point:
		return s.point()
	}
	return s.take(Operator, s.operator(c))
}

// More lengthens the text: it has to begin with the one before. If that ended within a token, the token comes once more.
func (s *Scanner) More(text string) {
	s.text = text
	if s.open.Form == Open {
		s.pos = s.open.From
	}
}

// Seek goes on at a place in the text where a token begins.
func (s *Scanner) Seek(pos int) { s.pos, s.open = pos, Token{} }

// next is the character n places ahead, 0 beyond the end.
func (s *Scanner) next(n int) byte {
	if s.pos+n < len(s.text) {
		return s.text[s.pos+n]
	}
	return 0
}

// take gives the next n characters as a token.
func (s *Scanner) take(kind Kind, n int) Token {
	t := Token{Text: s.text[s.pos : s.pos+n], From: s.pos, Kind: kind}
	s.pos += n
	if kind != Comment && kind != Mark {
		s.last.from, s.last.to, s.last.kind, s.column = t.From, s.pos, kind, false
	}
	return t
}

// takeOpen gives the rest of the text as a token whose end is missing. Characters before searched need not be looked at again.
func (s *Scanner) takeOpen(kind Kind, searched int) Token {
	t := s.take(Comment, len(s.text)-s.pos) // what came last is still that when the token comes again
	t.Kind, t.Form = kind, Open
	s.open, s.searched = t, searched
	return t
}

func (s *Scanner) name() Token {
	end := s.pos + 1
	for end < len(s.text) && classes[s.text[end]] >= digit {
		end++
	}
	if s.column {
		return s.take(Name, end-s.pos)
	}
	if end == s.pos+1 && end < len(s.text) && s.text[end] == '\'' {
		if n := s.digitString(); n > 0 {
			return s.take(Number, n)
		}
	}
	return s.take(Word, end-s.pos)
}

// digitString is the length of x'1f' or b'01' at the front, 0 if there is none.
func (s *Scanner) digitString() int {
	digits := ""
	switch s.text[s.pos] | 0x20 {
	case 'x':
		digits = "0123456789abcdefABCDEF"
	case 'b':
		digits = "01"
	default:
		return 0
	}
	end := s.pos + 2
	for end < len(s.text) && strings.IndexByte(digits, s.text[end]) >= 0 {
		end++
	}
	if end < len(s.text) && s.text[end] == '\'' {
		return end + 1 - s.pos
	}
	return 0
}

// quoted gives a string or a quoted name. Its end is looked for from a place on.
func (s *Scanner) quoted(q byte, from int) Token {
	kind, escapes := String, s.escapes
	if q == '`' || q == '"' && s.ansi {
		kind, escapes = Name, false
	}
	from, before := s.resume(from)
	end, escaped, ended := closing(s.text, from, q, escapes)
	escaped = escaped || before
	if !ended {
		s.escaped = escaped
		return s.takeOpen(kind, end)
	}
	t := s.take(kind, end-s.pos)
	if escaped {
		t.Form = Escaped
	}
	return t
}

// resume is where the end of the token at pos is looked for: behind what was searched before More. escaped is what was found there.
func (s *Scanner) resume(from int) (_ int, escaped bool) {
	if s.open.Form == Open && s.open.From == s.pos {
		from, escaped = max(from, s.searched), s.escaped
		s.open = Token{}
	}
	return from, escaped
}

// closing finds the end of what a quote has begun: the place behind it, or, without one, the place from which a longer text has to be searched.
func closing(text string, from int, q byte, escapes bool) (end int, escaped, ended bool) {
	for at := from; at < len(text); {
		next := strings.IndexByte(text[at:], q)
		if ended = next >= 0; ended {
			next += at
		} else {
			next = len(text)
		}
		if escapes {
			to, found := skipEscapes(text, at, next)
			escaped = escaped || found
			if to > len(text) {
				return len(text) - 1, escaped, false // behind it comes what it escapes
			}
			if at = to; at > next {
				continue
			}
		}
		if !ended || next+1 == len(text) || text[next+1] != q {
			return min(next+1, len(text)), escaped, ended
		}
		at, escaped = next+2, true // doubled: one of the characters
	}
	return len(text), escaped, false
}

// skipEscapes goes to a place, or beyond it if it is escaped.
func skipEscapes(text string, at, to int) (_ int, found bool) {
	for at < to {
		n := strings.IndexByte(text[at:to], '\\')
		if n < 0 {
			return to, found
		}
		at += n + 2
		found = true
	}
	return at, found
}

// number gives a number, or a name that begins with a digit.
func (s *Scanner) number() Token {
	if s.column {
		return s.name()
	}
	rest := s.text[s.pos:]
	if c := s.next(1); rest[0] == '0' && (c == 'x' || c == 'b') {
		n := 2
		for n < len(rest) && (c == 'x' && isHex(rest[n]) || rest[n] == '0' || rest[n] == '1') {
			n++
		}
		if n > 2 && (n == len(rest) || classes[rest[n]] < digit) {
			return s.take(Number, n)
		}
		return s.name()
	}
	n := digits(rest, 0)
	if n < len(rest) && rest[n] == '.' {
		n = digits(rest, n+1)
		return s.take(Number, exponent(rest, n))
	}
	if end := exponent(rest, n); end > n {
		return s.take(Number, end)
	}
	if n < len(rest) && classes[rest[n]] == letter {
		return s.name()
	}
	return s.take(Number, n)
}

// digits is where the decimal digits end that begin at i.
func digits(text string, i int) int {
	for i < len(text) && classes[text[i]] == digit {
		i++
	}
	return i
}

// exponent is where the exponent ends that begins at i; i if there is none.
func exponent(text string, i int) int {
	if i >= len(text) || text[i]|0x20 != 'e' {
		return i
	}
	from := i + 1
	if from < len(text) && (text[from] == '+' || text[from] == '-') {
		from++
	}
	if end := digits(text, from); end > from {
		return end
	}
	return i
}

func isHex(c byte) bool { return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'f' }

// point gives a point, or a number that begins with one.
func (s *Scanner) point() Token {
	separates := s.last.to == s.pos && (s.last.kind == Word || s.last.kind == Name)
	if !separates && classes[s.next(1)] == digit {
		rest := s.text[s.pos:]
		return s.take(Number, exponent(rest, digits(rest, 1)))
	}
	t := s.take(Operator, 1)
	s.column = separates && classes[s.next(0)] >= digit
	return t
}

// variable gives a variable, which may have a quoted name, or the @ with the host of an account.
func (s *Scanner) variable() Token {
	end := s.pos + 1
	if end < len(s.text) && s.text[end] == '@' {
		return s.systemVariable(end + 1)
	}
	if q := s.next(1); q == '\'' || q == '"' || q == '`' {
		from, _ := s.resume(end + 1)
		to, _, ended := closing(s.text, from, q, s.escapes && q != '`' && !(s.ansi && q == '"'))
		if !ended {
			return s.takeOpen(Variable, to)
		}
		return s.take(Variable, to-s.pos)
	}
	for end < len(s.text) && (classes[s.text[end]] >= digit || s.text[end] == '.') {
		end++
	}
	return s.take(Variable, end-s.pos)
}

func (s *Scanner) systemVariable(end int) Token {
	for end < len(s.text) {
		switch c := s.text[end]; {
		case classes[c] >= digit || c == '.':
			end++
		case c == '`':
			to, _, ended := closing(s.text, end+1, c, false)
			if !ended {
				return s.takeOpen(Variable, s.pos)
			}
			end = to
		default:
			return s.take(Variable, end-s.pos)
		}
	}
	return s.take(Variable, end-s.pos)
}

// operators are those of several characters, the longest first.
var operators = []string{"->>", "<=>", "->", "<=", ">=", "<>", "!=", "<<", ">>", ":=", "||", "&&"}

// operator is the length of the operator at the front, which begins with c.
func (s *Scanner) operator(c byte) int {
	if strings.IndexByte("-<>!:|&", c) < 0 {
		return 1
	}
	if strings.IndexByte("=<>|&", s.next(1)) < 0 {
		return 1
	}
	for _, o := range operators {
		if strings.HasPrefix(s.text[s.pos:], o) {
			return len(o)
		}
	}
	return 1
}
