package mysqlimport

import (
	"bufio"
	"database/sql"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
)

// copyRows copies the rows of all tables, and compares each table with its copy.
func (c *copier) copyRows(snap *snapshot) {
	var mu sync.Mutex // guards c.result
	snap.readTables(func(_ int, from *session, t *table) {
		to := c.to.in(from.operation).open(targetSettings...)
		defer to.close()
		tc := &tableCopier{operation: from.operation, table: t, from: from, to: to, progress: c.reportProgress}
		tc.run()
		rows, diff := compareRows(t, from, to)
		problems := tc.explain(diff)
		mu.Lock()
		defer mu.Unlock()
		c.result.Tables, c.result.Rows = c.result.Tables+1, c.result.Rows+rows
		c.result.Problems = append(c.result.Problems, problems...)
	})
}

func (c *copier) reportProgress(n int64) {
	done := c.done.Add(n)
	if c.Progress != nil {
		c.Progress(done, c.total)
	}
}

// tableCopier copies the rows of one table with LOAD DATA. Rows with JSON values that text cannot express follow as INSERTs.
//
// Warnings do not decide whether the copy is exact. Some are about values that the source holds too, such as the error value of an
// ENUM, and the source may change a value without any. The caller compares both sides instead.
type tableCopier struct {
	*operation
	*table
	from, to *session
	progress func(bytes int64)
	// warning describes the first warning of the cluster, as a suffix for the message about a difference.
	warning string
	// binaryJSON has the JSON columns in which binary strings were found.
	binaryJSON []string
}

func (c *tableCopier) run() {
	base := slices.DeleteFunc(slices.Clone(c.columns), func(col column) bool { return col.Generated })
	// A stored generated column may depend on the session that wrote the row, such as on its time zone, so its values are copied.
	columns := slices.DeleteFunc(slices.Clone(c.columns), func(col column) bool {
		return col.Generated && (!col.Stored || col.Kind == "json")
	})
	probe := func() { c.load(columns, func(io.Writer) error { return nil }) }
	if len(columns) > len(base) && c.try(probe, codeNotSupported, codeSpecificAccessDenied) != nil {
		columns = base // an older gateway, or a user without the privilege
	}
	typed := false
	c.load(columns, func(to io.Writer) (err error) {
		typed, err = c.writeRows(columns, to)
		return err
	})
	if typed {
		c.insertTypedRows(base)
	}
}

// explain returns a problem for each column that differs for a known reason that loses no data. Any other difference is a failure.
func (c *tableCopier) explain(diff *tablediff.Difference) (problems []string) {
	if diff == nil {
		return nil
	}
	for _, col := range diff.Columns {
		switch {
		case col.Generated:
			problems = append(problems, fmt.Sprintf("%s: the cluster computes other values for the generated column %s", c.table, col.Name))
		case slices.Contains(c.binaryJSON, col.Name):
			problems = append(problems, fmt.Sprintf("%s: binary strings in the JSON column %s have become base64 text", c.table, col.Name))
		}
	}
	if len(problems) == 0 || len(problems) < len(diff.Columns) {
		c.failf("the cluster cannot store the rows exactly: %s%s", diff.Text, c.warning)
	}
	return problems
}

// load executes LOAD DATA with the input that write produces. write has its own goroutine.
func (c *tableCopier) load(columns []column, write func(io.Writer) error) {
	statement := func(reader string) string { return loadStatement(c.table, columns, reader) }
	c.to.do(func() error {
		_, err := sqlclient.LoadData(c.ctx, c.to.conn, statement, func(out io.Writer) error {
			// The first line is skipped. Without it, a first value that begins like a byte order mark would be read as one.
			if _, err := io.WriteString(out, "rows\n"); err != nil {
				return err
			}
			return write(out)
		})
		return err
	})
	c.noteWarning()
}

func (c *tableCopier) noteWarning() {
	if row := c.to.record("SHOW WARNINGS"); c.warning == "" && row["Message"] != "" {
		c.warning = fmt.Sprintf("; first warning: %s (%s)", row["Message"], row["Code"])
	}
}

// readRows calls visit for each row of the source. typed has an expression for each JSON value that text cannot express, by column.
// It is nil if the row has none. A failure is not recorded, because it may be the consequence of one in the cluster.
func (c *tableCopier) readRows(columns []column, visit func(row []sql.RawBytes, typed map[int]string) error) error {
	var list, searches []string
	var documents []int
	for i, col := range columns {
		list = append(list, col.selectExpr())
		if col.Kind == "json" {
			documents, searches = append(documents, i), append(searches, col.typeSearches()...)
		}
	}
	query := "SELECT " + strings.Join(append(list, searches...), ", ") + " FROM " + c.quoted()
	from := c.from.in(&operation{ctx: c.ctx})
	from.each(query, func(row []sql.RawBytes) error {
		var typed map[int]string
		for n, i := range documents {
			if row[i] == nil {
				continue
			}
			each := len(searches) / len(documents)
			expr, hasBinary, err := typedJSON(row[i], row[len(columns)+n*each:][:each])
			if err != nil {
				return fmt.Errorf("column %s: %w", columns[i].Name, err)
			}
			if hasBinary && !slices.Contains(c.binaryJSON, columns[i].Name) {
				c.binaryJSON = append(c.binaryJSON, columns[i].Name)
			}
			if expr != "" {
				if typed == nil {
					typed = map[int]string{}
				}
				typed[i] = expr
			}
		}
		return visit(row[:len(columns)], typed)
	})
	return from.err
}

