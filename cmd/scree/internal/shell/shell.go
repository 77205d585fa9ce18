// Package shell is a small interactive client of the MySQL protocol: it reads statements from a terminal, a pipe or an
// argument, and prints results in boxes as MySQL's own client does.
package shell

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/reeflective/readline"
	"golang.org/x/term"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Options say where to connect and what to run.
type Options struct {
	// Server is the gateway, and the user that logs in.
	Server *mysql.Config
	// Execute or Input is run instead of what In has.
	Execute string
	Input   io.ReadCloser
	// Format is that of results; empty for TSV if Batch is set, and Table otherwise.
	Format Format
	// Batch prints rows as lines of values with tabs between them.
	Batch bool
	// Raw and NoNames change what TSV and CSV are: values as they are instead of with escapes, and no line of names.
	Raw, NoNames bool
	// Spreadsheet keeps text in CSV from being evaluated as formulas.
	Spreadsheet bool
	// Decimals selects the decimals that Parquet declares with 38 digits.
	Decimals arrowtype.Narrowing
	// Dump summarizes the warnings of all statements at the end, and fails if a transaction is still open then.
	Dump bool
	// Succeeded, if set, receives the number of statements that have succeeded, without the commands of the shell.
	Succeeded *int
	// Force goes on after a statement that failed.
	Force bool
	In    *os.File
	Out   io.Writer
	Err   io.Writer
	// HistoryFile keeps the lines of interactive sessions; empty keeps none.
	HistoryFile string
}

// Run executes statements until the input or ctx ends. In an interactive session errors of statements are only
// printed, and Ctrl-C ends a statement or a line, not the session; otherwise the first error is also returned.
func Run(ctx context.Context, o Options) error {
	err := run(ctx, o)
	if err != nil && isTerminal(o.Err) {
		return visibleError{err}
	}
	return err
}

func run(ctx context.Context, o Options) error {
	if o.Format == Parquet && isTerminal(o.Out) {
		return errors.New("a terminal cannot show Parquet: redirect the output to a file")
	}
	typed := o.Execute == "" && o.Input == nil && term.IsTerminal(int(o.In.Fd()))
	if !typed { // at a terminal, the session has the server's defaults, as in MySQL's client
		o.Server = sqlclient.Statements.Pin(o.Server)
	}
	s, err := connect(ctx, o)
	if err != nil {
		return err
	}
	defer s.close()
	if o.Succeeded != nil {
		defer func() { *o.Succeeded = s.succeeded }()
	}
	switch {
	case typed:
		err = s.interact(ctx)
	case o.Execute != "":
		err = s.runAll(ctx, strings.NewReader(o.Execute))
	case o.Input != nil:
		err = s.runAll(ctx, o.Input)
	default:
		err = s.runInput(ctx, o.In)
	}
	if err == nil {
		err = s.dumpWarnings.collect(ctx, s.conn, "")
	}
	s.dumpWarnings.print(s.Err)
	return s.reportRollback(err)
}

type shell struct {
	Options
	format   Format
	server   *mysql.Config
	db       *sql.DB
	conn     *sql.Conn
	backend  backend // of conn
	mode     sqlMode // of the session
	database string  // the session's default one
	out      *output
	pager    string    // program for results; empty: one for wide tables; asIs: none
	sp       *splitter // of the input that is read now
	last     string    // statement
	names    nameCache
	depth    int // of files that run each other
	results  int // that were printed
	// succeeded counts statements. In a check, they are passed to check instead of the server.
	succeeded int
	check     *checkSession
	// interactive is true for sessions at a terminal, typing while statements come from there and not from a file.
	interactive, typing bool
	colors              bool
	quiet               bool   // without warnings
	elapsed             func() // ends the display of progress; nil: there is none
	txn                 sqlclient.Transaction
	dumpWarnings        warningSummary
	skipWait            time.Duration
	paging              atomic.Bool // a pager has the terminal
	// interrupts has Ctrl-C in an interactive session; nil otherwise: there it ends the context of Run.
	interrupts chan os.Signal
}

func connect(ctx context.Context, o Options) (*shell, error) {
	cfg := o.Server.Clone()
	cfg.MaxAllowedPacket = 0        // ask the server
	cfg.Logger = &mysql.NopLogger{} // errors are printed where they matter
	if o.Format == Parquet {
		cfg.ConnectionAttributes = strings.TrimPrefix(cfg.ConnectionAttributes+","+export.ExactFloats, ",")
	}
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return nil, err
	}
	s := &shell{Options: o, server: cfg, db: sql.OpenDB(connector), sp: &splitter{}, format: o.Format, skipWait: skipWait}
	s.out = &output{terminal: visibleAt(o.Out, o.Out)}
	if s.format == "" {
		s.format = Table
		if o.Batch {
			s.format = TSV
		}
	}
	s.Batch = s.format.machineReadable()
	if err := s.open(ctx); err != nil {
		return nil, errors.Join(err, s.db.Close())
	}
	return s, nil
}

