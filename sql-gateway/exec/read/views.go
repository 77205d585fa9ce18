package read

import (
	"log/slog"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
)

// Views has the states and patches of the materialized views that a statement reads. It changes only while the statement is
// planned. The Readers that evaluate the definitions of those views share it.
type Views struct {
	// Of has the views and their contexts.
	Of    planner.Views
	Etcd  clientv3.KV
	Cache *matview.Cache
	Log   *slog.Logger

	at    *matview.Snapshot // nil until a view is read
	reads map[*materialize.View]*viewRead
}

type viewRead struct {
	matview.Read
	rows   int64
	usable bool
}

// advanced returns the read of the view whose storage is t, if that has a patch. v may be nil.
func (v *Views) advanced(t *schema.Table) *matview.Read {
	if v != nil {
		for view, read := range v.reads {
			if view.Storage == t && read.Patch != nil {
				return &read.Read
			}
		}
	}
	return nil
}

// StoredRows is that of planner.Views. It requires r.Views.
func (r *Reader) StoredRows(view *materialize.View) (rows float64, ok bool) {
	v := r.Views
	read := v.reads[view]
	if read == nil {
		if v.reads == nil {
			v.reads = make(map[*materialize.View]*viewRead)
		}
		read = new(viewRead)
		v.reads[view] = read
		var err error
		if read.usable, err = r.beginView(view, read); !read.usable {
			v.fallBack(view, err)
		}
	}
	return float64(read.rows), read.usable
}

// beginView starts the read of a view at the statement's snapshot, and reports whether its rows can serve the statement.
func (r *Reader) beginView(view *materialize.View, read *viewRead) (ok bool, err error) {
	txn, err := r.Transaction(r.Context)
	if err != nil {
		return false, err
	}
	// A historical read must not depend on leaders, and a serializable transaction validates what it has read of the tables.
	if txn.Snapshot != nil || txn.Serializable() || txn.Bulk() {
		return false, nil
	}
	for _, t := range view.Tables() {
		if txn.ReadTS() < t.SchemaTS || writesRecords(txn, t) {
			return false, nil
		}
	}
	v := r.Views
	if v.at == nil {
		v.at = &matview.Snapshot{Client: r.Client, TS: txn.ReadTS(), Context: v.Of.DefinitionContext, Limits: matview.ReadLimits}
	}
	read.At, read.View, read.Etcd = v.at, view, v.Etcd
	if r.enabled(optimization.MaterializedViewCache) {
		read.Cache = v.Cache
	}
	read.rows, ok, err = read.Begin(r.Context)
	return ok, err
}

// Advance is that of planner.Views. StoredRows must have accepted the view.
func (r *Reader) Advance(view *materialize.View, extremes bool) bool {
	read := r.Views.reads[view]
	first := read.Patch == nil
	if ok, err := read.Advance(r.Context, extremes); !ok {
		read.usable = false
		r.Views.fallBack(view, err)
		return false
	}
	if e := r.Views.Of.Set().ByID(view.Table.ID); e != nil && first {
		e.Use.Reads.Add(1)
	}
	return true
}

// fallBack records that the statement runs the query of a view. An error that also affects that query will be reported by it.
func (v *Views) fallBack(view *materialize.View, err error) {
	if e := v.Of.Set().ByID(view.Table.ID); e != nil {
		e.Use.Fallbacks.Add(1)
	}
	if err != nil {
		v.Log.Debug("cannot use the stored rows of a materialized view", "db", view.Table.DB, "view", view.Table.Name, "err", err)
	}
}
