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

// lines prints values with tabs between them, for programs.
type lines struct {
	out io.Writer
	// raw prints values as they are, with tabs and line ends of their own; noNames leaves the columns' names out.
	raw, noNames bool
}

func (l *lines) head(columns []column) error {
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

var lineEscapes = strings.NewReplacer("\\", "\\\\", "\t", "\\t", "\n", "\\n", "\x00", "\\0")

func (l *lines) row(cells []sql.RawBytes) error {
	row := texts(cells)
	if !l.raw {
		for i := range row {
			row[i] = lineEscapes.Replace(row[i])
		}
	}
	_, err := fmt.Fprintln(l.out, strings.Join(row, "\t"))
	return err
}

func (l *lines) end() error { return nil }

// csvLines prints CSV as RFC 4180 has it. NULL is an empty cell and an empty text a pair of quotes; bytes are hexadecimal numbers.
type csvLines struct {
	out     io.Writer
	noNames bool
	columns []column
	line    []byte
}

func (c *csvLines) head(columns []column) error {
	c.columns = columns
	if c.noNames {
		return nil
	}
	for _, col := range columns {
		c.add([]byte(col.name))
	}
	return c.write()
}

func (c *csvLines) row(cells []sql.RawBytes) error {
	for i, cell := range cells {
		switch col := c.columns[i]; {
		case cell == nil:
			c.line = append(c.line, ',')
		case col.kind == "BIT":
			c.add(strconv.AppendUint(nil, bits(cell), 10))
		case col.binary() && len(cell) > 0:
			c.add(hex.AppendEncode([]byte("0x"), cell))
		default:
			c.add(cell)
		}
	}
	return c.write()
}

func (c *csvLines) add(cell []byte) {
	if len(cell) > 0 && !bytes.ContainsAny(cell, ",\"\r\n") && cell[0] != ' ' && cell[len(cell)-1] != ' ' {
		c.line = append(append(c.line, cell...), ',')
		return
	}
	c.line = append(c.line, '"')
	c.line = append(c.line, bytes.ReplaceAll(cell, []byte{'"'}, []byte(`""`))...)
	c.line = append(c.line, `",`...)
}

func (c *csvLines) write() error {
	c.line[len(c.line)-1] = '\n'
	_, err := c.out.Write(c.line)
	c.line = c.line[:0]
	return err
}

func (c *csvLines) end() error { return nil }

// bits is the number that a value of type BIT is.
func bits(cell []byte) uint64 {
	var b [8]byte
	copy(b[max(8-len(cell), 0):], cell)
	return binary.BigEndian.Uint64(b[:])
}

// markdown prints a table for GitHub and the like.
type markdown struct{ out io.Writer }

var markdownEscapes = strings.NewReplacer(`\`, `\\`, "|", `\|`, "\r\n", "<br>", "\n", "<br>", "<", "&lt;", "*", `\*`, "_", `\_`, "`", "\\`")

func (m *markdown) head(columns []column) error {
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

func (m *markdown) row(cells []sql.RawBytes) error { return m.line(texts(cells)) }

func (m *markdown) line(cells []string) error {
	for i := range cells {
		cells[i] = markdownEscapes.Replace(cells[i])
	}
	_, err := fmt.Fprintf(m.out, "| %s |\n", strings.Join(cells, " | "))
	return err
}

func (m *markdown) end() error { return nil }

// objects prints one JSON object a row: each in a line, or all in an array. Numbers keep their digits, bytes are in base64.
type objects struct {
	out     io.Writer
	array   bool
	columns []column
	keys    [][]byte // with quotes and colon
	line    []byte
	n       int
}

func (o *objects) head(columns []column) error {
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

func (o *objects) row(cells []sql.RawBytes) error {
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

func (o *objects) end() error {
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

// uniqueNames numbers columns that have the name of an earlier one, as those of joins do.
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
		return strconv.AppendUint(nil, bits(cell), 10), nil
	case c.numeric():
		return jsonNumber(cell), nil
	case c.kind == "JSON":
		return cell, nil
	case c.binary():
		return jsonString([]byte(base64.StdEncoding.EncodeToString(cell)))
	}
	return jsonString(cell)
}

// jsonNumber removes the zeros in front of a number that has ZEROFILL.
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
