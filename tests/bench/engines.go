package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/scree-db/scree/internal/bench/sets"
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
