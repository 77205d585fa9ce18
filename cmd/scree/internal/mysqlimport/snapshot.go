package mysqlimport

import "golang.org/x/sync/errgroup"

// snapshot is a set of connections that all see the source as of one moment.
type snapshot struct {
	*operation
	// conns read the transactional tables, each in a transaction.
	conns []*session
	// holder reads the other tables, such as those of MyISAM. They have no snapshots, so it holds a read lock on them.
	holder *session

	transactional, held []*table
}

const (
	repeatableRead = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"
	beginSnapshot  = "START TRANSACTION WITH CONSISTENT SNAPSHOT"
)

// takeSnapshot blocks writes to the tables while it calls whileBlocked and begins a transaction on each of n connections.
func takeSnapshot(from *session, tables []*table, n int, whileBlocked func()) *snapshot {
	s := &snapshot{operation: from.operation, holder: from.open(shortLockWait)}
	for _, t := range tables {
		if t.transactional {
			s.transactional = append(s.transactional, t)
		} else {
			s.held = append(s.held, t)
		}
	}
	for range n {
		s.conns = append(s.conns, from.open(repeatableRead))
	}
	lock := from.open(shortLockWait)
	defer lock.close()
	s.blockWrites(lock)
	whileBlocked()
	for _, c := range s.conns {
		c.exec(beginSnapshot, "SAVEPOINT begun")
	}
	lock.exec("UNLOCK TABLES") // fails if the connection, and with it the lock, was lost
	return s
}

// takeScreeSnapshot is takeSnapshot for a Scree cluster, whose connections can share a timestamp, so that no write is blocked. It
// also returns the snapshot's position in the log.
func (m *migration) takeScreeSnapshot(tables []*table, n int) (*snapshot, position) {
	s := &snapshot{operation: &m.operation, holder: m.from.open(repeatableRead, beginSnapshot), transactional: tables}
	ts := s.holder.value("SELECT @@tidb_current_ts")
	for range n {
		conn := m.from.open(repeatableRead, "SET tidb_snapshot = "+quoteText(ts), beginSnapshot, "SAVEPOINT begun")
		s.conns = append(s.conns, conn)
	}
	return s, m.logEndOf(s.holder)
}

func (s *snapshot) close() {
	for _, c := range append(s.conns, s.holder) {
		c.close()
	}
}

// readTables calls read concurrently for each table, with a session that sees it as of the snapshot and has its own operation.
// reader identifies that session, and is at most len(s.conns). Locks are released as early as possible.
func (s *snapshot) readTables(read func(reader int, from *session, t *table)) {
	if s.err != nil {
		return
	}
	todo := make(chan *table, len(s.transactional))
	for _, t := range s.transactional {
		todo <- t
	}
	close(todo)
	g, ctx := errgroup.WithContext(s.ctx)
	for i, c := range append(s.conns, s.holder) {
		from := c.in(&operation{ctx: ctx})
		readOne := func(t *table) { from.step(t.String(), func() { read(i, from, t) }) }
		g.Go(func() error {
			if c == s.holder {
				for _, t := range s.held {
					readOne(t)
				}
				from.exec("UNLOCK TABLES")
				return from.err
			}
			for t := range todo {
				readOne(t)
				// This releases the table's metadata lock. DDL would wait for it, and all other statements behind the DDL.
				from.exec("ROLLBACK TO SAVEPOINT begun")
			}
			return from.err
		})
	}
	s.fail(g.Wait())
}
