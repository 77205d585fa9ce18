package mysqlimport

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// table describes a table of the source.
type table struct {
	db, name string
	columns  []column
	bytes    int64 // estimated data size
}

type column struct {
	name, kind string // kind is DATA_TYPE
	generated  bool
}

func (t *table) quoted() string { return sqlquote.Identifier(t.db) + "." + sqlquote.Identifier(t.name) }

// storedColumns returns the columns that are not generated.
func (t *table) storedColumns() (out []column) {
	for _, c := range t.columns {
		if !c.generated {
			out = append(out, c)
		}
	}
	return out
}

// tables lists the tables of a database.
func tables(ctx context.Context, q querier, db string) ([]*table, error) {
	rows, err := q.QueryContext(ctx, "SELECT table_name, COALESCE(data_length, 0) FROM information_schema.tables"+
		" WHERE table_schema = "+quoteText(db)+" AND table_type = 'BASE TABLE' ORDER BY table_name")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []*table
	for rows.Next() {
		t := &table{db: db}
		if err := rows.Scan(&t.name, &t.bytes); err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	return out, readColumns(ctx, q, db, out)
}

func readColumns(ctx context.Context, q querier, db string, list []*table) error {
	byName := make(map[string]*table, len(list))
	for _, t := range list {
		byName[t.name] = t
	}
	rows, err := q.QueryContext(ctx, "SELECT table_name, column_name, data_type, extra FROM information_schema.columns"+
		" WHERE table_schema = "+quoteText(db)+" ORDER BY table_name, ordinal_position")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var name, extra string
		var c column
		if err := rows.Scan(&name, &c.name, &c.kind, &extra); err != nil {
			return err
		}
		c.kind = strings.ToLower(c.kind)
		extra = strings.ToUpper(extra)
		c.generated = strings.Contains(extra, "VIRTUAL GENERATED") || strings.Contains(extra, "STORED GENERATED") ||
			extra == "PERSISTENT"
		if t := byName[name]; t != nil {
			t.columns = append(t.columns, c)
		}
	}
	return rows.Err()
}

// selectExpr returns the expression that selects the column as text without loss.
func (c column) selectExpr() string {
	name := sqlquote.Identifier(c.name)
	switch {
	case c.isBytes():
		return "HEX(" + name + ")"
	case c.kind == "float": // the text of a FLOAT has only six digits
		return name + " + 0e0"
	case c.kind == "bit":
		return name + " + 0"
	case c.kind == "year": // the driver converts it to a number, and 0 would load as 2000
		return "CAST(" + name + " AS CHAR)"
	}
	return name
}

func (c column) isText() bool {
	switch c.kind {
	case "char", "varchar", "tinytext", "text", "mediumtext", "longtext", "enum", "set":
		return true
	}
	return false
}

func (c column) isBytes() bool {
	switch c.kind {
	case "binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob", "vector":
		return true
	}
	return false
}

// selectStatement returns the query that reads all rows of the table. The source returns them in storage order, which is primary
// key order.
func (t *table) selectStatement() string {
	var list []string
	for _, c := range t.storedColumns() {
		list = append(list, c.selectExpr())
	}
	return "SELECT " + strings.Join(list, ", ") + " FROM " + t.quoted()
}

// loadStatement returns the LOAD DATA statement that reads the table's rows from the named reader handler.
func (t *table) loadStatement(reader string) string {
	var into, set []string
	for i, c := range t.storedColumns() {
		name := sqlquote.Identifier(c.name)
		switch {
		case c.isBytes():
			v := fmt.Sprintf("@v%d", i)
			into, set = append(into, v), append(set, name+" = UNHEX("+v+")")
		case c.kind == "bit":
			v := fmt.Sprintf("@v%d", i)
			into, set = append(into, v), append(set, name+" = CAST("+v+" AS UNSIGNED)")
		default:
			into = append(into, name)
		}
	}
	text := "LOAD DATA LOCAL INFILE 'Reader::" + reader + "' INTO TABLE " + t.quoted() +
		" CHARACTER SET utf8mb4 (" + strings.Join(into, ", ") + ")"
	if len(set) > 0 {
		text += " SET " + strings.Join(set, ", ")
	}
	return text
}

// appendRow appends a row in the default format of LOAD DATA.
func appendRow(dst []byte, row []sql.RawBytes) []byte {
	for i, v := range row {
		if i > 0 {
			dst = append(dst, '\t')
		}
		if v == nil {
			dst = append(dst, `\N`...)
			continue
		}
		for _, c := range v {
			switch c {
			case '\t', '\n', '\\':
				dst = append(dst, '\\', c)
			case 0:
				dst = append(dst, '\\', '0')
			default:
				dst = append(dst, c)
			}
		}
	}
	return append(dst, '\n')
}
