package isolation

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// fixture is the database of an idiom.
type fixture struct {
	*testing.T
	idiom
	site     *site
	faults   *faults // nil without faults
	totals   *idiomTotals
	waiters  *waiterPoll
	random   *rand.Rand
	database string
	admin    *link
	links    []*link // one for each client, to consecutive servers
	programs sync.WaitGroup
}

type databaseKey struct {
	server *sql.DB // the first of the cluster
	name   string
}

// databases has the keys of the databases that exist. The seeds of a cluster share them, because DDL costs more than the orders.
var databases sync.Map

func (fx *fixture) open() {
	fx.database = "idiom_" + strings.ReplaceAll(fx.name, " ", "_")
	first := fx.random.IntN(len(fx.site.servers))
	fx.admin = fx.newLink(first)
	if _, exists := databases.LoadOrStore(databaseKey{fx.site.servers[0], fx.database}, true); !exists {
		fx.define()
	}
	fx.admin.close()
	fx.admin.setup = append(fx.admin.setup, "USE "+fx.database)
	for i := range fx.clients {
		l := fx.newLink(first+i, "USE "+fx.database, "SET innodb_lock_wait_timeout = 100")
		if fx.level != "" {
			l.setup = append(l.setup, "SET SESSION TRANSACTION ISOLATION LEVEL "+fx.level)
		}
		fx.links = append(fx.links, l)
	}
	fx.Cleanup(fx.programs.Wait) // after a failure they end with the test's context
}

// define creates the schema. Its first table is split, so that transactions span regions.
func (fx *fixture) define() {
	statements := slices.Concat([]string{"DROP DATABASE IF EXISTS " + fx.database,
		"CREATE DATABASE " + fx.database + " COLLATE " + fx.site.collation, "USE " + fx.database}, fx.schema)
	if fx.faults.kills() {
		statements = append(statements, createAttempts)
	}
	defer fx.faults.suspend()() // DDL cannot be repeated
	for _, text := range statements {
		_, err := fx.admin.run(text)
		require.NoError(fx, err, text)
	}
	if *judge == "" {
		fx.splitRows(fx.tables()[0])
	}
}

func (fx *fixture) newLink(server int, setup ...string) *link {
	l := &link{ctx: fx.Context(), servers: fx.site.servers, next: server, setup: setup}
	fx.Cleanup(l.close)
	return l
}

// administer runs statements that may be repeated from the first on, and returns the rows of the last.
func (fx *fixture) administer(statements ...string) (rows []string) {
	for attempt := 1; ; attempt++ {
		var err error
		for _, text := range statements {
			if rows, err = fx.admin.query(text); err != nil {
				err = fmt.Errorf("%s: %w", text, err)
				break
			}
		}
		if err == nil || fx.faults == nil || !fx.isTransient(err) || attempt == maxAttempts {
			require.NoError(fx, err)
			return rows
		}
	}
}

// isTransient reports whether an application repeats its transaction after an error.
func (fx *fixture) isTransient(err error) bool {
	return sqltest.Code(err) == deadlock || fx.faults.kills() && isDisconnection(err)
}

func (fx *fixture) resetRows() {
	statements := []string{"BEGIN"}
	for _, table := range slices.Backward(fx.tables()) {
		statements = append(statements, "DELETE FROM "+table)
	}
	fx.administer(slices.Concat(statements, fx.rows, []string{"COMMIT"})...)
}

func (fx *fixture) contents() string {
	var b strings.Builder
	for _, table := range fx.tables() {
		fmt.Fprintf(&b, "%s: %q\n", table, fx.administer("SELECT * FROM "+table))
	}
	return b.String()
}

// splitLimit bounds the values at which tables and indexes are split. Idioms use small values.
const splitLimit = 12

func (fx *fixture) splitRows(table string) {
	fx.administer(fmt.Sprintf("SPLIT TABLE %s BY (%d)", table, fx.random.IntN(splitLimit)))
}
