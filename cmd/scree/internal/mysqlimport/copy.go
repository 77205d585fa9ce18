package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/sqlclient"
)

// Options configures Copy, CatchUp, Verify and Switch.
type Options struct {
	Source *Source
	// Server is a gateway of the target cluster. It must not name a default database.
	Server *mysql.Config
	// Connections is the number of transactional tables that are copied concurrently.
	Connections int
	// Users also copies accounts and their privileges.
	Users bool
	// Follow makes the cluster replicate from the source's binary log after the copy.
	Follow bool
	// EventWait is how long Switch waits for the running events of a source that is Scree, before it makes that read-only.
	EventWait time.Duration
	// Progress receives the bytes copied so far and the estimated total. It is called concurrently.
	Progress func(done, total int64)
}

// migration is an operation on a source and a cluster.
type migration struct {
	operation
	Options
	// from and to are for short statements that leave no lock or transaction behind.
	from, to  *session
	databases []string
	// disconnected is when a channel was first seen without a connection. It is zero while the channel has one.
	disconnected time.Time
}

// begin connects to the cluster and to the source, and finds the databases to migrate. The caller disconnects.
func begin(ctx context.Context, o Options) *migration {
	m := &migration{operation: operation{ctx: ctx}, Options: o}
	m.to = m.connect(new(server), o.Server, sqlclient.Tool)
	m.from = o.Source.connect(&m.operation)
	m.databases = o.Source.databases(m.from)
	return m
}

func (m *migration) disconnect() {
	m.from.disconnect()
	m.to.disconnect()
}

// Result summarizes a copy.
type Result struct {
	Databases []string
	Tables    int
	Rows      int64
	// Problems lists what the cluster lacks or has differently, such as a view or an account, each with the reason. The copy is
	// complete only if there are none.
	Problems []string
	// Notes are sentences about what was left out by design, or affected the source.
	Notes   []string
	Channel string
}

// copier is the state of one Copy call.
type copier struct {
	*migration
	objects     *inventory
	definitions map[object]definition
	// accounts has the source's accounts at the position of the snapshot. It is nil unless the copy is a standby.
	accounts accountTexts
	result   Result
	// A failed copy drops these. The names of the tables are quoted.
	createdDatabases, createdTables []string

	total int64
	done  atomic.Int64
}

// addProblem and addNote do nothing after a failure, because their conditions then rest on empty results.
func (c *copier) addProblem(format string, args ...any) {
	if c.err == nil {
		c.result.Problems = append(c.result.Problems, fmt.Sprintf(format, args...))
	}
}

func (c *copier) addNote(format string, args ...any) {
	if c.err == nil {
		c.result.Notes = append(c.result.Notes, fmt.Sprintf(format, args...))
	}
}

// attempt is like step, but a statement that a server refuses is a problem and no failure.
func (c *copier) attempt(what string, run func()) {
	if refusal := c.try(func() { c.step(what, run) }); refusal != nil {
		c.addProblem("%s: %v", what, refusal)
	}
}

// Copy copies databases from the source to the cluster, and compares each table with its copy. It fails if one of the databases
// already has tables in the cluster. If it cannot copy a table exactly, it fails and drops what it has created. If it fails after
// the tables are complete, it keeps them and returns the result too.
func Copy(ctx context.Context, o Options) (*Result, error) {
	c := &copier{migration: begin(ctx, o)}
	defer c.disconnect()
	return c.run()
}

func (c *copier) run() (*Result, error) {
	c.plan()
	c.prepareTarget()
	at := c.copyTables()
	if c.err == nil {
		c.finish(at)
		return &c.result, c.err
	}
	if len(c.createdDatabases)+len(c.createdTables) > 0 || c.result.Channel != "" {
		if err := c.to.undo(c.dropCreated); err != nil {
			return nil, errors.Join(c.err, fmt.Errorf("the incomplete copy is still in the cluster: %w", err))
		}
	}
	return nil, c.err
}

