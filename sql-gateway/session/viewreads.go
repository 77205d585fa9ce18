package session

import (
	"context"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
	"github.com/scree-db/scree/storage/kvclient"
)

// viewReads has the states and patches of the views that a statement reads. It changes only while the statement is planned.
type viewReads struct {
	at    *matview.Snapshot // nil until a view is read
	views map[*materialize.View]*viewRead
}

type viewRead struct {
	matview.Read
	rows   int64
	usable bool
}

func (e *execution) viewReads() *viewReads {
	if e.views == nil {
		e.views = &viewReads{views: map[*materialize.View]*viewRead{}}
	}
	return e.views
}

// patched returns the read of the view whose storage is t, unless the stores have its rows as they are. r may be nil.
func (r *viewReads) patched(t *schema.Table) *matview.Read {
	if r != nil {
		for v, read := range r.views {
			if v.Storage == t && read.Patch != nil && (read.Cached != nil || len(read.Patch.Writes) > 0) {
				return &read.Read
			}
		}
	}
	return nil
}

// statementViews gives the planner access to materialized views.
type statementViews struct{ e *execution }

var _ planner.Views = statementViews{}

// Set implements planner.Views.
func (v statementViews) Set() *materialize.Set { return v.e.s.srv.currentViews() }

func (s *Server) currentViews() *materialize.Set { return s.views.Of(s.catalog.Current()) }

// Generation implements planner.Views.
func (v statementViews) Generation() uint64 { return v.Set().Generation }

// Runtime implements planner.Views.
func (v statementViews) Runtime() planner.Runtime { return reader(v) }

// StoredRows implements planner.Views.
func (v statementViews) StoredRows(view *materialize.View) (rows float64, ok bool) {
	if !v.e.readsViews {
		return 0, false
	}
	reads := v.e.viewReads()
	read := reads.views[view]
	if read == nil {
		read = new(viewRead)
		reads.views[view] = read
		var err error
		if read.usable, err = v.begin(view, read); !read.usable {
			v.fallBack(view, err)
		}
	}
	return float64(read.rows), read.usable
}

// begin starts the read of a view at the statement's snapshot, and reports whether its rows can serve the statement.
func (v statementViews) begin(view *materialize.View, read *viewRead) (ok bool, err error) {
	e := v.e
	txn, err := e.transaction(e.ctx)
	if err != nil {
		return false, err
	}
	// A historical read must not depend on leaders, and a serializable transaction validates what it has read of the tables.
	if txn.Snapshot != nil || txn.Serializable() || txn.Bulk() {
		return false, nil
	}
	for _, t := range view.Tables() {
		written := func(id int64) bool { return txn.HasWrites(kvclient.KeyRange(tablekey.RecordRange(id))) }
		if txn.ReadTS() < t.SchemaTS || slices.ContainsFunc(t.PhysicalIDs(), written) {
			return false, nil
		}
	}
	srv := e.s.srv
	if e.views.at == nil {
		e.views.at = &matview.Snapshot{Client: srv.client, TS: txn.ReadTS(), Context: v.DefinitionContext, Limits: matview.ReadLimits}
	}
	read.At, read.View, read.Etcd = e.views.at, view, srv.cfg.Etcd
	if e.expr.Enabled(optimization.MaterializedViewCache) {
		read.Cache = srv.jobs.viewCache
	}
	read.rows, ok, err = read.Begin(e.ctx)
	return ok, err
}

// Advance implements planner.Views.
func (v statementViews) Advance(view *materialize.View, extremes bool) bool {
	read := v.e.views.views[view]
	first := read.Patch == nil
	if ok, err := read.Advance(v.e.ctx, extremes); !ok {
		read.usable = false
		v.fallBack(view, err)
		return false
	}
	if e := v.Set().ByID(view.Table.ID); e != nil && first {
		e.Use.Reads.Add(1)
	}
	return true
}

// fallBack records that the statement runs the query of a view. An error that also affects that query will be reported by it.
func (v statementViews) fallBack(view *materialize.View, err error) {
	if e := v.Set().ByID(view.Table.ID); e != nil {
		e.Use.Fallbacks.Add(1)
	}
	if err != nil {
		v.e.s.srv.log.Debug("cannot use the stored rows of a materialized view", "db", view.Table.DB, "view", view.Table.Name, "err", err)
	}
}

// readPatched reads the rows of a view with their patch. The stores merge it into stored rows like uncommitted writes.
func (r reader) readPatched(ctx context.Context, req *planner.ReadRequest, view *matview.Read) (executor.Operator, error) {
	if err := r.e.admitRead(ctx, req); err != nil {
		return nil, err
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	within := make(map[string][]byte, len(view.Patch.Writes))
	for key, val := range view.Patch.Writes {
		if inRanges(req.Ranges, key) {
			within[key] = val
		}
	}
	if rows := view.Cached; rows != nil {
		optimization.MaterializedViewCache.Applied()
		return r.readLocally(req, func(desc bool) pairIterator { return record.Correct(rows.Scan(req.Ranges, desc), within, desc) })
	}
	if writes, ok := r.correctedWrites(txn.Txn, req, within); ok {
		dreq := r.governedRequest(txn.Txn, req)
		dreq.Writes = writes
		return r.pushDown(ctx, dreq, req.Stats)
	}
	return r.readLocally(req, func(desc bool) pairIterator {
		return record.Correct(&rangeIterator{ctx: ctx, txn: txn.Txn, ranges: req.Ranges, desc: desc}, within, desc)
	})
}

// inRanges reports whether one of some ascending, bounded ranges contains key.
func inRanges(ranges []kvclient.KeyRange, key string) bool {
	i := sort.Search(len(ranges), func(i int) bool { return string(ranges[i].End) > key })
	return i < len(ranges) && string(ranges[i].Start) <= key
}
