package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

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
	// Progress receives the bytes copied so far and the estimated total. It is called concurrently.
	Progress func(done, total int64)
}

// connect connects to the source and to the cluster.
func (o *Options) connect(ctx context.Context) (from, to *server, err error) {
	if to, err = connect(ctx, o.Server, sqlclient.Tool); err != nil {
		return nil, nil, err
	}
	if from, err = o.Source.connect(ctx); err != nil {
		to.close()
		return nil, nil, fmt.Errorf("source: %w", err)
	}
	return from, to, nil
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

func (r *Result) addProblem(format string, args ...any) {
	r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
}

func (r *Result) addNote(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// addRefusal records err as a problem if a server has refused a statement. It returns any other error.
func (r *Result) addRefusal(what string, err error) error {
	if sqlclient.IsRefusal(err) {
		r.addProblem("%s: %v", what, err)
	} else if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// copier is the state of one Copy call.
type copier struct {
	Options
	from, to    *server
	objects     *inventory
	definitions map[object]definition
	result      Result
	// undo has a DROP statement for each database and table that the copy has created.
	undo []string

	total int64
	done  atomic.Int64
}

// Copy copies databases from the source to the cluster, and compares each table with its copy. It fails if one of the databases
// already has tables in the cluster. If it cannot copy a table exactly, it fails and drops what it has created. If it fails after
// the tables are complete, it keeps them and returns the result too.
func Copy(ctx context.Context, o Options) (*Result, error) {
	c := &copier{Options: o}
	var err error
	if c.from, c.to, err = o.connect(ctx); err != nil {
		return nil, err
	}
	defer c.from.close()
	defer c.to.close()
	if err := c.plan(ctx); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	if err := c.prepareTarget(ctx); err != nil {
		return nil, err
	}
	at, err := c.copyTables(ctx)
	if err != nil {
		slices.Reverse(c.undo)
		if undoErr := c.to.undo(ctx, append([]string{"SET foreign_key_checks = 0"}, c.undo...)...); undoErr != nil {
			err = errors.Join(err, fmt.Errorf("the incomplete copy is still in the cluster: %w", undoErr))
		}
		return nil, err
	}
	return &c.result, c.finish(ctx, at)
}

// plan lists the objects to copy and checks that the source meets the preconditions.
func (c *copier) plan(ctx context.Context) (err error) {
	if c.result.Databases, err = c.Source.databases(ctx, c.from); err != nil {
		return err
	}
	if c.Follow {
		if err := checkLog(ctx, c.from, c.result.Databases); err != nil {
			return err
		}
	}
	if c.result.Problems, err = c.Source.hiddenObjects(ctx, c.from, c.result.Databases); err != nil {
		return err
	}
	if c.objects, c.definitions, err = c.readSchema(ctx); err != nil {
		return err
	}
	slices.SortStableFunc(c.objects.tables, func(a, b *table) int { return cmp.Compare(b.bytes, a.bytes) }) // largest first
	for _, t := range c.objects.tables {
		c.total += t.bytes
	}
	return nil
}

func (c *copier) readSchema(ctx context.Context) (*inventory, map[object]definition, error) {
	objects, err := listObjects(ctx, c.from, c.result.Databases)
	if err == nil {
		err = objects.checkSupported()
	}
	if err != nil {
		return nil, nil, err
	}
	definitions, err := readDefinitions(ctx, c.from, objects)
	return objects, definitions, err
}

// targetSettings make the cluster accept whatever the source can hold.
var targetSettings = []string{
	"SET foreign_key_checks = 0", "SET sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'",
}

func (c *copier) prepareTarget(ctx context.Context) error {
	for _, db := range c.result.Databases {
		have, err := queryStrings(ctx, c.to,
			"SELECT table_name FROM information_schema.tables WHERE table_schema = "+quoteText(db)+" LIMIT 1")
		if err != nil {
			return err
		}
		if len(have) > 0 {
			return fmt.Errorf("the cluster has a database %s with tables: drop it, or copy into another cluster", db)
		}
	}
	t, err := readTopology(ctx, c.from, c.to)
	var obsolete []string
	if err == nil {
		obsolete, err = t.obsoleteChannels(c.result.Databases)
	}
	if err != nil && (c.Follow || !sqlclient.IsCode(err, codeSpecificAccessDenied)) { // --once needs no replication privilege
		return err
	}
	if !c.Follow { // otherwise startReplication replaces them
		for _, name := range obsolete {
			if err := sqlclient.Exec(ctx, c.to, removeChannel(name)...); err != nil {
				return fmt.Errorf("remove channel %s of an earlier import: %w", quoteText(name), err)
			}
			c.result.addNote("The stopped channel %s of an earlier import was removed.", quoteText(name))
		}
	}
	return sqlclient.Exec(ctx, c.to, targetSettings...)
}

// copyTables creates the tables and fills them from a snapshot. With c.Follow it returns the snapshot's log position.
func (c *copier) copyTables(ctx context.Context) (at position, err error) {
	if err := c.createTables(ctx); err != nil {
		return at, err
	}
	snap, err := takeSnapshot(ctx, c.from, c.objects.tables, max(c.Connections, 1), func() (err error) {
		if c.Follow {
			at, err = logEnd(ctx, c.from)
		}
		return err
	})
	if err != nil {
		return at, fmt.Errorf("source: %w", err)
	}
	defer snap.close()
	// Snapshots do not cover definitions. Those that are the same before and after it belong to its position.
	_, after, err := c.readSchema(ctx)
	if err != nil {
		return at, fmt.Errorf("source: %w", err)
	}
	if changed := changedObjects(c.definitions, after); len(changed) > 0 {
		return at, fmt.Errorf("%s changed at the source while the copy began: run it again", strings.Join(changed, ", "))
	}
	if len(snap.held) > 0 {
		c.result.addNote("Writes to %d tables without snapshots, such as %s.%s (%s), waited until their copy was complete.",
			len(snap.held), snap.held[0].db, snap.held[0].name, snap.held[0].engine)
	}
	return at, c.copyRows(ctx, snap)
}

// finish copies accounts and programs, and starts replication. Triggers come after the rows, so that loading does not fire them.
func (c *copier) finish(ctx context.Context, at position) error {
	// Servers close connections that are idle for as long as a large copy takes.
	from, to, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer from.close()
	defer to.close()
	if err := c.from.identity.checkSame(from.identity); err != nil {
		return err
	}
	c.from, c.to = from, to
	if err := c.checkDefinitions(ctx); err != nil {
		return err
	}
	accounts := accountCopier{from: from, to: to, result: &c.result}
	if c.Users {
		if err := accounts.createAccounts(ctx); err != nil {
			return err
		}
	}
	if err := c.createPrograms(ctx); err != nil {
		return err
	}
	if err := c.copyCollations(ctx); err != nil {
		return err
	}
	if err := accounts.grantPrivileges(ctx); err != nil || !c.Follow {
		return err
	}
	return c.startReplication(ctx, at)
}
