package fileimport

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// Mode selects what Import does if the table already exists.
type Mode uint8

// Modes of Import.
const (
	Create  Mode = iota // fail with ErrExists
	Append              // add the rows, matching columns by name
	Replace             // replace it once the new table is loaded
)

// Options specifies what to import and where.
type Options struct {
	// Server is the gateway and the user to log in as. It must not name a default database.
	Server *mysql.Config
	// Database is created if it is missing.
	Database string
	Files    []tabular.File
	// Table is the name of the table. If it is empty, the name is derived from the first file.
	Table  string
	Mode   Mode
	Survey tabular.Options
	// Loaded, if not nil, is called during the load with the number of file bytes read since its last call.
	Loaded func(n int)
	// Warn receives a failure to clean up after an import that has succeeded. If it is nil, Import returns that failure.
	Warn func(message string)
}

// connect calls use with a pool that opens a new connection for each statement.
func (o Options) connect(use func(*sql.DB) error) error {
	db, err := sqlclient.Tool.Open(o.Server)
	if err != nil {
		return err
	}
	defer db.Close() // a failure to disconnect must not make a committed import look failed
	db.SetMaxIdleConns(0)
	return use(db)
}

// Result is the plan of an import: the inferred table and its definition.
type Result struct {
	*tabular.Table
	// Name is the name of the table, and Statement is its CREATE TABLE statement.
	Name, Statement string
	// into is the existing table that the findings of an append are for.
	into existing
}

// Plan infers the table from the files. It connects to the server only to replace or append. For an append, the columns get the
// types that they have in the existing table.
func Plan(ctx context.Context, o Options) (*Result, error) {
	name := cmp.Or(o.Table, TableName(o.Files[0].Name))
	var table existing
	if o.Mode == Append && o.Server != nil {
		if err := table.read(ctx, o, name); err != nil {
			return nil, err
		}
	}
	o.Survey.Existing, o.Survey.Defaults, o.Survey.ExistingColumns = table.types, table.defaults, table.columns
	t, err := tabular.Survey(ctx, o.Files, o.Survey)
	if err != nil {
		return nil, err
	}
	r := newResult(name, t, table)
	if o.Mode == Replace && o.Server != nil {
		findings, err := r.ForReplace(ctx, o)
		if err != nil {
			return nil, err
		}
		r.Findings = append(r.Findings, findings...)
	}
	return r, nil
}

// ForReplace returns findings about the triggers that are dropped with the existing table.
func (r *Result) ForReplace(ctx context.Context, o Options) ([]string, error) {
	var triggers sql.NullString
	err := o.connect(func(db *sql.DB) error {
		return db.QueryRowContext(ctx, "SELECT GROUP_CONCAT(TRIGGER_NAME SEPARATOR ', ') FROM information_schema.TRIGGERS "+
			"WHERE LOWER(EVENT_OBJECT_SCHEMA) = LOWER(?) AND LOWER(EVENT_OBJECT_TABLE) = LOWER(?)", o.Database, r.Name).Scan(&triggers)
	})
	if err != nil || !triggers.Valid {
		return nil, err
	}
	return []string{"the triggers of the old table are dropped with it: " + triggers.String}, nil
}

// existing describes the columns of a table by their lower-case names. It is empty if there is no such table.
type existing struct {
	types     map[string]string
	generated map[string]bool
	defaults  map[string]bool // the default is not NULL
	columns   []tabular.ExistingColumn
}

