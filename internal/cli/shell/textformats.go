package shell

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
)

// tsvPrinter prints tab-separated values.
type tsvPrinter struct {
	out io.Writer
	// raw disables the escaping of tabs, newlines, NULs and backslashes. noNames omits the header line.
	raw, noNames bool
}

func (l *tsvPrinter) head(columns []column) error {
	if !l.noNames {
		_, err := fmt.Fprintln(l.out, strings.Join(columnNames(columns), "\t"))
		return err
	}
	return nil
}

func columnNames(columns []column) []string {
	out := make([]string, len(columns))
	for i, c := range columns {
		out[i] = c.name
	}
	return out
}

var tsvEscapes = strings.NewReplacer("\\", "\\\\", "\t", "\\t", "\n", "\\n", "\x00", "\\0")

func (l *tsvPrinter) row(cells []sql.RawBytes) error {
	row := cellStrings(cells)
	if !l.raw {
		for i := range row {
			row[i] = tsvEscapes.Replace(row[i])
		}
	}
	_, err := fmt.Fprintln(l.out, strings.Join(row, "\t"))
	return err
}

func (l *tsvPrinter) end() error { return nil }

// csvPrinter prints CSV with RFC 4180 quoting and LF line ends. NULL is an empty cell, an empty string is a pair of quotes, BIT is
// an integer, and other binary values are hexadecimal.
type csvPrinter struct {
	out     io.Writer
	noNames bool
	columns []column
	line    []byte
}

func (c *csvPrinter) head(columns []column) error {
	c.columns = columns
	if c.noNames {
		return nil
	}
	for _, col := range columns {
		c.add([]byte(col.name))
	}
	return c.write()
}

func (c *csvPrinter) row(cells []sql.RawBytes) error {
	for i, cell := range cells {
		switch col := c.columns[i]; {
		case cell == nil:
			c.line = append(c.line, ',')
		case col.kind == "BIT":
			c.add(strconv.AppendUint(nil, bitValue(cell), 10))
		case col.binary() && len(cell) > 0:
			c.add(hex.AppendEncode([]byte("0x"), cell))
		default:
			c.add(cell)
		}
	}
	return c.write()
}

func (c *csvPrinter) add(cell []byte) {
	if len(cell) > 0 && !bytes.ContainsAny(cell, ",\"\r\n") && cell[0] != ' ' && cell[len(cell)-1] != ' ' {
		c.line = append(append(c.line, cell...), ',')
		return
	}
	c.line = append(c.line, '"')
	c.line = append(c.line, bytes.ReplaceAll(cell, []byte{'"'}, []byte(`""`))...)
	c.line = append(c.line, `",`...)
}

func (c *csvPrinter) write() error {
	c.line[len(c.line)-1] = '\n'
	_, err := c.out.Write(c.line)
	c.line = c.line[:0]
	return err
}

func (c *csvPrinter) end() error { return nil }

// bitValue decodes a BIT value as an integer.
func bitValue(cell []byte) uint64 {
	var b [8]byte
	copy(b[max(8-len(cell), 0):], cell)
	return binary.BigEndian.Uint64(b[:])
}

// markdownPrinter prints a GitHub-flavoured Markdown table.
type markdownPrinter struct{ out io.Writer }

var markdownEscapes = strings.NewReplacer(
	`\`, `\\`, "|", `\|`, "\r\n", "<br>", "\n", "<br>", "<", "&lt;", "*", `\*`, "_", `\_`, "`", "\\`",
)

func (m *markdownPrinter) head(columns []column) error {
	rule := ""
	for _, c := range columns {
		if c.numeric() {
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

func (m *markdownPrinter) row(cells []sql.RawBytes) error { return m.line(cellStrings(cells)) }

func (m *markdownPrinter) line(cells []string) error {
	for i := range cells {
		cells[i] = markdownEscapes.Replace(cells[i])
	}
	_, err := fmt.Fprintf(m.out, "| %s |\n", strings.Join(cells, " | "))
	return err
}

func (m *markdownPrinter) end() error { return nil }

// jsonPrinter prints one JSON object per row, either as JSON Lines or in an array. Numbers keep all their digits, and binary values
// are base64.
type jsonPrinter struct {
	out     io.Writer
	array   bool
	columns []column
	keys    [][]byte // encoded, including the quotes and the colon
	line    []byte
	n       int
}

func (o *jsonPrinter) head(columns []column) error {
	o.columns = columns
	for _, name := range uniqueNames(columns) {
		key, err := jsonString([]byte(name))
		if err != nil {
			return err
		}
		o.keys = append(o.keys, append(key, ':'))
	}
	return nil
}

func (o *jsonPrinter) row(cells []sql.RawBytes) error {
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
			return fmt.Errorf("column %s: %w", o.columns[i].name, err)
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

func (o *jsonPrinter) end() error {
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
func uniqueNames(columns []column) []string {
	taken := make(map[string]bool, len(columns))
	out := columnNames(columns)
	for i, name := range out {
		for n := 1; taken[out[i]]; n++ {
			out[i] = fmt.Sprintf("%s_%d", name, n)
		}
		taken[out[i]] = true
	}
	return out
}

func jsonValue(c column, cell []byte) ([]byte, error) {
	switch {
	case cell == nil:
		return []byte("null"), nil
	case c.kind == "BIT":
		return strconv.AppendUint(nil, bitValue(cell), 10), nil
	case c.numeric():
		return jsonNumber(cell), nil
	case c.kind == "JSON":
		return cell, nil
	case c.binary():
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
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	err := e.Encode(string(text))
	return bytes.TrimSuffix(out.Bytes(), []byte{'\n'}), err
}
