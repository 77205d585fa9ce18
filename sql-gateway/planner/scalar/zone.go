package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// wallClockType is the type under which a time constant enters a DAG. Every time in the planner, a TIMESTAMP too, is wall-clock
// time in the session's zone, whereas tipb defines a TIMESTAMP constant as UTC. So the planner never sends one: it sends a
// DATETIME, which no executor converts. constPB is the only place that encodes constants.
func wallClockType(ft *tipb.FieldType) *tipb.FieldType {
	if ft.Tp != column.TypeTimestamp {
		return ft
	}
	datetime := *ft
	datetime.Tp = column.TypeDatetime
	return &datetime
}

// DependsOnZone reports whether e's value depends on the time zone of the session.
func (e *Expr) DependsOnZone() bool {
	found := false
	e.walk(func(x *Expr) bool {
		found = found || x.Type.Tp == column.TypeTimestamp || x.body != nil ||
			x.Kind == KindFunc && (x.Name == "from_unixtime" || x.Name == "unix_timestamp")
		return !found
	})
	return found
}
