package fileimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/files/tabular"
	"github.com/scree-db/scree/internal/sqlquote"
)

// Mode says what becomes of a table that is there already.
type Mode uint8

// Modes of Import.
const (
	Create  Mode = iota // it is an error
	Append              // rows are added, by the names of columns
	Replace             // it goes once the new one is filled
)

// Options say what to import, and where.
type Options struct {
	// Server is the gateway, and the user that logs in, without a database.
	Server *mysql.Config
	// Database is created if it is missing.
	Database string
	Files    []tabular.File
	// Table is the table's name; empty: that of the first file.
	Table  string
	Mode   Mode
	Survey tabular.Options
	// Loaded is told how many bytes of the files have been read to be loaded, and may be nil.
	Loaded func(n int)
}

// Result says what has become of an import.
type Result struct {
	*tabular.Table
	// Name is the table's, Statement the one that makes it.
	Name, Statement string
}

// Plan finds out what the files hold, without a server.
func Plan(ctx context.Context, o Options) (*Result, error) {
	t, err := tabular.Survey(ctx, o.Files, o.Survey)
	if err != nil {
		return nil, err
	}
	name := o.Table
	if name == "" {
		name = TableName(o.Files[0].Name)
	}
	return newResult(name, t), nil
}

func newResult(name string, t *tabular.Table) *Result {
	return &Result{Table: t, Name: name, Statement: createTable(name, t)}
}

// As is the plan with another name, and with columns that were renamed or got other types.
func (r *Result) As(name string, columns []tabular.Column) *Result {
	return newResult(name, r.With(columns))
}

// TableName makes the name of a table of that of a file: lower-case words with underscores between them, without endings.
func TableName(file string) string {
	base, _, _ := strings.Cut(filepath.Base(file), ".")
	words := strings.FieldsFunc(strings.ToLower(base), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(words) == 0 {
		return "imported"
	}
	name := []rune(strings.Join(words, "_"))
	return string(name[:min(len(name), nameMax)])
}

// nameMax is MySQL's longest name of a table, in characters.
const nameMax = 64

func quoteText(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''", "\n", `\n`, "\x00", `\0`).Replace(text) + "'"
}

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
		if c.Unit != "" {
			b.WriteString(" COMMENT " + quoteText(c.Unit))
		}
	}
	b.WriteString("\n)")
	return b.String()
}

// FirstRows is a query for the beginning of the table.
func (r *Result) FirstRows() string {
	return "SELECT * FROM " + sqlquote.Identifier(r.Name) + " LIMIT 5"
}

// Import carries a plan out. If it fails, the database is as it was.
func (r *Result) Import(ctx context.Context, o Options) (err error) {
	connector, err := mysql.NewConnector(o.Server)
	if err != nil {
		return err
	}
	db := sql.OpenDB(connector)
	defer func() { err = errors.Join(err, db.Close()) }()
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	l := loader{Options: o, plan: r, conn: conn}
	return l.run(ctx)
}

// loader is one import over a connection.
type loader struct {
	Options
	plan *Result
	conn *sql.Conn
}

func (l *loader) exec(ctx context.Context, statements ...string) error {
	for _, s := range statements {
		if _, err := l.conn.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

func (l *loader) run(ctx context.Context) error {
	database := sqlquote.Identifier(l.Database)
	// Times with a zone were brought to UTC.
	if err := l.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+database, "USE "+database, "SET time_zone = '+00:00'"); err != nil {
		return err
	}
	into, finish := l.plan.Name, func(context.Context, string) error { return nil }
	if l.Mode != Create {
		into = fmt.Sprintf("%.24s_import_%d", l.plan.Name, time.Now().UnixNano()) // short enough for another ending
		finish = map[Mode]func(context.Context, string) error{Append: l.appendFrom, Replace: l.replaceBy}[l.Mode]
	}
	err := l.exec(ctx, createTable(into, l.plan.Table))
	if isCode(err, codeTableExists) {
		return fmt.Errorf("%w: %s", ErrExists, l.plan.Name)
	} else if err != nil {
		return err
	}
	if err = l.fill(ctx, into); err == nil {
		err = finish(ctx, into)
	}
	if err != nil || l.Mode == Append {
		clean, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanLimit)
		defer cancel()
		err = errors.Join(err, l.drop(clean, into))
	}
	return err
}

