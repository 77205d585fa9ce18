package tablediff

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
)

// Checksums must notice what the copy gets wrong, so they share none of its conversions. They use the binary protocol, which has
// the bits of floating-point numbers, read text in the bytes of its own character set, and are computed here rather than by the
// servers.

// Checksum is a digest of a table that does not depend on the order of its rows. Hashes are added: with XOR, equal rows would
// cancel.
type Checksum struct {
	Rows int64
	all  uint64 // the sum of the rows' hashes
	// columns has the sum of each column's hashes, to name those that differ.
	columns []uint64
}

// Difference describes how the rows of two tables differ.
type Difference struct {
	Text string
	// Columns lists the columns whose values differ. It is empty if the row counts differ.
	Columns []Column
}

// Compare compares the checksum of a table at the source with that of its copy. It returns nil if they are equal.
func (s *Checksum) Compare(here *Checksum, columns []Column) *Difference {
	if s.Rows != here.Rows {
		return &Difference{Text: fmt.Sprintf("%d rows at the source, %d in the cluster", s.Rows, here.Rows)}
	}
	if s.all == here.all {
		return nil
	}
	d := &Difference{Text: "the same values belong to other rows"}
	var names []string
	for i, c := range columns {
		if s.columns[i] != here.columns[i] {
			d.Columns = append(d.Columns, c)
			names = append(names, fmt.Sprintf("%s (%s)", c.Name, strings.TrimSpace(c.Kind+" "+c.charset())))
		}
	}
	if len(names) > 0 {
		d.Text = "values differ in column " + strings.Join(names, ", ")
	}
	return d
}

// checksumExprs returns one or two expressions that together identify a value of the column.
func (c Column) checksumExprs() []string {
	name := sqlquote.Identifier(c.Name)
	switch {
	case c.Kind == "enum" || c.Kind == "set":
		return []string{name, "CAST(" + name + " AS UNSIGNED)"}
	case c.Kind == "json": // dates, times and binary strings print like strings, but are not found
		types := "COALESCE(JSON_LENGTH(JSON_SEARCH(" + name + ", 'all', '%')), 0)"
		if c.ListsDecimals {
			types = "CONCAT(" + types + ", ' ', (SELECT COUNT(*)" + FromDecimals(name) + "))"
		}
		return []string{name, types}
	case c.isRecoded(), c.Kind == "vector": // a session may have vectors sent as text
		return []string{"CAST(" + name + " AS BINARY)", name + " IS NULL"}
	}
	return []string{name}
}

func (c Column) charset() string {
	name, _, _ := strings.Cut(c.Collation, "_")
	return name
}

// isRecoded reports whether a server converts the column's text for the connection, which turns unmappable characters into "?".
func (c Column) isRecoded() bool {
	return c.Collation != "" && c.charset() != "utf8mb4" && c.charset() != "binary" &&
		(strings.HasSuffix(c.Kind, "char") || strings.HasSuffix(c.Kind, "text"))
}

// ReadChecksum reads the columns of t in all its rows. The session must have the time zone UTC and an empty sql_mode.
func ReadChecksum(ctx context.Context, c *sql.Conn, t Table) (*Checksum, error) {
	var list []string
	starts := []int{0}
	for _, col := range t.Columns {
		list = append(list, col.checksumExprs()...)
		starts = append(starts, len(list))
	}
	statement, err := c.PrepareContext(ctx, "SELECT "+strings.Join(list, ", ")+" FROM "+t.QuotedName())
	if err != nil {
		return nil, err
	}
	defer statement.Close()
	rows, err := statement.QueryContext(ctx)
	if err != nil {
		return nil, err
	}
	sum := &Checksum{columns: make([]uint64, len(t.Columns))}
	var hashes []byte
	return sum, sqlclient.ScanRows(rows, func(row []sql.RawBytes) error {
		hashes = hashes[:0]
		for i, col := range t.Columns {
			hash, err := col.hash(row[starts[i]:starts[i+1]])
			if err != nil {
				return fmt.Errorf("column %s: %w", col.Name, err)
			}
			sum.columns[i] += hash
			hashes = binary.LittleEndian.AppendUint64(hashes, hash)
		}
		sum.Rows, sum.all = sum.Rows+1, sum.all+xxh3.Hash(hashes)
		return nil
	})
}

// hash returns the hash of the results of checksumExprs. That of NULL is 0.
func (c Column) hash(fields []sql.RawBytes) (_ uint64, err error) {
	v := []byte(fields[0])
	switch {
	case v == nil && c.isRecoded() && string(fields[1]) != "1":
		return 0, errors.New("a value is larger than max_allowed_packet, and cannot be compared")
	case v == nil:
		return 0, nil
	case c.Kind == "decimal": // ZEROFILL
		v = bytes.TrimLeft(v, "0")
	case c.Kind == "double" && c.Scale != "":
		if v, err = c.roundToScale(v); err != nil {
			return 0, err
		}
	case c.Kind == "json" && utf8.Valid(v):
		if v, err = canonicalJSON(v); err != nil {
			return 0, err
		}
	}
	if len(fields) > 1 {
		return xxh3.HashSeed(v, xxh3.Hash(fields[1])), nil
	}
	return xxh3.Hash(v), nil
}

// roundToScale returns the D decimals of a DOUBLE(M,D). The bits beyond them depend on how a server has rounded the value: MySQL
// stores -0.009 as -0.009000000000000008.
func (c Column) roundToScale(text []byte) ([]byte, error) {
	v, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return nil, err
	}
	digits, err := strconv.Atoi(c.Scale)
	const roundingError = 1e-14
	if c.ExcessDigits && math.Abs(math.Remainder(v, math.Pow10(-digits))) > roundingError*max(math.Abs(v), 1) {
		return text, err
	}
	if v == 0 {
		v = 0 // without a sign
	}
	return strconv.AppendFloat(nil, v, 'f', digits, 64), err
}

// canonicalJSON sorts the members of objects, whose order differs between servers. Numbers keep all their digits.
func canonicalJSON(text []byte) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	return json.Marshal(unwrapBase64(v))
}

// unwrapBase64 removes the line breaks that MySQL inserts in the text of long binary strings.
func unwrapBase64(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = unwrapBase64(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = unwrapBase64(v[key])
		}
	case string:
		if strings.HasPrefix(v, "base64:type") {
			return strings.ReplaceAll(v, "\n", "")
		}
	}
	return v
}

// FromDecimals returns the clauses of a query that has a row for each decimal in a column. scree_n is its position in the list of
// all members of objects followed by all elements of arrays, where the document itself is the first element.
func FromDecimals(column string) string {
	return " FROM JSON_TABLE(JSON_EXTRACT(JSON_ARRAY(" + column + "), '$**.*', '$**[*]'), '$[*]' COLUMNS " +
		"(scree_n FOR ORDINALITY, scree_v JSON PATH '$')) scree_values WHERE JSON_TYPE(scree_v) = 'DECIMAL'"
}
