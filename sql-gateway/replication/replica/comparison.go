package replica

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
	driver "github.com/go-sql-driver/mysql"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
)

// comparison reads the checksums of a table at a common log position. The source is scanned at once, so that its snapshot does not
// stay open while the channel catches up. The cluster is scanned when the channel has reached the position of that snapshot.
//
// Each scan has a goroutine, which sets source and end, or cluster, before it sends its result.
type comparison struct {
	name    schema.TableName
	table   tablediff.Table
	started time.Time
	ctx     context.Context
	cancel  context.CancelFunc

	// at is the position of the source's snapshot. Unless exact is set, that may lack the last transactions before it.
	at             Position
	exact, reached bool
	lockErr        error
	// end is the end of the source's log after its scan. DDL for the table before that position cancels the comparison.
	end             Position
	source, cluster *tablediff.Checksum

	results   chan error
	remaining int // scans without a result
	err       error
}

// startComparison starts to scan the source. A failure sets err. lock allows blocking the table's writers for an exact position.
func startComparison(ctx context.Context, ch *Channel, name schema.TableName, lock bool, now time.Time) *comparison {
	c := &comparison{name: name, started: now, results: make(chan error, 2), remaining: 2}
	c.ctx, c.cancel = context.WithCancel(ctx)
	if err := c.scanSource(ch, lock); err != nil {
		c.err = fmt.Errorf("cannot read the source, where the user %s needs SELECT, REPLICATION CLIENT and two more connections: %w",
			ch.User, err)
	}
	return c
}

func (c *comparison) scanSource(ch *Channel, lock bool) (err error) {
	catalog := connect(c.ctx, ch)
	catalog.query(catalogSettings)
	defer func() {
		if err != nil {
			catalog.Close()
		}
	}()
	t, err := catalog.Table(c.name.DB, c.name.Name)
	if t == nil {
		return cmp.Or(err, errors.New("it has no such table now"))
	}
	c.table = *t
	c.table.Columns = slices.DeleteFunc(t.Columns, func(col tablediff.Column) bool { return col.Generated && !col.Stored })
	config := driver.NewConfig()
	config.User, config.Passwd, config.Net, config.Addr, config.TLS = ch.User, ch.Password, "tcp", ch.Addr(), tlsOf(ch)
	config.Timeout, config.ReadTimeout = connectTimeout, readTimeout(ch)
	conn, err := c.connect(config)
	if err != nil {
		return err
	}
	if err := c.openSnapshot(catalog, conn, lock); err != nil {
		return err
	}
	c.scan(conn, func() (err error) {
		defer catalog.Close()
		if err = c.readSource(catalog, conn); err == nil {
			c.end, err = catalog.End()
		}
		return err
	})
	return nil
}

// readSource reads the source's checksum. DDL would wait for that scan, and all clients of the table behind the DDL. So the scan is
// abandoned as soon as a probe cannot open the table.
func (c *comparison) readSource(catalog *sourceConn, conn *sql.Conn) error {
	g, ctx := errgroup.WithContext(c.ctx)
	scanning, stop := context.WithCancel(ctx)
	defer stop()
	g.Go(func() error {
		for clock.Sleep(scanning, time.Second) == nil {
			if catalog.query("SELECT 1 FROM " + c.table.QuotedName() + " LIMIT 0"); catalog.err != nil {
				return fmt.Errorf("the scan was abandoned, because it may block other clients of the source: %w", catalog.err)
			}
		}
		return nil
	})
	sum, err := tablediff.ReadChecksum(ctx, conn, c.table)
	c.source = sum
	stop()
	return cmp.Or(g.Wait(), err)
}

const (
	repeatableRead = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"
	beginSnapshot  = "START TRANSACTION WITH CONSISTENT SNAPSHOT"
)