// plan lists the objects to copy and checks that the source meets the preconditions.
func (c *copier) plan() {
	if c.Follow {
		c.checkLogged()
		if format := c.from.value("SELECT @@global.binlog_format"); format != "ROW" {
			c.failf("the source's binlog_format is %s: SET GLOBAL binlog_format = ROW, then reconnect its clients", format)
		}
	}
	c.result.Databases, c.result.Problems = c.databases, c.hiddenObjects()
	c.objects, c.definitions = c.readSchema()
	slices.SortStableFunc(c.objects.tables, func(a, b *table) int { return cmp.Compare(b.bytes, a.bytes) }) // largest first
	for _, t := range c.objects.tables {
		c.total += t.bytes
	}
}

func (c *copier) readSchema() (*inventory, map[object]definition) {
	objects := listObjects(c.from, c.databases)
	c.fail(objects.checkSupported())
	return objects, readDefinitions(c.from, objects)
}

// targetSettings make the cluster accept whatever the source can hold.
var targetSettings = []string{
	"SET foreign_key_checks = 0", "SET sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'",
	"SET allow_auto_random_explicit_insert = 1",
}

func (c *copier) prepareTarget() {
	for _, db := range c.databases {
		if c.to.value("SELECT table_name FROM information_schema.tables WHERE table_schema = "+quoteText(db)+" LIMIT 1") != "" {
			c.failf("the cluster has a database %s with tables: drop it, or copy into another cluster", db)
		}
	}
	var obsolete []string
	find := func() { _, obsolete = c.findObsolete() }
	if c.accounts != nil {
		c.checkNoSkip()
		c.to.exec("SET GLOBAL read_only = 1", createUnaddressed+forStandby)
	} else if c.Follow { // createChannel replaces them
		find()
		if c.checkNoSkip(); c.from.isScree() { // its tables may have a TTL
			c.createChannel()
		}
	} else if c.try(find, codeSpecificAccessDenied) == nil { // --once needs no replication privilege
		for _, name := range obsolete {
			c.step("remove channel "+quoteText(name)+" of an earlier import", func() { c.to.exec(removeChannel(name)...) })
			c.addNote("The stopped channel %s of an earlier import was removed.", quoteText(name))
		}
	}
	c.to.exec(targetSettings...)
}

// findObsolete returns the current topology and its obsoleteChannels.
func (c *copier) findObsolete() (*topology, []string) {
	t := c.readTopology()
	obsolete, err := t.obsoleteChannels(c.databases)
	c.fail(err)
	return t, obsolete
}

// copyTables creates the tables and fills them from a snapshot. With c.Follow it returns the snapshot's log position.
func (c *copier) copyTables() (at position) {
	c.createTables()
	var snap *snapshot
	if n := max(c.Connections, 1); c.accounts != nil {
		snap, at = c.takeScreeSnapshot(c.objects.tables, n)
	} else {
		snap = takeSnapshot(c.from, c.objects.tables, n, func() {
			if c.Follow {
				at = c.logEnd()
			}
		})
	}
	defer snap.close()
	// Snapshots do not cover definitions. Those that are the same before and after it belong to its position.
	_, after := c.readSchema()
	if changed := append(changedObjects(c.definitions, after), c.changedForStandby()...); len(changed) > 0 {
		c.failf("%s changed at the source while the copy began: run it again", strings.Join(changed, ", "))
	}
	if len(snap.held) > 0 {
		c.addNote("Writes to %d tables without snapshots, such as %s.%s (%s), waited until their copy was complete.",
			len(snap.held), snap.held[0].db, snap.held[0].name, snap.held[0].engine)
	}
	c.copyRows(snap)
	return at
}

// finish copies accounts and programs, and starts replication. Triggers come after the rows, so that loading does not fire them.
func (c *copier) finish(at position) {
	// Servers close connections that are idle for as long as a large copy takes.
	c.from.close()
	c.to.close()
	c.from, c.to = c.from.open(), c.to.open()
	c.checkDefinitions()
	if c.accounts != nil {
		c.finishStandby(at)
		return
	}
	accounts := accountCopier{copier: c}
	if c.Users {
		accounts.createAccounts()
	}
	c.createPrograms()
	c.copyCollations()
	accounts.grantPrivileges()
	if c.Follow {
		c.startReplication(at)
	}
}