func (e *existing) read(ctx context.Context, o Options, table string) error {
	const nameColumn, typeColumn, defaultColumn, extraColumn, commentColumn = 0, 1, 5, 6, 8
	e.types, e.generated, e.defaults = make(map[string]string), make(map[string]bool), make(map[string]bool)
	err := o.connect(func(db *sql.DB) error {
		err := sqlclient.Query(ctx, db, "SHOW FULL COLUMNS FROM "+o.qualified(table), func(row []sql.RawBytes) error {
			e.columns = append(e.columns, tabular.ExistingColumn{Name: string(row[nameColumn]), Comment: string(row[commentColumn])})
			name := strings.ToLower(string(row[nameColumn]))
			e.types[name], e.defaults[name] = string(row[typeColumn]), row[defaultColumn] != nil
			e.generated[name] = bytes.Contains(row[extraColumn], []byte(" GENERATED")) // but not DEFAULT_GENERATED
			return nil
		})
		if err != nil {
			return err
		}
		return e.addSRIDs(ctx, db, o.Database, table)
	})
	if sqlclient.IsCode(err, codeNoSuchTable, codeNoSuchDatabase) {
		return nil
	}
	return err
}

// addSRIDs adds the attribute SRID to the types of geometry columns. SHOW COLUMNS omits it.
func (e *existing) addSRIDs(ctx context.Context, db *sql.DB, database, table string) error {
	isGeometry := func(sqlType string) bool { _, ok := spatial.KindNamed(sqlType); return ok }
	if !slices.ContainsFunc(slices.Collect(maps.Values(e.types)), isGeometry) {
		return nil
	}
	query := "SELECT COLUMN_NAME, SRS_ID FROM information_schema.ST_GEOMETRY_COLUMNS WHERE SRS_ID IS NOT NULL " +
		"AND LOWER(TABLE_SCHEMA) = LOWER(" + sqlquote.Text(database) + ") AND LOWER(TABLE_NAME) = LOWER(" + sqlquote.Text(table) + ")"
	return sqlclient.Query(ctx, db, query, func(row []sql.RawBytes) error {
		e.types[strings.ToLower(string(row[0]))] += " SRID " + string(row[1])
		return nil
	})
}

// ForAppend returns a copy of the plan whose columns have the types of the existing table, and whose findings are for these types.
func (r *Result) ForAppend(ctx context.Context, o Options) (*Result, error) {
	var table existing
	if err := table.read(ctx, o, r.Name); err != nil {
		return nil, err
	}
	t, err := r.Into(table.types, table.defaults, table.columns...)
	if err != nil {
		return nil, err
	}
	return newResult(r.Name, t, table), nil
}

// newResult returns the plan for a table. into is the target of an append, whose generated columns are skipped.
func newResult(name string, t *tabular.Table, into existing) *Result {
	for _, c := range t.Columns {
		if into.generated[strings.ToLower(c.Name)] {
			t.Findings = append(t.Findings, "column "+c.Name+" was left out, because the table generates it")
		}
	}
	return &Result{Table: t, Name: name, Statement: createTable(name, t), into: into}
}

// As returns a copy of the plan with another table name and with the given column names and types. Its findings are for these.
func (r *Result) As(name string, columns []tabular.Column) (*Result, error) {
	t, err := r.With(columns)
	if err != nil {
		return nil, err
	}
	return newResult(name, t, existing{}), nil
}

// TableName derives a table name from a file name: its words in lower case, joined by underscores, without extensions.
func TableName(file string) string {
	base, _, _ := strings.Cut(filepath.Base(file), ".")
	words := strings.FieldsFunc(strings.ToLower(base), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(words) == 0 {
		return "imported"
	}
	name := []rune(strings.Join(words, "_"))
	return string(name[:min(len(name), nameMax)])
}

// nameMax is MySQL's maximum length of a table name, in characters.
const nameMax = 64

func createTable(name string, t *tabular.Table) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE TABLE %s (", sqlquote.Identifier(name))
	keyed := false
	for i, c := range t.Columns {
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, "\n  %s %s", sqlquote.Identifier(c.Name), c.Type)
		if c.Key && !keyed {
			keyed = true
			b.WriteString(" PRIMARY KEY")
		}
		if comment := []rune(strings.TrimSpace(c.FullName + " " + c.Unit)); len(comment) > 0 {
			b.WriteString(" COMMENT " + sqlquote.Text(string(comment[:min(len(comment), tabular.CommentMax)])))
		}
	}
	b.WriteString("\n)")
	return b.String()
}

