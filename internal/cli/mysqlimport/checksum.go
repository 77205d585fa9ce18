package mysqlimport

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Checksums must notice what the copy gets wrong, so they share none of its conversions. They use the binary protocol, which has
// the bits of floating-point numbers, read text in the bytes of its own character set, and are computed here rather than by the
// servers.

// checksum is a digest of a table that does not depend on the order of its rows. Hashes are added: with XOR, equal rows would
// cancel.
type checksum struct {
	rows int64
	all  uint64 // the sum of the rows' hashes
	// columns has the sum of each column's hashes, to name those that differ.
	columns []uint64
}

// difference describes how two tables differ.
type difference struct {
	text string
	// columns lists the columns whose values differ. It is empty if the row counts differ.
	columns []column
}

// compareRows compares a table of the source with its copy. It returns the source's row count, and nil if the tables are equal.
func compareRows(ctx context.Context, t *table, from, to *sql.Conn) (int64, *difference, error) {
	var source, here *checksum
	var sourceErr error
	var wg sync.WaitGroup
	wg.Go(func() {
		if source, sourceErr = readChecksum(ctx, from, t); sourceErr != nil {
			sourceErr = fmt.Errorf("source: %w", sourceErr)
		}
	})
	here, err := readChecksum(ctx, to, t)
	wg.Wait()
	if err := errors.Join(sourceErr, err); err != nil {
		return 0, nil, err
	}
	return source.rows, source.compare(here, t.columns), nil
}

func (s *checksum) compare(here *checksum, columns []column) *difference {
	if s.rows != here.rows {
		return &difference{text: fmt.Sprintf("%d rows at the source, %d in the cluster", s.rows, here.rows)}
	}
	if s.all == here.all {
		return nil
	}
	d := &difference{text: "the same values belong to other rows"}
	var names []string
	for i, c := range columns {
		if s.columns[i] != here.columns[i] {
			d.columns = append(d.columns, c)
			names = append(names, fmt.Sprintf("%s (%s)", c.name, strings.TrimSpace(c.kind+" "+c.charset)))
		}
	}
	if len(names) > 0 {
		d.text = "values differ in column " + strings.Join(names, ", ")
	}
	return d
}

// checksumExprs returns one or two expressions that together identify a value of the column.
func (c column) checksumExprs() []string {
	name := sqlquote.Identifier(c.name)
	switch {
	case c.kind == "enum" || c.kind == "set":
		return []string{name, "CAST(" + name + " AS UNSIGNED)"}
	case c.kind == "json": // dates, times and binary strings print like strings, but are not found
		types := "COALESCE(JSON_LENGTH(JSON_SEARCH(" + name + ", 'all', '%')), 0)"
		if c.listsDecimals {
			types = "CONCAT(" + types + ", ' ', (SELECT COUNT(*)" + fromDecimals(name) + "))"
		}
		return []string{name, types}
	case c.isRecoded():
		return []string{"CAST(" + name + " AS BINARY)", name + " IS NULL"}
	}
	return []string{name}
}

// isRecoded reports whether a server converts the column's text for the connection, which turns unmappable characters into "?".
func (c column) isRecoded() bool {
	return c.charset != "" && c.charset != "utf8mb4" && c.charset != "binary" &&
		(strings.HasSuffix(c.kind, "char") || strings.HasSuffix(c.kind, "text"))
}

func readChecksum(ctx context.Context, c *sql.Conn, t *table) (*checksum, error) {
	var list []string
	starts := []int{0}
	for _, col := range t.columns {
		list = append(list, col.checksumExprs()...)
		starts = append(starts, len(list))
	}
	statement, err := c.PrepareContext(ctx, "SELECT "+strings.Join(list, ", ")+" FROM "+t.quoted())
	if err != nil {
		return nil, err
	}
	defer statement.Close()
	rows, err := statement.QueryContext(ctx)
	if err != nil {
		return nil, err
	}
	sum := &checksum{columns: make([]uint64, len(t.columns))}
	var hashes []byte
	return sum, scanRows(rows, func(row []sql.RawBytes) error {
		hashes = hashes[:0]
		for i, col := range t.columns {
			hash, err := col.hash(row[starts[i]:starts[i+1]])
			if err != nil {
				return fmt.Errorf("column %s: %w", col.name, err)
			}
			sum.columns[i] += hash
			hashes = binary.LittleEndian.AppendUint64(hashes, hash)
		}
		sum.rows, sum.all = sum.rows+1, sum.all+xxh3.Hash(hashes)
		return nil
	})
}

// hash returns the hash of the results of checksumExprs. That of NULL is 0.
func (c column) hash(fields []sql.RawBytes) (_ uint64, err error) {
	v := []byte(fields[0])
	switch {
	case v == nil && c.isRecoded() && string(fields[1]) != "1":
		return 0, errors.New("a value is larger than max_allowed_packet, and cannot be compared")
	case v == nil:
		return 0, nil
	case c.kind == "decimal": // ZEROFILL
		v = bytes.TrimLeft(v, "0")
	case c.kind == "double" && c.scale != "":
		if v, err = roundToScale(v, c.scale); err != nil {
			return 0, err
		}
	case c.kind == "json" && utf8.Valid(v):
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
func roundToScale(text []byte, scale string) ([]byte, error) {
	v, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return nil, err
	}
	digits, err := strconv.Atoi(scale)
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
