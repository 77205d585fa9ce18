package tabular

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// cell is a value of a file.
type cell struct {
	text []byte
	form form
}

// form classifies a cell by how the file writes it.
type form uint8

const (
	absent    form = iota // NULL
	bare                  // may be of any type; surrounding spaces are padding, and an empty cell is NULL
	spaced                // like bare, but a text column keeps its spaces
	quoted                // may be of any type; spaces and the empty string are part of the value
	textual               // a string in a format that has numbers but no dates: text, or a date or time
	verbatim              // text
	octets                // a binary string
	numeric               // a number with a decimal point and no grouping
	floating              // a binary floating-point number, in the shortest spelling that identifies it as a DOUBLE
	notFinite             // NaN or an infinity
	dated                 // a date or time in ISO 8601 format
	truth                 // true or false
	document              // JSON that a JSON column stores without loss
)

// isEmpty reports whether the cell has no value and is not explicitly NULL or an empty string.
func (c cell) isEmpty() bool {
	return c.form == bare && len(trim(c.text)) == 0 || c.form == spaced && len(c.text) == 0
}

func (c cell) isInfinite() bool { return c.form == notFinite && string(c.text) != "NaN" }

// isWhiteSpace reports whether the cell has only white space, which is its value and not padding.
func (c cell) isWhiteSpace() bool { return c.form != bare && len(c.text) > 0 && len(trim(c.text)) == 0 }

// record is a row of cells as the file has it.
type record struct {
	cells  []cell
	line   int // where the record begins: the line of a text, or the row of a sheet or Parquet file
	number int // counts the records from 1
	// warnings describe what the reader has interpreted or could not preserve in this record.
	warnings []warning
	raw      []byte // the text of the record, if the file is text
	fault    error  // why the record is malformed
	omitted  string // what the record is, if it stands among the rows and is none
}

// warning is a message that many records may share. example, if it is not empty, is about this record.
type warning struct{ message, example string }

func (r *record) warn(message string) { r.warnWith(message, "") }

func (r *record) warnWith(message, example string) {
	if !slices.ContainsFunc(r.warnings, func(w warning) bool { return w.message == message }) {
		r.warnings = append(r.warnings, warning{message, example})
	}
}

func (r *record) clone() *record {
	out := *r
	out.cells, out.raw = slices.Clone(r.cells), bytes.Clone(r.raw)
	for i := range out.cells {
		out.cells[i].text = bytes.Clone(out.cells[i].text)
	}
	return &out
}

// at returns the trimmed text of cell i, or "" if the record is shorter.
func (r *record) at(i int) string {
	if i >= len(r.cells) {
		return ""
	}
	return string(trim(r.cells[i].text))
}

func (r *record) isEmpty() bool {
	return !slices.ContainsFunc(r.cells, func(c cell) bool { return !c.isEmpty() })
}

// filled returns the number of cells that have text, and the index of the first one.
func (r *record) filled() (n, first int) {
	for i, c := range r.cells {
		if len(trim(c.text)) > 0 {
			if n++; n == 1 {
				first = i
			}
		}
	}
	return n, first
}

// source returns the text of the record in its file, or else its cells.
func (r *record) source() string {
	if r.raw != nil {
		return strings.TrimRight(string(r.raw), "\r\n")
	}
	return r.joined()
}

// texts returns the trimmed text of each cell.
func (r *record) texts() []string {
	texts := make([]string, len(r.cells))
	for i := range texts {
		texts[i] = r.at(i)
	}
	return texts
}

func (r *record) joined() string {
	return strings.Join(slices.DeleteFunc(r.texts(), func(text string) bool { return text == "" }), " | ")
}

// String returns the cells that have text, for a message.
func (r *record) String() string { return printable(r.joined(), 200) }

// position is the place of a record, for messages.
type position struct {
	file, unit string // unit is "line" or "row"
	line       int
}

// String implements fmt.Stringer.
func (p position) String() string { return p.unit + " " + strconv.Itoa(p.line) }

// tally counts occurrences and remembers the first.
type tally struct {
	n     int
	value string
	at    position
}

// exampleMax bounds the value of a tally. A message shows only its start, and numbers and times are shorter.
const exampleMax = 512

func (t *tally) add(value []byte, at *position) {
	if t.n++; t.n == 1 {
		t.value, t.at = string(value[:min(len(value), exampleMax)]), *at
	}
}

// example returns the first value with its position.
func (t tally) example() string { return fmt.Sprintf("%s in %s", shorten(t.value), t.at) }

// count returns n with a noun in the singular or plural.
func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}

// shorten prepares a value for a message.
func shorten(value string) string { return printable(value, 40) }

// printable truncates a value to at most the given number of characters and replaces those that would control a terminal.
func printable(value string, most int) string {
	var b strings.Builder
	for _, r := range value {
		if most--; most < 0 {
			b.WriteRune('…')
			break
		}
		if unicode.IsControl(r) {
			r = ' '
		}
		b.WriteRune(r)
	}
	return b.String()
}

// trim removes surrounding white space, including no-break and zero-width spaces, and the trailing NULs that pad fixed-width
// fields.
func trim(value []byte) []byte {
	if n := len(value); n == 0 || value[0] > ' ' && value[0] < utf8.RuneSelf && value[n-1] > ' ' && value[n-1] < utf8.RuneSelf {
		return value
	}
	return bytes.TrimFunc(bytes.TrimRight(value, "\x00"), func(r rune) bool {
		return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff'
	})
}

// missingMarks are common markers for a missing value.
var missingMarks = setOf(`n/a na #n/a null nan none - -- --- – — ? . \n #div/0! #ref! #value! #name? #num! #null!`)

// spellsInfinity reports whether a trimmed cell is an infinity as pandas, R, Java or PostgreSQL write it.
func spellsInfinity(value []byte) bool {
	word := bytes.TrimPrefix(value, []byte("-"))
	return bytes.EqualFold(word, []byte("inf")) || bytes.EqualFold(word, []byte("infinity"))
}

func isMissing(value []byte) bool {
	const longest = len("#div/0!")
	if len(value) == 0 || len(value) > longest || len(value) > 4 && value[0] != '#' || isDigit(rune(value[0])) {
		return false
	}
	lower := append(make([]byte, 0, longest), value...)
	for i, c := range lower {
		if c >= 'A' && c <= 'Z' {
			lower[i] |= 0x20
		}
	}
	return missingMarks[string(lower)]
}

// entry returns list[i], or "" if the list is shorter.
func entry(list []string, i int) string {
	if i < len(list) {
		return list[i]
	}
	return ""
}

// setOf returns the set of the words in a text.
func setOf(words string) map[string]bool {
	set := make(map[string]bool)
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}