// FirstRows returns a query that selects the first rows of the table, with geometries as text.
func (r *Result) FirstRows() string {
	list, items := "*", make([]string, len(r.Columns))
	for i, c := range r.Columns {
		if items[i] = sqlquote.Identifier(c.Name); c.IsGeometry() {
			items[i] = fmt.Sprintf("ST_AsText(%s) AS %[1]s", items[i])
		}
	}
	if slices.ContainsFunc(r.Columns, func(c tabular.Column) bool { return c.IsGeometry() }) {
		list = strings.Join(items, ", ")
	}
	return "SELECT " + list + " FROM " + sqlquote.Identifier(r.Name) + " LIMIT 5"
}

// Import executes the plan. If it fails, existing tables are unchanged and the partly loaded table is dropped, unless the error
// says otherwise.
func (r *Result) Import(ctx context.Context, o Options) error {
	return o.connect(func(db *sql.DB) error {
		conn, err := db.Conn(ctx)
		if err != nil {
			return err
		}
		defer conn.Close()
		return (&loader{Options: o, plan: r, conn: conn, others: db}).run(ctx)
	})
}

// loader runs one import over one connection.
type loader struct {
	Options
	plan   *Result
	conn   *sql.Conn
	others *sql.DB // for statements that need another session
}

func (l *loader) exec(ctx context.Context, statements ...string) error {
	return sqlclient.Exec(ctx, l.conn, statements...)
}

func (l *loader) run(ctx context.Context) error {
	database := sqlquote.Identifier(l.Database)
	setup := []string{"CREATE DATABASE IF NOT EXISTS " + database, "USE " + database}
	if l.Mode != Append && !l.plan.HasLocalTimes() { // an existing table computes defaults and more in the session's zone
		setup = append(setup, useUTC)
	}
	if l.Mode != Append { // an append is subject to the session's mode, like an INSERT
		setup = append(setup, allowZeroDates)
	}
	if err := l.exec(ctx, setup...); err != nil {
		return err
	}
	if l.Mode == Replace {
		if err := l.checkReplaceable(ctx); err != nil {
			return err
		}
	}
	into, finish := l.plan.Name, func(context.Context, string) error { return nil }
	if l.Mode != Create {
		into = fmt.Sprintf("%.24s_import_%d", l.plan.Name, time.Now().UnixNano()) // truncated to leave room for the suffix "_old"
		finish = map[Mode]func(context.Context, string) error{Append: l.appendFrom, Replace: l.replaceBy}[l.Mode]
	}
	create, charset := createTable(into, l.stagedTable()), ""
	if err := l.conn.QueryRowContext(ctx, "SELECT DEFAULT_CHARACTER_SET_NAME FROM information_schema.SCHEMATA "+
		"WHERE SCHEMA_NAME = DATABASE()").Scan(&charset); err != nil {
		return err
	}
	if charset != "utf8mb4" { // otherwise the table keeps the database's collation
		create += " CHARACTER SET utf8mb4"
	}
	err := l.exec(ctx, create)
	if sqlclient.IsCode(err, codeTableExists) {
		return fmt.Errorf("%w: %s", ErrExists, l.plan.Name)
	} else if isUndetermined(err) && l.Mode == Create { // it is not dropped, because the name may be that of an older table
		return unknownOutcome(err, "no rows were loaded, but an empty table %s may exist; check with SHOW CREATE TABLE %[1]s",
			l.qualified(into))
	} else if isUndetermined(err) {
		return l.cleanUp(ctx, into, err)
	} else if err != nil {
		return err
	}
	if err = l.loadRows(ctx, into); err == nil {
		err = l.checkCommitted(ctx, into)
	}
	if err == nil {
		err = finish(ctx, into)
	}
	if err != nil || l.Mode == Append {
		return l.cleanUp(ctx, into, err)
	}
	return nil
}

// useUTC selects the one time zone in which no hour occurs twice, so that instants stay distinct.
const useUTC = "SET time_zone = '+00:00'"

