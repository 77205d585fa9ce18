// Package apply applies the events of a replication source to the cluster. It implements replica.Session on session.Internal.
//
// Row events become prepared statements that find rows by their keys (rows.go). Schema and account changes run as the source's
// statements, with the source's session variables (statement.go) and with database names rewritten by the filter (rename.go).
// Table definitions are adjusted to the meaning that they had at the source (definition.go). Unless an ALTER TABLE is known
// to preserve values, the channel is asked to compare the table with the source's (alteration.go).
package apply

import (
	"log/slog"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/session"
)

// Applier applies transactions and statements for one worker of a replication channel. It is not safe for concurrent use.
type Applier struct {
	ses        *session.Internal
	catalog    *catalog.Catalog
	log        *slog.Logger
	statements map[rowsKey]*rowsStatement
	checks     bool // foreign_key_checks
	hasParts   bool // the open transaction has the first parts of a large one
}

var _ replica.Session = (*Applier)(nil)

// New returns an Applier with its own session of a gateway.
func New(g *session.Gateway) *Applier {
	a := &Applier{ses: g.NewReplica(), catalog: g.Catalog, log: g.Log, statements: make(map[rowsKey]*rowsStatement), checks: true}
	a.configureForRows()
	return a
}

// Schema implements replica.Session.
func (a *Applier) Schema() *schema.Snapshot { return a.catalog.Current() }

// Close implements replica.Session.
func (a *Applier) Close() { a.ses.Close() }
