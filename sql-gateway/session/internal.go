package session

import (
	"context"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Internal is a session for the gateway's own work, such as background jobs and replication. It has no client, and all privileges.
// It belongs to one goroutine, which must call Close.
type Internal struct{ s *Session }

// NewInternal returns an internal session. It overrides the global defaults that are meant for clients, which would roll back
// writes, truncate results or hide warnings unnoticed.
func (g *Gateway) NewInternal() *Internal { return g.newInternal(g.Transactions) }

// NewReplica returns an internal session that applies the changes of a replication source. It fires no triggers, whose changes come
// from the source too. It writes while super_read_only is on, as MySQL's replicas do.
func (g *Gateway) NewReplica() *Internal {
	txns := *g.Transactions
	txns.ReadOnly = func() bool { return false }
	i := g.newInternal(&txns)
	i.s.replicates, i.s.quiet, i.s.txn.NoRangeLocks = true, true, true
	return i
}

func (g *Gateway) newInternal(txns *transaction.Gateway) *Internal {
	i := &Internal{newSession(g, txns, nil)}
	i.Configure(map[string]string{
		"autocommit": "ON", "completion_type": "NO_CHAIN", "sql_select_limit": "9223372036854775807",
		"max_error_count": "1024", "sql_notes": "ON",
	}, nil)
	return i
}

// Close rolls back the open transaction and ends the session.
func (i *Internal) Close() {
	i.s.groups.running.Swap(nil).End(0)
	i.s.Close()
}

// Txn returns the session's transaction state.
func (i *Internal) Txn() *transaction.State { return i.s.txn }

// SQLMode returns the session's sql_mode.
func (i *Internal) SQLMode() mysql.SQLMode { return i.s.parser.mode }

// Configure sets session variables without checking them. If zone is not nil, it is used whatever time_zone says.
func (i *Internal) Configure(vars map[string]string, zone *time.Location) {
	for name, val := range vars {
		i.s.vars.Set(name, val)
	}
	if mode, ok := vars["sql_mode"]; ok {
		i.s.setMode(mode)
	}
	if zone != nil {
		i.s.location = zone
	} else if name, ok := vars["time_zone"]; ok {
		i.s.location = sysvar.ZoneOrSystem(name)
	}
}

// SetDatabase sets the current database, which need not exist.
func (i *Internal) SetDatabase(name string) { i.s.setDB(name) }

// invoker is the account that has run a statement at a replication source.
type invoker struct {
	account.Name
	// rolesChecked is set if the source names the creator of a routine only if its active roles lack the privileges on that.
	rolesChecked bool
}

// SetInvoker names the account that has run the next statements at a replication source. Both parts are empty if it is unknown.
func (i *Internal) SetInvoker(user, host string, rolesChecked bool) {
	i.s.invoker = invoker{account.Name{User: user, Host: host}, rolesChecked}
}

// Background lowers the session's priority if the default resource group lists task as a background task. It then returns the
// means to yield to clients, and otherwise nil.
func (i *Internal) Background(task string) *resourcegroup.Statement {
	if g := i.s.gw; slices.Contains(g.Catalog.Current().ResourceGroup(schema.DefaultResourceGroup).Background, task) {
		i.s.groups.running.Store(g.Governor.Background())
	}
	return i.s.groups.running.Load()
}

// Parse parses text, which must be exactly one statement.
func (i *Internal) Parse(text string) (*InternalStatement, error) {
	node, err := i.s.parseNode(text) // not from the text cache, whose statements have parameters in place of literals
	if err != nil {
		return nil, err
	}
	return i.s.newInternalStatement(newStatement(node)), nil
}

// Prepare is Parse for a statement that runs many times. Its plans are cached.
func (i *Internal) Prepare(text string) (*InternalStatement, error) {
	s := i.s
	node, err := s.parseNode(text)
	if err != nil {
		return nil, err
	}
	p := &prepared{s: s, node: node, text: text, digest: s.gw.Insight.Digest(text, s.parser.mode)}
	p.kept.key = planKey{text, s.parseSettings()}
	return s.newInternalStatement(p.with(nil)), nil
}

// Query parses and runs a statement; see InternalStatement.Run.
func (i *Internal) Query(ctx context.Context, text string, params ...wire.Param) ([][]datum.Datum, uint64, error) {
	st, err := i.Parse(text)
	if err != nil {
		return nil, 0, err
	}
	return st.Run(ctx, params...)
}

// Analyze recomputes the statistics of a table.
func (i *Internal) Analyze(ctx context.Context, t *schema.Table) error {
	return tableMaintenance{i.s.internalExecution(ctx)}.Analyze(ctx, t)
}

// RunEvent runs the body of an event with its definer's privileges.
func (i *Internal) RunEvent(ctx context.Context, r *schema.Routine) error {
	s := i.s
	s.unrestricted = s.gw.SkipGrantTables
	p, err := interpreter.CompileRoutine(r)
	if err != nil {
		return err
	}
	return s.runAs(&r.Origin, r.DB, true, func() error {
		_, err := interpreter.Run(ctx, p, s.programHost(ctx, nil, nil), &interpreter.Frame{})
		if err == nil && s.txn.Underway() {
			return sqlerr.Errorf(mysql.ErrUnknown, "The event ended in an open transaction, which was rolled back")
		}
		return err
	})
}

// BeginDML opens a transaction, and returns the environment in which package dml works in it.
func (i *Internal) BeginDML(ctx context.Context) (*dml.Env, error) {
	e := i.s.internalExecution(ctx)
	if err := e.open(); err != nil {
		return nil, err
	}
	return newEnv(e), nil
}

// CopyEnv returns the environment and the memory in which a DDL job converts the rows that the open transaction reads. now is the
// time that its expressions see.
func (i *Internal) CopyEnv(ctx context.Context, now time.Time) (*dml.Env, dml.SortSpace) {
	e := i.s.internalExecution(ctx)
	e.now, e.txn = now.In(i.s.location), i.s.txn.Current()
	return newEnv(e), dml.SortSpace{Memory: e.env.Memory, Spill: e.env.Spill}
}

// OpenViewSource opens a transaction in an internal session. It takes no metadata locks, so DDL never waits for maintenance: the
// tables are those of the schema at its snapshot, whose data is kept until garbage collection.
func (g *Gateway) OpenViewSource(ctx context.Context) (*matview.Source, error) {
	ses := g.NewInternal().s
	ses.vars.Set("transaction_isolation", "REPEATABLE-READ")
	e := ses.internalExecution(ctx)
	e.reads.Mode = transaction.Optimistic
	txn, err := e.reads.Transaction(ctx)
	var at *schema.Snapshot
	if err == nil {
		at, err = g.Catalog.At(ctx, txn.ReadTS())
	}
	if err != nil {
		ses.Close()
		return nil, err
	}
	return &matview.Source{
		Snapshot: &matview.Snapshot{
			Client: g.Client, TS: txn.ReadTS(), Context: statementViews{e}.DefinitionContext, Limits: matview.RefreshLimits,
		},
		Views: g.Views.Of(at), RowsRead: func() int64 { return int64(e.m.tally.Examined()) }, Close: ses.Close,
	}, nil
}