// ErrExists says that there is a table of the name already.
var ErrExists = errors.New("the table exists")

// cleanLimit is how long the removal of an unfinished table may take after an import was cancelled.
const cleanLimit = 10 * time.Second

// drop removes a table over a connection of its own, as a cancelled statement takes its connection with it.
func (l *loader) drop(ctx context.Context, table string) (err error) {
	connector, err := mysql.NewConnector(l.Server)
	if err != nil {
		return err
	}
	db := sql.OpenDB(connector)
	defer func() { err = errors.Join(err, db.Close()) }()
	_, err = db.ExecContext(ctx, "DROP TABLE IF EXISTS "+sqlquote.Identifier(l.Database)+"."+sqlquote.Identifier(table))
	return err
}

// loads numbers the loads of this process, whose driver knows their rows by a name.
var loads atomic.Int64

// fill loads the rows.
func (l *loader) fill(ctx context.Context, table string) error {
	name := fmt.Sprintf("import-%d", loads.Add(1))
	rows, w := io.Pipe()
	mysql.RegisterReaderHandler(name, func() io.Reader { return rows })
	defer mysql.DeregisterReaderHandler(name)
	written := make(chan error, 1)
	go func() {
		err := l.plan.Write(ctx, w, l.Loaded)
		w.CloseWithError(err) // nil is the end of the file
		written <- err
	}()
	err := l.exec(ctx, "LOAD DATA LOCAL INFILE 'Reader::"+name+"' INTO TABLE "+sqlquote.Identifier(table)+" CHARACTER SET utf8mb4")
	rows.CloseWithError(errors.Join(err, io.ErrClosedPipe)) // the writer may still be at work if the server has refused the rows
	if werr := <-written; werr != nil && !errors.Is(werr, io.ErrClosedPipe) {
		return werr
	}
	if err != nil {
		return err
	}
	return l.checkWarnings(ctx)
}

// checkWarnings refuses a load in which the server had to change a value: all of them were looked at before.
func (l *loader) checkWarnings(ctx context.Context) error {
	var level, message string
	var code int
	err := l.conn.QueryRowContext(ctx, "SHOW WARNINGS").Scan(&level, &code, &message)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return nil
	case err != nil:
		return err
	}
	return fmt.Errorf("the rows do not fit into the table: %s (%d)", message, code)
}

// appendFrom adds the rows of another table.
func (l *loader) appendFrom(ctx context.Context, from string) error {
	columns := make([]string, len(l.plan.Columns))
	for i, c := range l.plan.Columns {
		columns[i] = sqlquote.Identifier(c.Name)
	}
	list := strings.Join(columns, ", ")
	return l.exec(ctx, "INSERT INTO "+sqlquote.Identifier(l.plan.Name)+" ("+list+") SELECT "+list+" FROM "+sqlquote.Identifier(from))
}

// replaceBy puts another table in the place of the one that may be there.
func (l *loader) replaceBy(ctx context.Context, by string) error {
	old := by + "_old"
	err := l.exec(ctx, "RENAME TABLE "+sqlquote.Identifier(l.plan.Name)+" TO "+sqlquote.Identifier(old)+", "+sqlquote.Identifier(by)+" TO "+sqlquote.Identifier(l.plan.Name))
	if isCode(err, codeNoSuchTable) {
		return l.exec(ctx, "RENAME TABLE "+sqlquote.Identifier(by)+" TO "+sqlquote.Identifier(l.plan.Name))
	} else if err != nil {
		return err
	}
	return l.exec(ctx, "DROP TABLE "+sqlquote.Identifier(old))
}

func isCode(err error, code uint16) bool {
	var e *mysql.MySQLError
	return errors.As(err, &e) && e.Number == code
}

// ER_TABLE_EXISTS_ERROR and ER_NO_SUCH_TABLE.
const (
	codeTableExists = 1050
	codeNoSuchTable = 1146
)
