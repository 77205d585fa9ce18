package histories

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/launch"
)

// cluster is the servers of a history.
type cluster struct {
	gateways     []*sql.DB // of the sessions, and of the auditor
	dsn          string    // of the auditor's gateway
	judge        *sql.DB   // nil without -judge
	collation    string
	unresponsive *atomic.Bool // a statement of some history got no answer, so the servers are of no further use
}

// databases numbers the databases of all histories.
var databases atomic.Int64

func connectCluster(t *testing.T, servers *deployment.Cluster, seed uint64, unresponsive *atomic.Bool) *cluster {
	c := &cluster{collation: servers.Collation(), unresponsive: unresponsive}
	for session := range uint64(auditor + 1) {
		c.gateways = append(c.gateways, c.open(t, servers.Server(seed+session).DSN()))
	}
	c.dsn = servers.Server(seed + auditor).DSN()
	if *judgeDSN != "" {
		c.judge = c.open(t, *judgeDSN)
	}
	return c
}

func (c *cluster) open(t *testing.T, dsn string) *sql.DB {
	config, err := mysql.ParseDSN(dsn)
	require.NoError(t, err)
	config.MultiStatements, config.ReadTimeout, config.Collation = true, launch.Patience, c.collation
	connector, err := mysql.NewConnector(config)
	require.NoError(t, err)
	db := sql.OpenDB(connector)
	db.SetMaxIdleConns(0) // every history begins with new sessions
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

// database is one side of a comparison, with a connection for each session and one for the auditor.
type database struct {
	name        string
	connections []*connection
}

// newSubject creates the database under test. Its sessions are on different servers. One of them takes the code paths of
// large tables and transactions.
func (c *cluster) newSubject() (*database, error) {
	d, err := c.newDatabase("", c.gateways...)
	if err != nil {
		return nil, err
	}
	if err := d.connections[1].exec("SET scree_disabled_optimizations = 'size_thresholds'").err; err != nil {
		return nil, errors.Join(err, d.drop())
	}
	return d, nil
}

func (c *cluster) newReference() (*database, error) {
	if c.judge != nil {
		// With either switch, MySQL runs an UPDATE with a subquery as a joined one, whose assignments do not see the earlier ones.
		return c.newDatabase(", optimizer_switch = 'semijoin=off,materialization=off'", c.judge)
	}
	return c.newDatabase(", scree_disabled_optimizations = 'all'", c.gateways[0])
}

func (c *cluster) newDatabase(settings string, servers ...*sql.DB) (*database, error) {
	d := &database{name: fmt.Sprintf("histories_%d_%d", os.Getpid(), databases.Add(1))}
	for session := range auditor + 1 {
		conn, err := servers[session%len(servers)].Conn(context.Background())
		if err != nil {
			return nil, errors.Join(err, d.disconnect())
		}
		d.connections = append(d.connections, &connection{conn: conn, prepared: map[string]*sql.Stmt{}})
		// No statement of a history should wait for a lock.
		setup := "USE " + d.name + "; SET time_zone = '+00:00', timestamp = 1782907200, " +
			"innodb_lock_wait_timeout = 20, lock_wait_timeout = 60" + settings
		if session == 0 {
			setup = "CREATE DATABASE " + d.name + " COLLATE " + c.collation + "; " + setup
		}
		if _, err := conn.ExecContext(context.Background(), setup); err != nil {
			return nil, errors.Join(err, d.disconnect())
		}
	}
	return d, nil
}

func (d *database) drop() error {
	var err error
	for _, c := range d.connections {
		err = errors.Join(err, c.exec("ROLLBACK; UNLOCK TABLES").err)
	}
	return errors.Join(err, d.connections[0].exec("DROP DATABASE "+d.name).err, d.disconnect())
}

func (d *database) disconnect() (err error) {
	for _, c := range d.connections {
		if closed := c.conn.Close(); !errors.Is(closed, sql.ErrConnDone) {
			err = errors.Join(err, closed)
		}
	}
	return err
}
