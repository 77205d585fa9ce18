package main

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"

	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

// sqlEngine is a database that -changing measures.
type sqlEngine interface {
	name() string
	start(ctx context.Context) error
	stop() error
	// query runs a statement and discards its rows. answer returns them in the format of tpch.Rows.
	query(ctx context.Context, text string) error
	answer(ctx context.Context, text string) ([]string, error)
}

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

func (s *screeEngine) processes() []*process {
	if d, ok := s.server.(*deployment); ok {
		return d.processes()
	}
	return []*process{s.server.(*process)}
}

func (s *screeEngine) members() (members []member) {
	for _, p := range s.processes() {
		members = append(members, p.member())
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
		"SET sql_mode = '" + sets.StandardSQL + "'"} {
		if _, err := s.conn.ExecContext(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

func (s *screeEngine) stop() error {
	return errors.Join(s.conn.Close(), s.db.Close(), s.server.stop())
}

// load loads a set, unless it is loaded already.
func (s *screeEngine) load(ctx context.Context, set *sets.Set, rows func() (sets.Files, error)) error {
	if loaded, err := set.Loaded(ctx, s.db); loaded || err != nil {
		return err
	}
	files, err := rows()
	if err != nil {
		return err
	}
	return errors.Join(set.Load(ctx, s.db, files, new(atomic.Int64)), s.checkCollations(ctx))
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

func (s *screeEngine) query(ctx context.Context, text string) error {
	_, err := s.answer(ctx, text)
	return err
}

func (s *screeEngine) answer(ctx context.Context, text string) ([]string, error) {
	return tpch.Rows(ctx, s.conn, text)
}

// duckDB drives the program in tools/duckdb. -changing needs two connections, and DuckDB's own program has one.
type duckDB struct {
	binary, file string
	cmd          *exec.Cmd
	in           io.WriteCloser
	out          *bufio.Reader
	// second, if set before start, becomes another connection to the same process. Only its query and answer methods are valid.
	second *duckDB
}

func (d *duckDB) name() string { return "DuckDB" }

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

func (d *duckDB) load(ctx context.Context, set *sets.Set, rows func() (sets.Files, error)) error {
	files, err := rows()
	if err != nil {
		return err
	}
	for _, text := range set.DuckDBLoad(files) {
		if err := d.query(ctx, text); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return nil
}

func (d *duckDB) query(_ context.Context, text string) error {
	_, err := d.send("", text)
	return err
}

func (d *duckDB) answer(_ context.Context, text string) ([]string, error) {
	return d.send("rows ", text)
}

// send writes a statement to the process as one line and reads the reply. The prefix "rows " requests the result rows.
func (d *duckDB) send(prefix, text string) ([]string, error) {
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