// openSnapshot begins a transaction on conn and finds its position. MariaDB reports that. At MySQL it is the end of the log only if
// the table is locked meanwhile. A table of an engine without snapshots stays locked until catalog is closed.
func (c *comparison) openSnapshot(catalog *sourceConn, conn *sql.Conn, lock bool) (err error) {
	_, options, _ := strings.Cut(c.table.Definition, "\n)")
	hasSnapshots := strings.Contains(options, " ENGINE=InnoDB")
	reportsPosition := hasSnapshots && parseVersion(catalog.conn.GetServerVersion()).MariaDB
	if lock = lock && !reportsPosition; lock {
		_, c.lockErr = catalog.conn.Execute("LOCK TABLES " + c.table.QuotedName() + " READ")
		if hasSnapshots && sourceCode(c.lockErr) == binlog.ER_LOCK_WAIT_TIMEOUT { // overlapping writers starve a read lock
			_, c.lockErr = catalog.conn.Execute("LOCK TABLES " + c.table.QuotedName() + " WRITE")
		}
	}
	c.exact = reportsPosition || lock && c.lockErr == nil
	if _, err := conn.ExecContext(c.ctx, beginSnapshot); err != nil {
		return err
	}
	if reportsPosition {
		var name string
		return cmp.Or(conn.QueryRowContext(c.ctx, "SHOW STATUS LIKE 'binlog_snapshot_file'").Scan(&name, &c.at.File),
			conn.QueryRowContext(c.ctx, "SHOW STATUS LIKE 'binlog_snapshot_position'").Scan(&name, &c.at.Pos))
	}
	if c.at, err = catalog.End(); err == nil && hasSnapshots {
		_, err = catalog.conn.Execute("UNLOCK TABLES")
	}
	return err
}

// scanCluster opens a snapshot of the cluster, and starts to scan the table in the database db. A failure sets err.
func (c *comparison) scanCluster(gateway *driver.Config, db string) {
	conn, err := c.connect(gateway)
	if err == nil {
		_, err = conn.ExecContext(c.ctx, beginSnapshot)
	}
	if err != nil {
		c.scanEnded(err)
		return
	}
	c.scan(conn, func() (err error) {
		c.cluster, err = tablediff.ReadChecksum(c.ctx, conn, tablediff.Table{DB: db, Name: c.name.Name, Columns: c.table.Columns})
		return err
	})
}

// connect opens a connection for a checksum. It is closed at the latest when the comparison is cancelled.
func (c *comparison) connect(config *driver.Config) (*sql.Conn, error) {
	config.Logger = &driver.NopLogger{} // errors are returned
	pool, err := sqlclient.Portable.Open(config)
	if err != nil {
		return nil, err
	}
	pool.SetMaxIdleConns(0)
	conn, err := pool.Conn(c.ctx)
	if err != nil {
		return nil, errors.Join(err, pool.Close())
	}
	context.AfterFunc(c.ctx, func() {
		conn.Close() // it waits for the scan
		pool.Close()
	})
	for _, text := range append([]string{catalogSettings, repeatableRead}, sessionSettings...) {
		_, err := conn.ExecContext(c.ctx, text)
		if err != nil && !errors.Is(err, &driver.MySQLError{Number: binlog.ER_UNKNOWN_SYSTEM_VARIABLE}) {
			return nil, err
		}
	}
	return conn, nil
}

// scan calls read in a goroutine, and then closes conn to release its snapshot and metadata lock.
func (c *comparison) scan(conn *sql.Conn, read func() error) {
	go func() {
		defer conn.Close()
		c.results <- executor.Guarded(read)
	}()
}

func (c *comparison) scanEnded(err error) { c.remaining, c.err = c.remaining-1, cmp.Or(c.err, err) }

// repeats reports whether both sides have the same checksums as in an earlier comparison.
func (c *comparison) repeats(earlier *comparison) bool {
	return c.source.Compare(earlier.source, nil) == nil && c.cluster.Compare(earlier.cluster, nil) == nil
}
