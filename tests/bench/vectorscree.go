package main

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/go-sql-driver/mysql"
)

// screeVectors is a deployment with a table that has a vector index.
type screeVectors struct {
	*deployedEngine
	set    *vectorSet
	search *sql.Stmt
}

func startScreeVectors(ctx context.Context, o *options, dir string, set *vectorSet) (*screeVectors, error) {
	d, err := deploymentIn(o, o.topology, dir)
	if err != nil {
		return nil, err
	}
	s, err := d.deploy(ctx, "vectors")
	if err != nil {
		return nil, err
	}
	if err := d.awaitStores(ctx); err != nil {
		return nil, s.discard(err)
	}
	return &screeVectors{deployedEngine: s, set: set}, nil
}

func (s *screeVectors) efforts() []int {
	return []int{10, 20, 30, 35, 40, 50, 60, 70, 85, 100, 125, 150, 200, 300, 400, 800}
}

func (s *screeVectors) metric() string {
	if s.set.cosine {
		return "cosine"
	}
	return "euclidean"
}

// load ends when every store has indexed all rows.
func (s *screeVectors) load(ctx context.Context) error {
	rows, w := io.Pipe()
	defer rows.Close()
	go func() { w.CloseWithError(s.writeRows(w)) }()
	mysql.RegisterReaderHandler("vectors", func() io.Reader { return rows })
	defer mysql.DeregisterReaderHandler("vectors")
	_, err := s.conn.ExecContext(ctx, fmt.Sprintf("DROP TABLE IF EXISTS items; "+
		"CREATE TABLE items (id INT PRIMARY KEY, tag INT NOT NULL, e VECTOR(%d) NOT NULL, VECTOR INDEX (e) DISTANCE=%s); "+
		"LOAD DATA LOCAL INFILE 'Reader::vectors' INTO TABLE items CHARACTER SET binary", s.set.dimensions(), s.metric()))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	for indexed := 0; err == nil && indexed < s.cluster.stores()*len(s.set.rows); {
		time.Sleep(time.Second / 2)
		err = s.conn.QueryRowContext(ctx,
			"SELECT COALESCE(SUM(indexed_vectors), 0) FROM information_schema.columnar_replicas").Scan(&indexed)
	}
	return err
}

func (s *screeVectors) warm(ctx context.Context) error { return s.cluster.settle(ctx) }

func (s *screeVectors) close() error { return errors.Join(s.cluster.crashed(), s.stop()) }

// writeRows writes the rows in the default format of LOAD DATA.
func (s *screeVectors) writeRows(w io.Writer) error {
	out := bufio.NewWriterSize(w, 1<<16)
	var line []byte
	for id, row := range s.set.rows {
		line = append(strconv.AppendInt(line[:0], int64(id), 10), '\t')
		line = append(strconv.AppendInt(line, int64(s.set.tags[id]), 10), '\t')
		for _, b := range row {
			if b == '\t' || b == '\n' || b == '\\' {
				line = append(line, '\\')
			}
			line = append(line, b)
		}
		if _, err := out.Write(append(line, '\n')); err != nil {
			return err
		}
	}
	return out.Flush()
}

// searcher searches without the index if effort is 0.
func (s *screeVectors) searcher(ctx context.Context, where string, effort int) (func(query []byte) ([]int, error), error) {
	if s.search != nil {
		if err := s.search.Close(); err != nil {
			return nil, err
		}
	}
	_, err := s.conn.ExecContext(ctx, fmt.Sprint("SET scree_vector_search_effort = ", max(effort, 1)))
	if err != nil {
		return nil, err
	}
	if effort == 0 {
		where = "IGNORE INDEX (e) " + where
	}
	s.search, err = s.conn.PrepareContext(ctx,
		fmt.Sprintf("SELECT id FROM items %s ORDER BY VEC_DISTANCE_%s(e, ?) LIMIT %d", where, s.metric(), neighbours))
	return func(query []byte) (ids []int, err error) {
		rows, err := s.search.QueryContext(ctx, query)
		if err != nil {
			return nil, err
		}
		defer rows.Close()
		for rows.Next() {
			var id int
			if err := rows.Scan(&id); err != nil {
				return nil, err
			}
			ids = append(ids, id)
		}
		return ids, rows.Err()
	}, err
}

func (s *screeVectors) mover(ctx context.Context) (move func(id int) error, lastID int, err error) {
	remove, err := s.db.PrepareContext(ctx, "DELETE FROM "+s.database+".items WHERE id = ?")
	if err != nil {
		return nil, 0, err
	}
	add, err := s.db.PrepareContext(ctx, "INSERT INTO "+s.database+".items VALUES (?, ?, ?)")
	if err == nil {
		err = s.conn.QueryRowContext(ctx, "SELECT MAX(id) FROM items").Scan(&lastID)
	}
	return func(id int) error {
		row := s.set.origin(id)
		_, err := remove.ExecContext(ctx, s.set.predecessor(id))
		if err == nil {
			_, err = add.ExecContext(ctx, id, s.set.tags[row], s.set.rows[row])
		}
		return err
	}, lastID, err
}

func (s *screeVectors) cpu() (time.Duration, error) { return s.cluster.cpu() }
