package session

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// pointPlan is the cached plan of a prepared point get: a query that reads columns of one record by its key. Most statements of
// many applications have this form, and planning and building operators would dominate their cost. The zero value holds no plan.
type pointPlan struct {
	point   *exec.PointPlan // nil if the statement must be planned
	source  *planner.Reusable
	columns []wire.Column
	schema  *schema.Snapshot // the last schema known to contain the plan's table
	uses    *privilege.List
	rows    read.Records
	usage   *read.PlanUsage
	keys    [1][]byte // the record key of the current execution
}

// store caches p if it is a point get, and reports whether it is. Any previous plan is discarded.
func (k *pointPlan) store(p *plan) bool {
	*k = pointPlan{source: p.reusable, uses: p.reusable.Uses(), usage: p.usage}
	if !k.uses.HasViews() { // bind would not notice that a view has changed
		k.point = p.Point()
	}
	if k.point != nil {
		k.columns, k.rows = p.columns, read.Records{Table: k.point.Table, Columns: k.point.Columns()}
	}
	return k.point != nil
}

// bind returns the cached plan for the parameters of e, or nil if the statement must be planned.
func (k *pointPlan) bind(e *execution) *plan {
	if k.point == nil || e.s.txn.Snapshot() != nil || !k.source.HasSettingsOf(e.pinnedContext()) {
		return nil
	}
	key, ok := k.point.Key(len(e.params), func(i int) (datum.Datum, *tipb.FieldType) { return e.params[i].Value, e.params[i].Type })
	if !ok || e.s.authorizeAll(k.uses) != nil {
		return nil
	}
	t := k.point.Table
	e.uses = k.uses.Tables()
	if !(tables{e}).useUnchanged(t, k.schema) {
		k.schema = e.s.gw.Catalog.Current()
		if now, err := (tables{e}).Table(t.DB, t.Name); err != nil || now != t {
			k.point = nil
			return nil // the planner reports the error, if any
		}
	}
	k.keys[0] = key
	return e.planRoom.Of(plan{columns: k.columns, stored: &k.rows, keys: k.keys[:], usage: k.usage})
}