// batchBytes is the size of an INSERT, and the interval of progress reports.
const batchBytes = 1 << 20

// writeRows writes rows in the input format of LOAD DATA. It reports whether it has skipped rows with typed JSON values.
func (c *tableCopier) writeRows(columns []column, to io.Writer) (skipped bool, err error) {
	w := bufio.NewWriterSize(to, 256<<10)
	var buf []byte
	var unreported int64
	err = c.readRows(columns, func(row []sql.RawBytes, typed map[int]string) error {
		if typed != nil {
			skipped = true
			return nil
		}
		buf = appendRow(buf[:0], row)
		if unreported += int64(len(buf)); unreported > batchBytes {
			c.progress(unreported)
			unreported = 0
		}
		_, err := w.Write(buf)
		return err
	})
	if err != nil {
		return skipped, err
	}
	return skipped, w.Flush()
}

// insertTypedRows reads the table again, and inserts the rows that writeRows has skipped.
func (c *tableCopier) insertTypedRows(columns []column) {
	names := make([]string, len(columns))
	for i, col := range columns {
		names[i] = sqlquote.Identifier(col.Name)
	}
	var values []byte
	flush := func() {
		c.to.exec("INSERT IGNORE INTO " + c.quoted() + " (" + strings.Join(names, ", ") + ") VALUES " + string(values[1:]))
		c.noteWarning()
		c.progress(int64(len(values)))
		values = values[:0]
	}
	literals := make([]string, len(columns))
	c.fail(c.readRows(columns, func(row []sql.RawBytes, typed map[int]string) error {
		if typed == nil {
			return c.err
		}
		for i, v := range row {
			if literals[i] = typed[i]; literals[i] == "" {
				literals[i] = columns[i].literal(v)
			}
		}
		if values = append(values, ",("+strings.Join(literals, ",")+")"...); len(values) >= batchBytes {
			flush()
		}
		return c.err
	}))
	if len(values) > 0 {
		flush()
	}
}

// selectExpr returns the expression that selects the column without loss. Strings are selected as they are: a function would return
// NULL for a result that is larger than max_allowed_packet.
func (c column) selectExpr() string {
	name := sqlquote.Identifier(c.Name)
	switch {
	case c.Kind == "float": // the text of a FLOAT has only six digits; adding zero would change -0
		return name + " * 1e0"
	case c.copiedAsNumber():
		return "CAST(" + name + " AS UNSIGNED)"
	case c.Kind == "vector": // LOAD DATA would take printable bytes for text
		return "HEX(" + name + ")"
	case c.Kind == "year": // the driver converts it to a number, and 0 would load as 2000
		return "CAST(" + name + " AS CHAR)"
	}
	return name
}

// copiedAsNumber reports whether values are copied as numbers. As text, the error value of an ENUM is the same as an empty member.
func (c column) copiedAsNumber() bool { return c.Kind == "bit" || c.Kind == "enum" || c.Kind == "set" }

func (c column) isGeometry() bool {
	_, ok := spatial.KindNamed(c.Kind)
	return ok
}

// literal returns the SQL literal for a value of selectExpr.
func (c column) literal(v []byte) string {
	switch {
	case v == nil:
		return "NULL"
	case c.copiedAsNumber():
		return string(v)
	case c.Kind == "vector":
		return "x'" + string(v) + "'"
	case strings.HasSuffix(c.Kind, "binary") || strings.HasSuffix(c.Kind, "blob") || c.isGeometry():
		return fmt.Sprintf("x'%x'", v)
	}
	return quoteText(string(v))
}

// loadStatement returns the LOAD DATA statement that reads the columns from the named reader handler.
func loadStatement(t *table, columns []column, reader string) string {
	var into, set []string
	options := ""
	for i, c := range columns {
		name := sqlquote.Identifier(c.Name)
		switch variable := fmt.Sprintf("@v%d", i); {
		case c.copiedAsNumber():
			set, name = append(set, name+" = CAST("+variable+" AS UNSIGNED)"), variable
		case c.Kind == "vector":
			set, name = append(set, name+" = UNHEX("+variable+")"), variable
		}
		if into = append(into, name); c.Generated {
			options = " WITH keep_generated"
		}
	}
	text := "LOAD DATA LOCAL INFILE 'Reader::" + reader + "' INTO TABLE " + t.quoted() +
		" CHARACTER SET utf8mb4 IGNORE 1 LINES (" + strings.Join(into, ", ") + ")"
	if len(set) > 0 {
		text += " SET " + strings.Join(set, ", ")
	}
	return text + options
}

// appendRow appends a row in the default format of LOAD DATA.
func appendRow(dst []byte, row []sql.RawBytes) []byte {
	for i, v := range row {
		if i > 0 {
			dst = append(dst, '\t')
		}
		if v == nil {
			dst = append(dst, `\N`...)
		}
		dst = sqlclient.AppendField(dst, v)
	}
	return append(dst, '\n')
}
