package export

import (
	"bytes"
	"database/sql"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// tsvWriter writes tab-separated values.
type tsvWriter struct {
	out          io.Writer
	raw, noNames bool
}

// NewTSV returns a Writer of tab-separated values. raw disables escapes, and noNames omits the header line.
func NewTSV(out io.Writer, raw, noNames bool) Writer {
	return withVectorText(&tsvWriter{out: out, raw: raw, noNames: noNames})
}

// Head implements Writer.
func (l *tsvWriter) Head(columns []Column) error {
	if !l.noNames {
		_, err := fmt.Fprintln(l.out, strings.Join(columnNames(columns), "\t"))
		return err
	}
	return nil
}

func columnNames(columns []Column) []string {
	out := make([]string, len(columns))
	for i, c := range columns {
		out[i] = c.Name
	}
	return out
}

var tsvEscapes = strings.NewReplacer("\\", "\\\\", "\t", "\\t", "\n", "\\n", "\x00", "\\0")

// Row implements Writer.
func (l *tsvWriter) Row(cells []sql.RawBytes) error {
	row := Strings(cells)
	if !l.raw {
		for i := range row {
			row[i] = tsvEscapes.Replace(row[i])
		}
	}
	_, err := fmt.Fprintln(l.out, strings.Join(row, "\t"))
	return err
}

// End implements Writer.
func (l *tsvWriter) End() error { return nil }

// csvWriter writes CSV with RFC 4180 quoting and LF line ends. NULL is an empty cell, an empty string is a pair of quotes, BIT is
// an integer, and other binary values are hexadecimal.
type csvWriter struct {
	CSVOptions
	out     io.Writer
	columns []Column
	line    []byte
}

// CSVOptions configure NewCSV.
type CSVOptions struct {
	// NoNames omits the header line.
	NoNames bool
	// Spreadsheet puts an apostrophe before text that a spreadsheet would evaluate as a formula.
	Spreadsheet bool
}

// NewCSV returns a Writer of comma-separated values.
func NewCSV(out io.Writer, o CSVOptions) Writer {
	return withVectorText(&csvWriter{CSVOptions: o, out: out})
}

// Head implements Writer.
func (c *csvWriter) Head(columns []Column) error {
	c.columns = columns
	if c.NoNames {
		return nil
	}
	for _, col := range columns {
		c.addText([]byte(col.Name))
	}
	return c.write()
}

// Row implements Writer.
func (c *csvWriter) Row(cells []sql.RawBytes) error {
	for i, cell := range cells {
		switch col := c.columns[i]; {
		case cell == nil:
			c.line = append(c.line, ',')
		case col.Kind == "BIT":
			c.add(strconv.AppendUint(nil, bitValue(cell), 10))
		case col.Binary() && len(cell) > 0:
			c.add(hex.AppendEncode([]byte("0x"), cell))
		case col.Numeric():
			c.add(cell)
		default:
			c.addText(cell)
		}
	}
	return c.write()
}

func (c *csvWriter) addText(cell []byte) {
	if c.Spreadsheet && looksLikeFormula(cell) {
		cell = append([]byte{'\''}, cell...)
	}
	if c.Spreadsheet && bytes.ContainsAny(cell, ";\t") { // spreadsheets may separate cells at these too
		c.addQuoted(cell)
	} else {
		c.add(cell)
	}
}

// looksLikeFormula reports whether text begins with =, +, - or @. Spreadsheets may skip white space before these.
func looksLikeFormula(text []byte) bool {
	text = bytes.TrimLeftFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	return len(text) > 0 && strings.IndexByte("=+-@", text[0]) >= 0
}

func (c *csvWriter) add(cell []byte) {
	if len(cell) > 0 && !bytes.ContainsAny(cell, ",\"\r\n") && cell[0] != ' ' && cell[len(cell)-1] != ' ' {
		c.line = append(append(c.line, cell...), ',')
	} else {
		c.addQuoted(cell)
	}
}

func (c *csvWriter) addQuoted(cell []byte) {
	c.line = append(c.line, '"')
	c.line = append(c.line, bytes.ReplaceAll(cell, []byte{'"'}, []byte(`""`))...)
	c.line = append(c.line, `",`...)
}

func (c *csvWriter) write() error {
	c.line[len(c.line)-1] = '\n'
	_, err := c.out.Write(c.line)
	c.line = c.line[:0]
	return err
}

// End implements Writer.
func (c *csvWriter) End() error { return nil }

// bitValue decodes a BIT value as an integer.
func bitValue(cell []byte) uint64 {
	var b [8]byte
	copy(b[max(8-len(cell), 0):], cell)
	return binary.BigEndian.Uint64(b[:])
}

// markdownWriter writes a GitHub-flavoured Markdown table.
type markdownWriter struct{ out io.Writer }

// NewMarkdown returns a Writer of a Markdown table.
func NewMarkdown(out io.Writer) Writer { return withVectorText(&markdownWriter{out}) }

var markdownEscapes = strings.NewReplacer(
	`\`, `\\`, "|", `\|`, "\r\n", "<br>", "\n", "<br>", "<", "&lt;", "*", `\*`, "_", `\_`, "`", "\\`",
)

// Head implements Writer.
func (m *markdownWriter) Head(columns []Column) error {
	rule := ""
	for _, c := range columns {
		if c.Numeric() {
			rule += "| ---: "
		} else {
			rule += "| --- "
		}
	}
	if err := m.line(columnNames(columns)); err != nil {
		return err
	}
	_, err := fmt.Fprintln(m.out, rule+"|")
	return err
}

// Row implements Writer.
func (m *markdownWriter) Row(cells []sql.RawBytes) error { return m.line(Strings(cells)) }

func (m *markdownWriter) line(cells []string) error {
	for i := range cells {
		cells[i] = markdownEscapes.Replace(cells[i])
	}
	_, err := fmt.Fprintf(m.out, "| %s |\n", strings.Join(cells, " | "))
	return err
}

// End implements Writer.
func (m *markdownWriter) End() error { return nil }

// jsonWriter writes one JSON object per row, either as JSON Lines or in an array. Numbers keep all their digits, and binary values
// are base64.
type jsonWriter struct {
	out     io.Writer
	array   bool
	columns []Column
	keys    [][]byte // encoded, including the quotes and the colon
	line    []byte
	n       int
}

// NewJSON returns a Writer of a JSON array of objects.
func NewJSON(out io.Writer) Writer { return withVectorText(&jsonWriter{out: out, array: true}) }

// NewJSONLines returns a Writer of one JSON object per line.
func NewJSONLines(out io.Writer) Writer { return withVectorText(&jsonWriter{out: out}) }

// Head implements Writer.
func (o *jsonWriter) Head(columns []Column) error {
	o.columns = columns
	for _, name := range uniqueNames(columns) {
		key, err := jsonString([]byte(name))
		if err != nil {
			return fmt.Errorf("column name %q: %w", name, err)
		}
		o.keys = append(o.keys, append(key, ':'))
	}
	return nil
}

// Row implements Writer.
func (o *jsonWriter) Row(cells []sql.RawBytes) error {
	switch {
	case !o.array:
		o.line = append(o.line[:0], '{')
	case o.n == 0:
		o.line = append(o.line[:0], "[\n{"...)
	default:
		o.line = append(o.line[:0], ",\n{"...)
	}
	o.n++
	for i, cell := range cells {
		if i > 0 {
			o.line = append(o.line, ',')
		}
		value, err := jsonValue(o.columns[i], cell)
		if err != nil {
			return fmt.Errorf("column %s: %w", o.columns[i].Name, err)
		}
		o.line = append(append(o.line, o.keys[i]...), value...)
	}
	o.line = append(o.line, '}')
	if !o.array {
		o.line = append(o.line, '\n')
	}
	_, err := o.out.Write(o.line)
	return err
}

// End implements Writer.
func (o *jsonWriter) End() error {
	switch {
	case !o.array:
		return nil
	case o.n == 0:
		_, err := fmt.Fprintln(o.out, "[]")
		return err
	}
	_, err := fmt.Fprintln(o.out, "\n]")
	return err
}

// uniqueNames returns the column names, with a numeric suffix on duplicates such as those that joins produce.
func uniqueNames(columns []Column) []string { return numberDuplicates(columnNames(columns)) }

// numberDuplicates changes and returns its argument.
func numberDuplicates(out []string) []string {
	taken := make(map[string]bool, len(out))
	for i, name := range out {
		for n := 1; taken[out[i]]; n++ {
			out[i] = fmt.Sprintf("%s_%d", name, n)
		}
		taken[out[i]] = true
	}
	return out
}

func jsonValue(c Column, cell []byte) ([]byte, error) {
	switch {
	case cell == nil:
		return []byte("null"), nil
	case c.Kind == "BIT":
		return strconv.AppendUint(nil, bitValue(cell), 10), nil
	case c.Numeric():
		return jsonNumber(cell), nil
	case c.Kind == "JSON" && !utf8.Valid(cell):
		return nil, errNotUTF8
	case c.Kind == "JSON":
		return cell, nil
	case c.Binary():
		return jsonString([]byte(base64.StdEncoding.EncodeToString(cell)))
	}
	return jsonString(cell)
}

// jsonNumber strips the leading zeros of a ZEROFILL number.
func jsonNumber(text []byte) []byte {
	for len(text) > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9' {
		text = text[1:]
	}
	return text
}

func jsonString(text []byte) ([]byte, error) {
	if !utf8.Valid(text) {
		return nil, errNotUTF8
	}
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	err := e.Encode(string(text))
	return bytes.TrimSuffix(out.Bytes(), []byte{'\n'}), err
}
