package scalar

import (
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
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

// SecondPassInUTC returns the UTC value of a constant that is the second of two instants with its wall-clock time, as a value of a
// trigger's row may be. It returns nil for other expressions.
func (b *Builder) SecondPassInUTC(e *Expr) *Expr {
	if !e.IsConst() || e.ValueKind() != datum.Time || !e.Is(datum.Datum.ComesAgain) {
		return nil
	}
	return b.computed(e, func(b *Builder, e *Expr) *Expr {
		utc, err := e.val.Time().UTC(b.Ctx.Expr.Location, true)
		if err != nil {
			return nil
		}
		return Const(datum.NewTime(utc), wallClockType(e.Type))
	})
}

// ZoneName returns a value of time_zone that means the given zone in every process.
func ZoneName(zone *time.Location) string {
	if name := zone.String(); name != "" {
		return name
	}
	return time.Unix(0, 0).In(zone).Format("-07:00")
}

// ConvertZone converts the wall-clock time e between two zones, and gives it the type ft. The zero date stays as it is. It is the
// only conversion of a TIMESTAMP inside a plan: scans deliver the plan's zone, and values from a plan with another zone must pass
// here.
func (b *Builder) ConvertZone(e *Expr, from, to *time.Location, ft *tipb.FieldType) (*Expr, error) {
	zones := [2]*Expr{b.TextConst(ZoneName(from)), b.TextConst(ZoneName(to))}
	converted, err := b.Call(tipb.ScalarFuncSig_ConvertTz, ast.ConvertTz, Nullable(wallClockType(ft)), e, zones[0], zones[1])
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_IfNullTime, ast.Ifnull, ft, converted, e)
}

// convertTZ builds CONVERT_TZ. The zone SYSTEM is the gateway's, so it is replaced by a name that stores can load.
func convertTZ(b *Builder, name string, a []*Expr) (_ *Expr, err error) {
	for i := 1; i < len(a); i++ {
		if a[i], err = b.EvaluateOnce(a[i:i+1], b.withSystemZone); err != nil {
			return nil, err
		}
	}
	return b.Call(tipb.ScalarFuncSig_ConvertTz, name, TimeType(column.TypeDatetime, FspOf(a[0].Type)), a...)
}

// withSystemZone returns the zone name args[0], or the name of the gateway's zone if that is SYSTEM.
func (b *Builder) withSystemZone(args []*Expr) (*Expr, error) {
	const system = "SYSTEM"
	zone, own := args[0], b.TextConst(ZoneName(value.SystemZone()))
	if zone.IsConst() {
		if zone.Is(func(d datum.Datum) bool {
			return d.Kind() == datum.Bytes && strings.EqualFold(string(d.Bytes()), system)
		}) {
			return own, nil
		}
		return zone, nil
	}
	text, err := b.Cast(zone, StringType(DisplayLen(zone.Type), own.Type))
	if err != nil {
		return nil, err
	}
	if text, err = b.Function(ast.Upper, []*Expr{text}); err != nil {
		return nil, err
	}
	isSystem, err := b.Compare(CmpEQ, text, b.TextConst(system))
	if err != nil {
		return nil, err
	}
	return b.CaseOf([]*Expr{isSystem, own, zone})
}
