package session

import (
	"context"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
)

// readSession serves the statement's read.Reader. locking.go has its row locks.
type readSession struct{ e *execution }

// PlanContext implements read.Session.
func (r readSession) PlanContext() *bind.Context { return r.e.planContext() }

// SetWaitingForMemory implements read.Session.
func (r readSession) SetWaitingForMemory(waits bool) { r.e.s.process.SetWaitingForMemory(waits) }

// Virtual implements read.Session.
func (r readSession) Virtual(ctx context.Context, t *schema.Table, filter schema.NameFilter) (executor.Operator, error) {
	src := source(r)
	if err := src.checkProcess(t); err != nil {
		return nil, err
	}
	rows, err := infoschema.Rows(ctx, t, src, filter)
	if err != nil {
		return nil, err
	}
	types := make([]*tipb.FieldType, len(t.Columns))
	for i, c := range t.Columns {
		types[i] = c.Type
	}
	b, err := infoschema.Batch(types, rows)
	if err != nil || b.Rows == 0 {
		return executor.NewValues(types), err
	}
	return executor.NewValues(types, b), nil
}

// statementViews gives the planner access to materialized views.
type statementViews struct{ e *execution }

var _ planner.Views = statementViews{}

// Set implements planner.Views.
func (v statementViews) Set() *materialize.Set { return v.e.s.gw.CurrentViews() }

// CurrentViews returns the materialized views of the current schema.
func (g *Gateway) CurrentViews() *materialize.Set { return g.Views.Of(g.Catalog.Current()) }

// Generation implements planner.Views.
func (v statementViews) Generation() uint64 { return v.Set().Generation }

// Runtime implements planner.Views.
func (v statementViews) Runtime() exec.Runtime { return &v.e.reads }

// StoredRows implements planner.Views.
func (v statementViews) StoredRows(view *materialize.View) (rows float64, ok bool) {
	if !v.e.readsViews {
		return 0, false
	}
	v.e.viewReads()
	return v.e.reads.StoredRows(view)
}

// Advance implements planner.Views.
func (v statementViews) Advance(view *materialize.View, extremes bool) bool {
	return v.e.reads.Advance(view, extremes)
}

// viewReads returns the Views of the statement's reader, and creates them if necessary.
func (e *execution) viewReads() *read.Views {
	if gw := e.s.gw; e.reads.Views == nil {
		e.reads.Views = &read.Views{Of: statementViews{e}, Etcd: gw.Etcd, Cache: gw.ViewCache, Log: gw.Log}
	}
	return e.reads.Views
}