// open makes the connection that statements run on.
func (s *shell) open(ctx context.Context) error {
	s.conn, s.txn = nil, sqlclient.Transaction{}
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", s.server.Addr, err)
	}
	if s.backend, err = backendOf(ctx, conn); err != nil {
		return errors.Join(fmt.Errorf("connect to %s: %w", s.server.Addr, err), conn.Close())
	}
	s.conn = conn
	return s.askMode(ctx)
}

// askMode learns in which SQL mode the session reads statements.
func (s *shell) askMode(ctx context.Context) error {
	var names string
	if err := s.conn.QueryRowContext(ctx, "SELECT @@sql_mode LIMIT 1").Scan(&names); err != nil {
		return pretty(err)
	}
	s.mode = syntax.ModeOf(names)
	return nil
}

// askDatabase learns the session's default database.
func (s *shell) askDatabase(ctx context.Context) error {
	var name sql.NullString
	err := s.conn.QueryRowContext(ctx, "SELECT DATABASE() LIMIT 1").Scan(&name)
	s.database = name.String
	return pretty(err)
}

func (s *shell) close() {
	if s.conn != nil {
		s.conn.Close()
	}
	s.db.Close()
}

// interact reads statements from the terminal.
func (s *shell) interact(ctx context.Context) (err error) {
	s.interactive, s.typing = true, true
	s.colors = os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	if err := s.greet(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.noTee(ctx, "")) }()
	defer s.takeInterrupts()()
	line, err := s.newEditor()
	if err != nil {
		s.printError(fmt.Errorf("history: %w", err))
	}
	for ctx.Err() == nil {
		text, err := line.Readline()
		switch {
		case errors.Is(err, readline.ErrInterrupt):
			s.sp = &splitter{delimiter: s.sp.delimiter}
			continue
		case errors.Is(err, io.EOF):
			fmt.Fprintln(s.out)
			return nil
		case err != nil:
			return err
		}
		s.sp.add(text + "\n")
		if s.drain(ctx, s.sp) {
			return nil
		}
	}
	return nil
}

// greet says what the session is connected to.
func (s *shell) greet(ctx context.Context) error {
	var version, user string
	if err := s.conn.QueryRowContext(ctx, "SELECT @@version, CURRENT_USER() LIMIT 1").Scan(&version, &user); err != nil {
		return pretty(err)
	}
	if err := s.askDatabase(ctx); err != nil {
		return err
	}
	_, err := fmt.Fprintf(s.out, "Connected to %s at %s as %s.\nEnd statements with ; or \\G. Type help for commands, \\q to quit.\n\n", version, s.server.Addr, user)
	return err
}

// drain runs the complete statements of an interactive session; it reports whether the user wants to leave.
func (s *shell) drain(ctx context.Context, sp *splitter) (quit bool) {
	for {
		before := sp.endMark()
		st, ok := sp.next(s.mode)
		if sp.endMark() != before && sp.endMark() != ";" {
			fmt.Fprintf(s.out, "Statements now end with %s (to undo: delimiter ;)\n", sp.endMark())
		}
		if !ok {
			return false
		}
		if st.command == quitCommand {
			return true
		}
		if err := s.runInteractive(ctx, st); err != nil {
			s.printError(err)
		}
		if st.command == "" {
			s.last = st.text + s.sp.endMark()
		}
	}
}

func (s *shell) printError(err error) {
	text := err.Error()
	if s.out.tee != nil {
		fmt.Fprintln(s.out.tee, text)
	}
	if isTerminal(s.Err) {
		text = visible(text)
	}
	if s.colors {
		text = errorColor + text + noColor
	}
	fmt.Fprintln(s.Err, text)
}

// runInteractive runs a statement that Ctrl-C ends. A connection that gets lost is made anew.
func (s *shell) runInteractive(ctx context.Context, st statement) error {
	if s.conn == nil {
		if err := s.open(ctx); err != nil {
			return err
		}
	}
	statement, done := s.interruptible(ctx)
	err := s.runStatement(statement, st)
	done()
	if !connectionLost(err) || ctx.Err() != nil {
		return err
	}
	s.conn.Close()
	if rerr := s.open(ctx); rerr != nil {
		return errors.Join(err, rerr)
	}
	s.database = s.server.DBName
	return fmt.Errorf("%w\nReconnected: this is a new session without the transaction, variables and database of the previous one", err)
}

func connectionLost(err error) bool {
	return errors.Is(err, mysql.ErrInvalidConn) || errors.Is(err, driver.ErrBadConn) || errors.Is(err, sql.ErrConnDone) ||
		errors.Is(err, context.Canceled)
}

