package operator

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// pt-online-schema-change copies tables with a simple and a composite key in chunks, and loses no write.
func (c *cluster) testPerconaSchemaChange(t *testing.T) {
	for _, table := range [][2]string{{"simple", "id"}, {"composite", "g, id"}} {
		t.Run(table[0], func(t *testing.T) {
			c.fill(t, table[0], table[1])
			var out string
			c.besideWriters(t, table[0], func() {
				out = c.run(t, "pt-online-schema-change --no-version-check --recursion-method=none --execute --statistics DSN,D=test,t="+
					table[0], "--alter", "ADD added INT")
			})
			chunks := regexp.MustCompile(`# INSERT +(\d+)`).FindStringSubmatch(out)
			require.NotNil(t, chunks, out)
			require.NotEqual(t, "1", chunks[1], out)
			t.Logf("%s chunks", chunks[1])
		})
	}
}

// gh-ost changes a table and loses no write.
func (c *cluster) testGhost(t *testing.T) {
	if *ghost == "" {
		t.Skip("needs -gh-ost")
	}
	c.fill(t, "ghost", "id")
	c.besideWriters(t, "ghost", func() {
		c.run(t, *ghost+" --host HOST --port PORT --user USER --password PASSWORD --database test --table ghost --allow-on-master "+
			"--assume-master-host HOST:PORT --assume-rbr --ok-to-drop-table --serve-socket-file gh-ost.sock --execute",
			"--alter", "ADD added INT")
	})
}

// A table is changed by gh-ost's method, and no write is lost: chunks are copied to a shadow table, the binary log is applied to
// it, and a RENAME TABLE waits behind LOCK TABLES. This test does not need the program.
func (c *cluster) testCutOver(t *testing.T) {
	c.fill(t, "moved", "id")
	c.exec(t, "CREATE TABLE shadow LIKE moved", "ALTER TABLE shadow ADD added INT", "CREATE TABLE marks (n INT PRIMARY KEY)")
	c.besideWriters(t, "moved", func() {
		f := c.follow(t)
		last, err := strconv.Atoi(c.value(t, "SELECT MAX(id) FROM moved"))
		require.NoError(t, err)
		const chunk = 1000
		for from := 0; from <= last; from += chunk {
			c.exec(t, fmt.Sprintf(`INSERT IGNORE INTO shadow (g, id, v, at, pad) (SELECT g, id, v, at, pad FROM moved FORCE INDEX (PRIMARY)
				WHERE id >= %d AND id < %d LOCK IN SHARE MODE)`, from, from+chunk))
			for _, event := range f.events.DumpEvents() {
				f.apply(event)
			}
		}
		f.catchUp()
		c.cutOver(t, f)
	})
}

func (c *cluster) cutOver(t *testing.T, f *follower) {
	connect := func() (*sql.Conn, func(string)) {
		conn := sqltest.Connect(t, c.gateways[0])
		return conn, func(statement string) {
			sqltest.Exec(t, conn, statement)
		}
	}
	_, locker := connect()
	renamer, _ := connect()
	id := sqltest.Value[int64](t, renamer, "SELECT CONNECTION_ID()")
	await := func(query string) {
		require.Eventually(t, func() bool { return c.gateways[0].QueryRow(query, id).Scan(new(int64)) == nil },
			launch.Patience, pollInterval, query)
	}

	c.exec(t, "CREATE TABLE retired (id INT PRIMARY KEY)")
	locker("LOCK TABLES moved WRITE, retired WRITE")
	f.catchUp()
	renamed := make(chan error, 1)
	go func() {
		_, err := renamer.ExecContext(t.Context(), "RENAME TABLE moved TO retired, shadow TO moved")
		renamed <- err
	}()
	await("SELECT id FROM information_schema.processlist WHERE id = ? AND state LIKE '%metadata lock%' AND info LIKE '%rename%'")
	locker("DROP TABLE retired")
	await(`SELECT t.thread_id FROM performance_schema.metadata_locks m JOIN performance_schema.threads t
		ON t.thread_id = m.owner_thread_id
		WHERE object_type = 'TABLE' AND object_name = 'moved' AND lock_type = 'EXCLUSIVE' AND lock_status = 'PENDING'
		AND processlist_id = ?`)
	locker("UNLOCK TABLES")
	require.NoError(t, <-renamed)
}

// follower applies the changes of the table moved to the table shadow.
type follower struct {
	t            *testing.T
	c            *cluster
	events       *replication.BinlogStreamer
	marked, seen int // the rows of the table marks that were written, and received
}

func (c *cluster) follow(t *testing.T) *follower {
	var at mysql.Position
	var unused any
	require.NoError(t, c.gateways[0].QueryRow("SHOW MASTER STATUS").Scan(&at.Name, &at.Pos, &unused, &unused, &unused))
	port, err := strconv.ParseUint(c.port, 10, 16)
	require.NoError(t, err)
	syncer := replication.NewBinlogSyncer(replication.BinlogSyncerConfig{
		ServerID: 99, Flavor: "mysql", Host: c.host, Port: uint16(port), User: user, Password: password,
		TimestampStringLocation: time.UTC, Logger: slog.New(slog.DiscardHandler),
	})
	t.Cleanup(syncer.Close)
	events, err := syncer.StartSync(at)
	require.NoError(t, err)
	return &follower{t: t, c: c, events: events}
}

// catchUp applies all changes that are committed by now.
func (f *follower) catchUp() {
	f.marked++
	f.c.exec(f.t, fmt.Sprintf("INSERT INTO marks VALUES (%d)", f.marked))
	for f.seen < f.marked {
		ctx, cancel := context.WithTimeout(f.t.Context(), launch.Patience)
		event, err := f.events.GetEvent(ctx)
		cancel()
		require.NoError(f.t, err)
		f.apply(event)
	}
}

func (f *follower) apply(event *replication.BinlogEvent) {
	change, ok := event.Event.(*replication.RowsEvent)
	if ok && string(change.Table.Table) == "marks" {
		f.seen++
	}
	if !ok || string(change.Table.Table) != "moved" {
		return
	}
	for i, row := range change.Rows {
		var err error
		switch kind := event.Header.EventType; {
		case kind == replication.DELETE_ROWS_EVENTv2:
			_, err = f.c.gateways[0].Exec("DELETE FROM shadow WHERE id = ?", row[1])
		case kind == replication.WRITE_ROWS_EVENTv2 || i%2 == 1: // an update has the old row and the new one
			_, err = f.c.gateways[0].Exec(
				"REPLACE INTO shadow (g, id, v, at, pad) VALUES (?, ?, ?, CONVERT_TZ(?, '+00:00', @@time_zone), ?)", row...)
		}
		require.NoError(f.t, err)
	}
}