// allowZeroDates lets a new table store the file's zero dates and incomplete dates without a warning.
const allowZeroDates = "SET sql_mode = TRIM(LEADING ',' FROM " +
	"REPLACE(REPLACE(CONCAT(',', @@sql_mode), ',NO_ZERO_IN_DATE', ''), ',NO_ZERO_DATE', ''))"

// stagedTable returns the table that the rows are loaded into. For an append it has text in place of ENUM and SET, whose members
// depend on the collation of the existing column. It also has text in place of TIMESTAMP: INSERT ... SELECT passes on wall-clock
// times, and only an offset distinguishes the two hours that share them when clocks are set back.
func (l *loader) stagedTable() *tabular.Table {
	t := *l.plan.Table
	t.Columns = slices.Clone(t.Columns)
	for i, c := range t.Columns {
		if l.Mode == Append && (strings.HasPrefix(c.Type, "enum(") || strings.HasPrefix(c.Type, "set(") ||
			strings.HasPrefix(c.Type, "timestamp")) {
			t.Columns[i].Type = "TEXT"
		}
	}
	return &t
}

// checkReplaceable fails if the old table could be renamed but not dropped: it is a view, or a foreign key of another table refers
// to it.
func (l *loader) checkReplaceable(ctx context.Context) error {
	var views int
	if err := l.conn.QueryRowContext(ctx, "SELECT COUNT(*) FROM information_schema.VIEWS "+
		"WHERE LOWER(TABLE_SCHEMA) = LOWER(?) AND LOWER(TABLE_NAME) = LOWER(?)", l.Database, l.plan.Name).Scan(&views); err != nil {
		return err
	}
	if views > 0 {
		return fmt.Errorf("cannot replace %s: it is a view", l.plan.Name)
	}
	var child string
	err := l.conn.QueryRowContext(ctx, "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.KEY_COLUMN_USAGE "+
		"WHERE LOWER(REFERENCED_TABLE_SCHEMA) = LOWER(?) AND LOWER(REFERENCED_TABLE_NAME) = LOWER(?) "+
		"AND (TABLE_SCHEMA <> REFERENCED_TABLE_SCHEMA OR TABLE_NAME <> REFERENCED_TABLE_NAME) LIMIT 1",
		l.Database, l.plan.Name).Scan(&child)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return nil
	case err != nil:
		return err
	}
	return fmt.Errorf("cannot replace table %s: a foreign key of %s refers to it", l.plan.Name, child)
}

// ErrExists means that a table with the name already exists.
var ErrExists = errors.New("the table exists")

// cleanupTimeout bounds the removal of an unfinished or staging table, which runs even after the import was cancelled.
const cleanupTimeout = 10 * time.Second

// drop drops a table over a new connection, because cancelling a statement closes its connection.
func (l *loader) drop(ctx context.Context, table string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	return sqlclient.Exec(ctx, l.others, "DROP TABLE IF EXISTS "+l.qualified(table))
}

// loadRows streams the rows through a pipe into LOAD DATA.
func (l *loader) loadRows(ctx context.Context, table string) error {
	statement := func(reader string) string {
		return "LOAD DATA LOCAL INFILE 'Reader::" + reader + "' INTO TABLE " + sqlquote.Identifier(table) + " CHARACTER SET utf8mb4"
	}
	result, err := sqlclient.LoadData(ctx, l.conn, statement, func(w io.Writer) error { return l.plan.Write(ctx, w, l.Loaded) })
	if err != nil {
		return err
	}
	if err := l.checkWarnings(ctx); err != nil {
		return err
	}
	loaded, err := result.RowsAffected()
	if err == nil && loaded != l.plan.Rows {
		err = fmt.Errorf("%d rows were loaded, but the files had %d when they were first read", loaded, l.plan.Rows)
	}
	return err
}