// withRows are the first words of statements that answer with rows, or may.
var withRows = map[string]bool{
	"SELECT": true, "SHOW": true, "DESC": true, "DESCRIBE": true, "EXPLAIN": true, "WITH": true, "TABLE": true, "VALUES": true,
	"EXECUTE": true, "TRACE": true, "CHECKSUM": true, "CALL": true, "ANALYZE": true, "CHECK": true, "OPTIMIZE": true, "REPAIR": true, "ADMIN": true,
	"BACKUP": true, "RESTORE": true, "IMPORT": true, "SPLIT": true, "HELP": true,
}

// changesNames are the first words of statements after which there may be other databases, tables and columns.
var changesNames = map[string]bool{"CREATE": true, "ALTER": true, "DROP": true, "RENAME": true, "CALL": true, "IMPORT": true, "RESTORE": true, "SOURCE": true}

// runStatement runs a statement of the server or a command of the shell, and prints what it answers.
func (s *shell) runStatement(ctx context.Context, st statement) error {
	switch {
	case s.check != nil && st.command != "":
		return s.check.command(ctx, st)
	case s.check != nil:
		err := s.check.statement(ctx, st)
		s.succeeded++
		return err
	case st.command != "":
		return s.runCommand(ctx, st)
	}
	if err := s.dumpWarnings.collect(ctx, s.conn, st.text); err != nil {
		return err
	}
	err := s.execute(ctx, st)
	if err == nil {
		s.succeeded++
	}
	if !connectionLost(err) {
		if observed := s.txn.Observe(ctx, s.conn, st.first, err != nil); observed != nil {
			err = errors.Join(err, observed)
		}
	}
	switch {
	case err != nil || s.quiet || st.first == "SHOW":
	case s.Dump:
		s.dumpWarnings.pending = &st
	case !s.format.machineReadable() || withRows[st.first]:
		err = s.printWarnings(ctx)
	}
	if err == nil && (st.first == "EXECUTE" || strings.Contains(strings.ToLower(st.text), "sql_mode")) {
		err = errors.Join(s.dumpWarnings.collect(ctx, s.conn, ""), s.askMode(ctx)) // it may be another one now
	}
	if !s.interactive {
		return err
	}
	if changesNames[st.first] {
		s.names.invalidate()
	}
	if err == nil && (st.first == "USE" || st.first == "DROP" || st.first == "EXECUTE") {
		return s.askDatabase(ctx)
	}
	return err
}

func (s *shell) execute(ctx context.Context, st statement) error {
	start := time.Now()
	defer s.showElapsed(start)()
	defer allowLocalFiles(st, s.mode)()
	if !withRows[st.first] {
		res, err := s.conn.ExecContext(ctx, st.text)
		if err != nil {
			return pretty(err)
		}
		return s.printOK(res, time.Since(start))
	}
	rows, err := s.conn.QueryContext(ctx, st.text)
	if err != nil {
		return pretty(err)
	}
	defer rows.Close()
	for printed := false; ; start = time.Now() {
		shown, err := s.printRows(ctx, rows, st, start)
		if err != nil {
			return pretty(err)
		}
		printed = printed || shown
		if errors.Is(rows.Err(), errInterrupted) { // by skipRows, which has reported it
			return nil
		}
		if rows.NextResultSet() {
			continue
		}
		if err := rows.Err(); err != nil || printed || s.format.machineReadable() {
			return pretty(err)
		}
		_, err = fmt.Fprintf(s.out, "Query OK (%.2f sec)\n\n", time.Since(start).Seconds())
		return err
	}
}

// pretty prints a server's error as MySQL's client does.
func pretty(err error) error {
	var e *mysql.MySQLError
	if errors.As(err, &e) {
		return &serverError{e, 0}
	}
	return err
}

// serverError is an error of a statement, with its line in a script.
type serverError struct {
	*mysql.MySQLError
	line int
}

// Error implements error.
func (e *serverError) Error() string {
	place := ""
	if e.line > 0 {
		place = fmt.Sprintf(" at line %d", e.line)
	}
	return fmt.Sprintf("ERROR %d (%s)%s: %s", e.Number, e.SQLState[:], place, e.Message)
}

// Unwrap has errors.As find the driver's error.
func (e *serverError) Unwrap() error { return e.MySQLError }

// atLine names the line of a script that an error is about.
func atLine(err error, line int) error {
	var e *serverError
	if errors.As(err, &e) && e.line == 0 {
		e.line = line
	}
	return err
}

func (s *shell) printOK(res sql.Result, took time.Duration) error {
	if s.format.machineReadable() {
		return nil
	}
	n, err := res.RowsAffected()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.out, "Query OK, %s affected (%.2f sec)\n\n", plural(n), took.Seconds())
	return err
}

func plural(n int64) string {
	if n == 1 {
		return "1 row"
	}
	return fmt.Sprintf("%d rows", n)
}
