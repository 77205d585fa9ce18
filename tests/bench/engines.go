package main

import (
	"bufio"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/tpch"
)

// screeEngine is a Scree cluster that is queried over one connection.
type screeEngine struct {
	server
	database string
	db       *sql.DB
	conn     *sql.Conn
}

func newScreeEngine(o *options, database, dir string) (*screeEngine, error) {
	s, err := newScree(o.scree, dir, o.analytics.configArgs()...)
	return &screeEngine{server: s, database: database}, err
}

func (s *screeEngine) pids() []int { return []int{s.pid()} }

func (s *screeEngine) members() (members []member) {
	switch server := s.server.(type) {
	case *process:
		members = append(members, server.member())
	case *deployment:
		for _, p := range server.processes() {
			members = append(members, p.member())
		}
	}
	return members
}

func (s *screeEngine) start(ctx context.Context) (err error) {
	if err := s.server.start(); err != nil {
		return err
	}
	if s.db, err = connect(ctx, s.server); err != nil {
		return errors.Join(err, s.server.stop())
	}
	if s.conn, err = s.db.Conn(ctx); err != nil {
		return err
	}
	// Use standard SQL quoting and concatenation, and allow a space after function names.
	for _, text := range []string{"CREATE DATABASE IF NOT EXISTS " + s.database, "USE " + s.database,
		"SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,IGNORE_SPACE'"} {
		if _, err := s.conn.ExecContext(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

func (s *screeEngine) stop() error {
	return errors.Join(s.conn.Close(), s.db.Close(), s.server.stop())
}

func (s *screeEngine) load(ctx context.Context, of *querySet, rows func() (rowFiles, error)) (bool, error) {
	if _, err := s.conn.ExecContext(ctx, "SELECT 1 FROM loaded"); err == nil {
		return false, nil
	}
	files, err := rows()
	if err != nil {
		return false, err
	}
	for _, text := range append([]string{"DROP DATABASE " + s.database, "CREATE DATABASE " + s.database,
		"USE " + s.database}, of.schema...) {
		if _, err := s.conn.ExecContext(ctx, text); err != nil {
			return false, fmt.Errorf("%s: %w", text, err)
		}
	}
	if err := s.checkCollations(ctx); err != nil {
		return false, err
	}
	g, limited := errgroup.WithContext(ctx)
	g.SetLimit(runtime.NumCPU())
	for _, table := range of.tables() {
		g.Go(func() error { return s.loadTable(limited, table, files.path(table)) })
	}
	if err := g.Wait(); err != nil {
		return false, err
	}
	_, err = s.conn.ExecContext(ctx, "CREATE TABLE loaded (version INT)")
	return true, err
}

// checkCollations fails unless all text columns have the collation that the figures are reported for.
func (s *screeEngine) checkCollations(ctx context.Context) error {
	others, err := s.answer(ctx, "SELECT table_name, column_name, collation_name FROM information_schema.columns "+
		"WHERE table_schema = DATABASE() AND collation_name <> '"+mysqlCollation+"'")
	if err == nil && len(others) > 0 {
		err = fmt.Errorf("a column does not have the collation %s: %s", mysqlCollation, others[0])
	}
	return err
}

func (s *screeEngine) loadTable(ctx context.Context, table, file string) error {
	mysql.RegisterLocalFile(file)
	defer mysql.DeregisterLocalFile(file)
	name := s.database + "." + table
	if _, err := s.db.ExecContext(ctx, fmt.Sprintf(`LOAD DATA LOCAL INFILE '%s' INTO TABLE %s FIELDS TERMINATED BY '|'`,
		file, name)); err != nil {
		return fmt.Errorf("load %s: %w", table, err)
	}
	analyzed := fmt.Sprintf("SHOW STATS_HEALTHY WHERE Db_name = '%s' AND Table_name = '%s'", s.database, table)
	if err := s.db.QueryRowContext(ctx, analyzed).Scan(new(any), new(any), new(any), new(any)); !errors.Is(err, sql.ErrNoRows) {
		return err // a large load has computed the statistics itself
	}
	if _, err := s.db.ExecContext(ctx, "ANALYZE TABLE "+name); err != nil {
		return fmt.Errorf("analyze %s: %w", table, err)
	}
	return nil
}

func (s *screeEngine) query(ctx context.Context, text string) error {
	_, err := s.answer(ctx, text)
	return err
}

func (s *screeEngine) answer(ctx context.Context, text string) ([]string, error) {
	return tpch.Rows(ctx, s.conn, text)
}

func (s *screeEngine) collatedAnswer(ctx context.Context, text string) ([]string, error) {
	return s.answer(ctx, text)
}

// duckDB drives the program in tools/duckdb.
type duckDB struct {
	binary, file string
	spellings    map[string]string // replacements of whole queries
	cmd          *exec.Cmd
	in           io.WriteCloser
	out          *bufio.Reader
	// second, if set before start, becomes another connection to the same process. Only its query and answer methods are valid.
	second *duckDB
}

func (d *duckDB) name() string { return "DuckDB" }
func (d *duckDB) pids() []int  { return []int{d.cmd.Process.Pid} }

func (d *duckDB) members() []member {
	return []member{{name: d.name(), data: d.file, pid: d.cmd.Process.Pid}}
}

func (d *duckDB) start(ctx context.Context) (err error) {
	d.cmd = exec.Command(d.binary, "-file", d.file)
	d.cmd.Stderr = os.Stderr
	if d.in, err = d.cmd.StdinPipe(); err != nil {
		return err
	}
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	d.out = bufio.NewReader(out)
	if d.second != nil {
		statements, in, err := os.Pipe()
		if err != nil {
			return err
		}
		defer statements.Close()
		out, replies, err := os.Pipe()
		if err != nil {
			return errors.Join(err, in.Close())
		}
		defer replies.Close()
		d.second.in, d.second.out = in, bufio.NewReader(out)
		d.cmd.Args, d.cmd.ExtraFiles = append(d.cmd.Args, "-second"), []*os.File{statements, replies}
	}
	if err := d.cmd.Start(); err != nil {
		return err
	}
	return errors.Join(d.query(ctx, fmt.Sprintf("SET threads = %d", runtime.NumCPU())),
		d.query(ctx, "SET default_null_order = 'nulls_first_on_asc_last_on_desc'"))
}

func (d *duckDB) stop() (err error) {
	if d.second != nil {
		err = d.second.in.Close()
	}
	return errors.Join(err, d.in.Close(), d.cmd.Wait())
}

// keyClause matches primary and secondary keys. They are removed for DuckDB, which would index them; its own TPC-H schema has none.
var keyClause = regexp.MustCompile(`(?i),\s*(?:PRIMARY KEY|KEY \w+) \([^)]*\)| PRIMARY KEY`)

func (d *duckDB) load(ctx context.Context, s *querySet, rows func() (rowFiles, error)) (bool, error) {
	if err := d.query(ctx, "SELECT 1 FROM loaded"); err == nil {
		return false, nil
	}
	files, err := rows()
	if err != nil {
		return false, err
	}
	var statements []string
	for _, ddl := range s.schema {
		statements = append(statements, keyClause.ReplaceAllString(ddl, ""))
	}
	for _, table := range s.tables() {
		statements = append(statements, fmt.Sprintf("COPY %s FROM '%s' (FORMAT csv, DELIMITER '|', HEADER false, QUOTE '', "+
			"ESCAPE '', NULL '\\N')", table, files.path(table)))
	}
	for _, text := range append(statements, "CHECKPOINT", "CREATE TABLE loaded (version INT)") {
		if err := d.query(ctx, text); err != nil {
			return false, fmt.Errorf("%s: %w", text, err)
		}
	}
	return true, nil
}

// dateSum matches MySQL's date arithmetic in the TPC-H queries.
var dateSum = regexp.MustCompile(`DATE_(ADD|SUB)\(('[^']*'), (INTERVAL \d+ \w+)\)`)

func (d *duckDB) query(_ context.Context, text string) error {
	_, err := d.send("", text)
	return err
}

func (d *duckDB) answer(_ context.Context, text string) ([]string, error) {
	return d.send("rows ", text)
}

// likeCondition matches a LIKE of a column and a literal.
var likeCondition = regexp.MustCompile(`(?i)([\w.]+)\s+(NOT\s+)?I?LIKE\s+('[^']*')`)

// collatedAnswer compares text by the Unicode Collation Algorithm, without case and accents. Timed queries compare bytes, which is
// DuckDB's default. Its LIKE ignores the default collation.
func (d *duckDB) collatedAnswer(ctx context.Context, text string) ([]string, error) {
	if err := d.query(ctx, "SET default_collation = 'nocase.noaccent.en_us'"); err != nil {
		return nil, err
	}
	text = likeCondition.ReplaceAllString(cmp.Or(d.spellings[text], text), "strip_accents($1) ${2}ILIKE strip_accents($3)")
	rows, err := d.answer(ctx, text)
	return rows, errors.Join(err, d.query(ctx, "RESET default_collation"))
}

// send writes a statement to the process as one line and reads the reply. The prefix "rows " requests the result rows.
func (d *duckDB) send(prefix, text string) ([]string, error) {
	text = dateSum.ReplaceAllStringFunc(cmp.Or(d.spellings[text], text), func(call string) string {
		m := dateSum.FindStringSubmatch(call)
		return "(DATE " + m[2] + map[string]string{"ADD": " + ", "SUB": " - "}[m[1]] + m[3] + ")"
	})
	if _, err := fmt.Fprintln(d.in, prefix+strings.Join(strings.Fields(text), " ")); err != nil {
		return nil, err
	}
	var rows []string
	for {
		line, err := d.out.ReadString('\n')
		if err != nil {
			return nil, err
		}
		line = strings.TrimSuffix(line, "\n")
		switch kind, rest, _ := strings.Cut(line, " "); kind {
		case "row":
			rows = append(rows, rest)
		case "ok":
			return rows, nil
		default:
			return nil, errors.New(rest)
		}
	}
}