// checkWarnings fails a load in which the server changed a value. The survey has checked every value, so no warning is expected.
func (l *loader) checkWarnings(ctx context.Context) error {
	warnings, err := sqlclient.Records(ctx, l.conn, "SHOW WARNINGS")
	if err != nil || len(warnings) == 0 {
		return err
	}
	if invalid := l.plan.InvalidNumber(); invalid != nil { // the server's first warning may be about a value that it only rounded
		return fmt.Errorf("the rows do not fit into the table: %w", invalid)
	}
	return fmt.Errorf("the rows do not fit into the table: %s (%s)", warnings[0]["Message"], warnings[0]["Code"])
}

// checkCommitted fails unless another session sees all loaded rows in the new table.
func (l *loader) checkCommitted(ctx context.Context, table string) error {
	var found int64
	query := "SELECT COUNT(*) FROM " + l.qualified(table)
	if err := l.others.QueryRowContext(ctx, query).Scan(&found); err != nil || found >= l.plan.Rows {
		return err
	}
	// An open transaction would block the removal of the table.
	return errors.Join(fmt.Errorf("%d rows were loaded, but only %d were committed", l.plan.Rows, found), l.exec(ctx, "ROLLBACK"))
}

// appendFrom inserts the rows of the staging table into the target table.
func (l *loader) appendFrom(ctx context.Context, from string) error {
	var now existing
	if err := now.read(ctx, l.Options, l.plan.Name); err != nil {
		return err
	}
	for name, planned := range l.plan.into.types {
		if current, ok := now.types[name]; ok && current != planned {
			return fmt.Errorf("column %s was changed from %s to %s during the import; nothing was appended", name, planned, current)
		}
	}
	var columns []string
	for _, c := range l.plan.Columns {
		if !l.plan.into.generated[strings.ToLower(c.Name)] {
			columns = append(columns, sqlquote.Identifier(c.Name))
		}
	}
	list := strings.Join(columns, ", ")
	err := l.exec(ctx, "SET sql_mode = CONCAT_WS(',', NULLIF(@@sql_mode, ''), 'NO_AUTO_VALUE_ON_ZERO,STRICT_ALL_TABLES')")
	if err != nil {
		return err
	}
	err = l.exec(ctx, "INSERT INTO "+sqlquote.Identifier(l.plan.Name)+" ("+list+") SELECT "+list+" FROM "+sqlquote.Identifier(from))
	if isUndetermined(err) {
		return unknownOutcome(err, "either all %d rows were appended or none; before you repeat the import, "+
			"which could add them twice, look for them or check SELECT COUNT(*) FROM %s", l.plan.Rows, l.qualified(l.plan.Name))
	}
	return err
}

// replaceBy renames the staging table to the target name and drops the previous table, if there is one.
func (l *loader) replaceBy(ctx context.Context, by string) error {
	old := by + "_old"
	err := l.exec(ctx, "RENAME TABLE "+sqlquote.Identifier(l.plan.Name)+" TO "+sqlquote.Identifier(old)+", "+
		sqlquote.Identifier(by)+" TO "+sqlquote.Identifier(l.plan.Name))
	if sqlclient.IsCode(err, codeNoSuchTable) {
		err = l.exec(ctx, "RENAME TABLE "+sqlquote.Identifier(by)+" TO "+sqlquote.Identifier(l.plan.Name))
		if isUndetermined(err) {
			return unknownOutcome(err, "if table %s exists now, it has all rows", l.qualified(l.plan.Name))
		}
		return err
	} else if isUndetermined(err) {
		return unknownOutcome(err, "table %s has either its old rows or all new ones; if %s exists, it was replaced, "+
			"and that table has the old rows and can be dropped", l.qualified(l.plan.Name), l.qualified(old))
	} else if err != nil {
		return err
	}
	return l.dropAfterSuccess(ctx, "old table", old)
}

// ER_BAD_DB_ERROR, ER_TABLE_EXISTS_ERROR and ER_NO_SUCH_TABLE.
const (
	codeNoSuchDatabase = 1049
	codeTableExists    = 1050
	codeNoSuchTable    = 1146
)
