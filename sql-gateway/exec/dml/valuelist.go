package dml

import (
	"context"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// BulkInsert is an INSERT or REPLACE whose rows of literals were not parsed into a tree: the statement has the first of
// them, Values all. Bulk loads spend a third of their time in the parser otherwise, and most of their memory on
// nodes that are looked at once.
type BulkInsert struct {
	*ast.InsertStmt
	Values ValueList
}

// ValueList is the text behind VALUES: parentheses full of plain literals, each with as many as the first. These are
// decimal numbers without an exponent, strings in single quotes without an introducer, and NULL.
type ValueList struct {
	text  string
	bytes []byte // the same
	rows  int
	mode  mysql.SQLMode
}

// bulkMin is the length of a text from which cutting it is worth while. A shorter one is parsed in microseconds.
const bulkMin = 2048

// CutValues looks for an INSERT of plain literals in a text that is UTF-8. head is the text with only the first row, which
// the parser has to accept as an INSERT of one row with width values: else the cut was wrong, and the whole text is to be parsed.
func CutValues(text string, mode mysql.SQLMode) (head string, values ValueList, width int, ok bool) {
	if len(text) < bulkMin {
		return "", values, 0, false
	}
	return cutValues(syntax.Plain(text, mode), mode)
}

func cutValues(text string, mode mysql.SQLMode) (head string, values ValueList, width int, ok bool) {
	s := valueScanner{syntax.New(text, mode), text}
	t := s.toValues()
	start, first, end, rows := t.From, 0, 0, 0
	for ; t.Is("("); t = s.next() {
		n, last := s.skipRow()
		if n == 0 || rows > 0 && n != width {
			return "", values, 0, false
		}
		if width, end = n, last.To(); rows == 0 {
			first = end
		}
		rows++
		if t = s.next(); t.Text != "," {
			break
		}
	}
	tail, ok := s.tail(t)
	if !ok || rows < 2 {
		return "", values, 0, false
	}
	list := text[start:end]
	return text[:first] + text[end:tail], ValueList{list, []byte(list), rows, mode}, width, true
}

// valueScanner reads an INSERT. What is part of the statement from a version on is left to the parser.
type valueScanner struct {
	syntax.Scanner
	text string
}

func (s *valueScanner) next() syntax.Token {
	t := s.Scan()
	for t.Kind == syntax.Comment && t.Form != syntax.Open {
		t = s.Scan()
	}
	return t
}

// toValues goes to the first row of an INSERT or REPLACE, and gives its parenthesis. It gives another token if the text is another statement,
// or is written in an unusual way.
func (s *valueScanner) toValues() syntax.Token {
	t := s.next()
	if !t.Is("insert") && !t.Is("replace") {
		return syntax.Token{}
	}
	for depth := 0; ; {
		t = s.next()
		switch {
		case depth == 0 && (t.Is("values") || t.Is("value")):
			return s.next()
		case t.Kind == syntax.Word, t.Kind == syntax.Name, t.Is("."), t.Is(",") && depth == 1:
		case t.Is("("):
			depth++
		case t.Is(")"):
			depth--
		default:
			return syntax.Token{}
		}
	}
}

// tail is where the statement ends whose rows the token t follows; false if another statement or what was not understood comes behind it.
func (s *valueScanner) tail(t syntax.Token) (end int, ok bool) {
	for ; t.Kind != syntax.End && !t.Is(";"); t = s.next() {
		if t.Kind == syntax.Mark || t.Kind == syntax.Hint || t.Form == syntax.Open {
			return 0, false
		}
	}
	end = t.From
	for t.Is(";") {
		t = s.next()
	}
	return end, t.Kind == syntax.End
}

// skipRow goes behind a row whose first parenthesis has been read, and gives the number of its values, 0 if it is not one of plain literals, and
// the last parenthesis.
func (s *valueScanner) skipRow() (width int, last syntax.Token) {
	for {
		from, to, kind := s.literal()
		if kind == noLiteral || kind >= stringLiteral && !utf8.ValidString(s.text[from:to]) {
			return 0, last
		}
		width++
		if last = s.next(); last.Text == ")" {
			return width, last
		}
		if last.Text != "," {
			return 0, last
		}
	}
}

// literalKind is what a literal of a ValueList is.
type literalKind uint8

const (
	noLiteral literalKind = iota
	nullLiteral
	intLiteral     // up to 18 digits
	decimalLiteral // digits, a point, digits
	stringLiteral  // between the quotes are characters that stand for themselves
	escapedLiteral // between the quotes are backslashes or doubled quotes
)

// digitsMax bounds a decimal literal: MySQL's widest has 65 digits, and the parser knows what to say of longer ones.
const digitsMax = 60

// literal reads a literal, and tells where its text is, that of a string without its quotes.
func (s *valueScanner) literal() (from, to int, kind literalKind) {
	t := s.next()
	from = t.From
	if t.Text == "-" {
		if t = s.next(); t.From != from+1 || t.Kind != syntax.Number {
			return 0, 0, noLiteral
		}
	}
	switch {
	case t.Kind == syntax.Number:
		return from, t.To(), numberKind(t.Text)
	case t.Is("null"):
		return 0, 0, nullLiteral
	case t.Kind != syntax.String || t.Form == syntax.Open || t.Text[0] != '\'':
		return 0, 0, noLiteral
	case t.Form == syntax.Escaped:
		return t.From + 1, t.To() - 1, escapedLiteral
	}
	return t.From + 1, t.To() - 1, stringLiteral
}

// numberKind tells what a number is: one with an exponent, say, is no literal here.
func numberKind(text string) literalKind {
	point := -1
	for i := range len(text) {
		switch c := text[i]; {
		case c == '.' && point < 0:
			point = i
		case c < '0' || c > '9':
			return noLiteral
		}
	}
	switch {
	case point < 0 && len(text) <= 18:
		return intLiteral
	case point <= 0 || point == len(text)-1 || len(text) > digitsMax:
		return noLiteral
	}
	return decimalLiteral
}

// fromText inserts the rows of a ValueList.
func (in *inserter) fromText(ctx context.Context, values ValueList) error {
	if err := in.tg.rejectGenerated(in.maker.columns...); err != nil {
		return err
	}
	s := valueScanner{syntax.New(values.text, values.mode), values.text}
	for row := 1; row <= values.rows; row++ {
		if err := in.maker.textRow(in.next(), &s, values, row); err != nil {
			return err
		}
		if in.full() {
			if err := in.write(ctx); err != nil {
				return err
			}
		}
	}
	return in.write(ctx)
}

// textRow fills a row from one parenthesis. The comma behind it is passed, too.
func (m *rowMaker) textRow(r []datum.Datum, s *valueScanner, values ValueList, row int) error {
	m.conv.Row = row
	s.next()
	for i := 0; ; i++ {
		if i == len(m.columns) {
			return errorf(mysql.ErrWrongValueCountOnRow, row)
		}
		from, to, kind := s.literal()
		if err := m.setText(r, m.columns[i], values.bytes[from:to], kind, values.mode); err != nil {
			return err
		}
		if s.next().Text == "," {
			continue
		}
		s.next()
		if i+1 < len(m.columns) {
			return errorf(mysql.ErrWrongValueCountOnRow, row)
		}
		return nil
	}
}

// setText stores a literal in a column.
func (m *rowMaker) setText(r []datum.Datum, col int, text []byte, kind literalKind, mode mysql.SQLMode) error {
	f := m.tg.fields[col]
	switch kind {
	case nullLiteral:
		return m.assign(r, col, datum.Datum{}, nil)
	case intLiteral, decimalLiteral:
		if f.takesNumber(kind) && f.ParseFast(&r[col], text) {
			return nil
		}
		d, err := numberLiteral(text, kind)
		if err != nil {
			return err
		}
		return m.assign(r, col, d, nil)
	case escapedLiteral:
		text = syntax.AppendValue(make([]byte, 0, len(text)), text, '\'', mode)
	}
	if f.ParseFast(&r[col], text) {
		return nil
	}
	return m.assign(r, col, datum.NewBytes(text), nil)
}

// takesNumber holds where a column's value is the number itself, so that its text says the same as its value: to a VARCHAR
// 007 is 7, and to an INT 1.5 is 2.
func (f *field) takesNumber(kind literalKind) bool {
	switch f.ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		return kind == intLiteral
	}
	return f.ft.Tp == column.TypeDecimal
}

func numberLiteral(text []byte, kind literalKind) (datum.Datum, error) {
	if kind == intLiteral {
		n, _ := assign.ParseInt(text) // of at most 18 digits
		return datum.NewInt64(n), nil
	}
	d, _, err := value.ParseDecimal(text)
	return datum.NewDecimal(d), err
}
