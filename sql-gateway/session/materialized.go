package session

import (
	"context"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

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

// materializer implements ddl.Materializer.
type materializer struct{ s *Session }

func (m materializer) Settings() (settings []schema.Setting) {
	for _, name := range schema.DefinitionVariables {
		settings = append(settings, schema.Setting{Name: name, Value: m.s.definitionSetting(name)})
	}
	return settings
}

func (m materializer) Check(view *schema.Table) error {
	_, err := m.s.gw.Views.Compile(view, m.s.gw.Catalog.Current())
	return err
}

func (m materializer) Refresh(ctx context.Context, view int64, complete bool) error {
	return m.s.gw.ViewMaintainer.Refresh(ctx, view, complete)
}

// MaterializedViews implements infoschema.Source.
func (src source) MaterializedViews(ctx context.Context, views []*schema.Table) ([]infoschema.ViewStatus, error) {
	gw := src.e.s.gw
	now, err := gw.Client.TS(ctx)
	if err != nil {
		return nil, err
	}
	states, err := matview.ReadStates(ctx, gw.Client.Snapshot(now), gw.Etcd, schema.IDsOf(views)...)
	if err != nil {
		return nil, err
	}
	set, list := gw.CurrentViews(), make([]infoschema.ViewStatus, len(views))
	for i, s := range states {
		status := infoschema.ViewStatus{
			State: "outdated", Lag: tso.Time(now).Sub(tso.Time(s.TS)), Spent: s.Spent,
			Rows: s.Rows, Bytes: s.Bytes, Builds: s.Builds, RowsRead: s.RowsRead, Changes: s.Changes,
			Cached: int64(gw.ViewCache.Len(views[i].ID)),
		}
		if e := set.ByID(views[i].ID); e != nil {
			status.Reads, status.Fallbacks = e.Use.Reads.Load(), e.Use.Fallbacks.Load()
			switch {
			case e.Err != nil:
				status.State, status.Error = "invalid", e.Err.Error()
			case s.Building:
				status.State = "building"
			case s.Error != "":
				status.State, status.Error = "failed", s.Error
			case s.Serves(e.View.Fingerprint):
				status.State = infoschema.ViewReady
			}
		}
		list[i] = status
	}
	return list, nil
}
