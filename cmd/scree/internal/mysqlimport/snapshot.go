package mysqlimport

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/sqlclient"
)

// snapshot is a set of connections that all see the source as of one moment.
type snapshot struct {
	// conns read the transactional tables, each in a transaction.
	conns []*sql.Conn
	// holder reads the other tables, such as those of MyISAM. They have no snapshots, so it holds a read lock on them.
	holder *sql.Conn

	transactional, held []*table
}

const (
	repeatableRead = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"
	beginSnapshot  = "START TRANSACTION WITH CONSISTENT SNAPSHOT"
)

// takeSnapshot blocks writes to the tables while it calls whileBlocked and begins a transaction on each of n connections.
func takeSnapshot(ctx context.Context, from *server, tables []*table, n int, whileBlocked func() error) (_ *snapshot, err error) {
	s := new(snapshot)
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	for _, t := range tables {
		if t.transactional {
			s.transactional = append(s.transactional, t)
		} else {
			s.held = append(s.held, t)
		}
	}
	for range n {
		c, err := from.open(ctx, repeatableRead)
		if err != nil {
			return nil, err
		}
		s.conns = append(s.conns, c)
	}
	if s.holder, err = from.open(ctx, shortLockWait); err != nil {
		return nil, err
	}
	lock, err := from.open(ctx, shortLockWait)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := s.blockWrites(ctx, lock); err != nil {
		return nil, err
	}
	if err := whileBlocked(); err != nil {
		return nil, err
	}
	for _, c := range s.conns {
		if err := sqlclient.Exec(ctx, c, beginSnapshot, "SAVEPOINT begun"); err != nil {
			return nil, err
		}
	}
	return s, sqlclient.Exec(ctx, lock, "UNLOCK TABLES") // fails if the connection, and with it the lock, was lost
}

func (s *snapshot) close() {
	closeAll(s.conns)
	if s.holder != nil {
		s.holder.Close()
	}
}

func closeAll(conns []*sql.Conn) {
	for _, c := range conns {
		c.Close()
	}
}

// readTables calls read concurrently for each table, with a connection that sees it as of the snapshot. reader identifies that
// connection, and is at most len(s.conns). Locks are released as early as possible.
func (s *snapshot) readTables(
	ctx context.Context, read func(ctx context.Context, reader int, from *sql.Conn, t *table) error,
) error {
	todo := make(chan *table, len(s.transactional))
	for _, t := range s.transactional {
		todo <- t
	}
	close(todo)
	g, ctx := errgroup.WithContext(ctx)
	for i, c := range slices.Concat(s.conns, []*sql.Conn{s.holder}) {
		readOne := func(t *table) error {
			if err := read(ctx, i, c, t); err != nil {
				return fmt.Errorf("%s: %w", t, err)
			}
			return nil
		}
		g.Go(func() error {
			if c == s.holder {
				for _, t := range s.held {
					if err := readOne(t); err != nil {
						return err
					}
				}
				return sqlclient.Exec(ctx, c, "UNLOCK TABLES")
			}
			for t := range todo {
				if err := readOne(t); err != nil {
					return err
				}
				// This releases the table's metadata lock. DDL would wait for it, and all other statements behind the DDL.
				if err := sqlclient.Exec(ctx, c, "ROLLBACK TO SAVEPOINT begun"); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return g.Wait()
}
