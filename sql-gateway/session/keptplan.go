package session

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// keptPlan is what a prepared statement keeps from one execution to the next if it reads columns of one record by its key: most
// statements of many applications, for which planning and assembling operators took more time than all the rest. The zero
// value knows nothing.
type keptPlan struct {
	point   *planner.PointPlan // nil: the statement has to be planned
	db      string             // the session's when it was planned, where names without one look
	columns []wire.Column
	schema  *schema.Snapshot // that had the plan's table last
	rows    storedRows
	keys    [1][]byte // of the record in this execution
}

// keep takes over a plan, if it reads one record.
func (k *keptPlan) keep(e *execution, p *plan) bool {
	*k = keptPlan{point: p.Point(), db: e.s.db}
	if k.point != nil {
		k.columns, k.rows = p.columns, storedRows{table: k.point.Table, columns: k.point.Columns()}
	}
	return k.point != nil
}

// plan is the kept plan for an execution, nil if the statement has to be planned.
func (k *keptPlan) plan(e *execution) *plan {
	if k.point == nil || k.db != e.s.db || e.s.txn.Snapshot() != nil {
		return nil
	}
	key, ok := k.point.Key(len(e.params), func(i int) (datum.Datum, *tipb.FieldType) { return e.params[i].Value, e.params[i].Type })
	if !ok {
		return nil
	}
	t := k.point.Table
	if !(tables{e}).still(t, k.schema) {
		k.schema = e.s.srv.catalog.Current()
		if now, err := (tables{e}).Table(t.DB, t.Name); err != nil || now != t {
			k.point = nil
			return nil // planning finds the error, too
		}
	}
	k.keys[0] = key
	return &plan{columns: k.columns, stored: &k.rows, keys: k.keys[:]}
}
