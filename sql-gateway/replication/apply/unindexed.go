package apply

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/session"
)

// resumedScan finds the rows of a table without an index. The source logs the changes of a statement in the order of its scan,
// which is mostly that of the row IDs here. Each search therefore begins after the previous row, and all pass the table once.
type resumedScan struct {
	find, change *session.InternalStatement // both take a row ID after their other parameters
	last         int64
}

// newResumedScan returns nil if the table has an index, or if the statement text chooses among several rows. where is its clause.
func (a *Applier) newResumedScan(t *schema.Table, text, where string, ordered bool) (s *resumedScan, err error) {
	if where == "" || ordered || len(t.Indexes) > 0 || t.IntHandle >= 0 || t.Partitioning != nil || t.Column(bind.RowIDName) != nil {
		return nil, nil
	}
	const id, limit = bind.RowIDName, " LIMIT 1"
	s = &resumedScan{last: math.MinInt64}
	s.find, err = a.ses.Prepare("SELECT " + id + " FROM " + quotedName(t) + strings.TrimSuffix(where, limit) +
		" AND " + id + " > ? ORDER BY " + id + limit)
	if err == nil {
		s.change, err = a.ses.Prepare(strings.TrimSuffix(text, limit) + " AND " + id + " = ?")
	}
	return s, err
}

// apply changes a row, and reports whether it has found one. The parameters of the WHERE clause begin at params[where].
func (s *resumedScan) apply(ctx context.Context, params []wire.Param, where int) (found bool, err error) {
	with := func(params []wire.Param, id int64) []wire.Param {
		return append(slices.Clip(params), wire.Param{Value: datum.NewInt64(id), Type: scalar.IntType()})
	}
	for _, after := range slices.Compact([]int64{s.last, math.MinInt64}) {
		rows, _, err := s.find.Run(ctx, with(params[where:], after)...)
		if err != nil {
			return false, err
		}
		if len(rows) > 0 {
			s.last = rows[0][0].Int64()
			_, affected, err := s.change.Run(ctx, with(params, s.last)...)
			return affected > 0, err
		}
	}
	return false, nil
}
