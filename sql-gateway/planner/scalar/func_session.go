package scalar

import (
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// SessionFuncs may be implemented by a Context's Vars: functions of the session that are called once while the statement is planned
// (TIDB_BOUNDED_STALENESS of two DATETIMEs to one).
type SessionFuncs interface {
	Call(name string, args []datum.Datum) (datum.Datum, error)
}

var sessionInfo = map[string]string{
	"database": "DATABASE", "schema": "DATABASE", "user": "USER", "session_user": "USER", "system_user": "USER",
	"current_user": "CURRENT_USER", "connection_id": "CONNECTION_ID", "version": "VERSION", "last_insert_id": "LAST_INSERT_ID",
	"row_count": "ROW_COUNT", "found_rows": "FOUND_ROWS", "current_role": "CURRENT_ROLE", "tidb_version": "TIDB_VERSION",
	"ps_current_thread_id": "CONNECTION_ID", "current_resource_group": "CURRENT_RESOURCE_GROUP",
}

// sessionCalls act on the session or the server for each row, see expr.Session.
var sessionCalls = map[string]struct {
	args     int
	userLock bool
}{
	"get_lock": {2, true}, "release_lock": {1, true}, "release_all_locks": {0, true},
	"is_free_lock": {1, true}, "is_used_lock": {1, true},
	"sleep": {args: 1}, "last_insert_id": {args: 1}, "validate_password_strength": {args: 1}, "ps_thread_id": {args: 1},
}

// Session answers functions of the session and the clock with constants.
func (b *Builder) Session(name string, args []*Expr) (_ *Expr, ok bool, err error) {
	if info, ok := sessionInfo[name]; ok && len(args) == 0 {
		e := b.FromSession(func(b *Builder, vars Vars) *Expr {
			d, known := vars.Info(info)
			switch {
			case !known:
				return nil
			case d.Kind() == datum.Bytes:
				return b.SystemText(string(d.Bytes()))
			}
			return b.ConstOf(d, nil)
		})
		if e == nil {
			return nil, true, sqlerr.NotSupported("%s()", info)
		}
		return e, true, nil
	}
	if call, ok := sessionCalls[name]; ok {
		if len(args) != call.args {
			return nil, true, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, name)
		}
		e, err := b.SessionCall(name, args)
		return e, true, err
	}
	if name == ast.TiDBBoundedStaleness {
		e, err := b.boundedStaleness(name, args)
		return e, true, err
	}
	return b.clock(name, args)
}

// SystemText is the result of a function such as USER(). Its type allows NULL, as DATABASE() may be that.
func (b *Builder) SystemText(text string) *Expr {
	e := b.TextFrom(FromServer, text)
	e.Type = Nullable(e.Type)
	return e
}

// boundedStaleness is TIDB_BOUNDED_STALENESS(from, to): the newest time between the two that replicas can tell of.
func (b *Builder) boundedStaleness(name string, args []*Expr) (_ *Expr, err error) {
	ft := TimeType(column.TypeDatetime, MaxFsp)
	times := make([]*Expr, len(args))
	for i, a := range args {
		if times[i], err = b.CastTo(a, ft); err != nil {
			return nil, err
		}
	}
	return b.sessionCall(name, times, 2, ft)
}

// sessionCall has the session compute a function of constants; ft nil is the natural type of what comes back.
func (b *Builder) sessionCall(name string, args []*Expr, want int, ft *tipb.FieldType) (*Expr, error) {
	if len(args) != want {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, name)
	}
	fns, ok := b.Ctx.Vars.(SessionFuncs)
	if !ok {
		return nil, sqlerr.NotSupported("%s()", strings.ToUpper(name))
	}
	vals := make([]datum.Datum, len(args))
	for i, a := range args {
		if !a.IsConst() {
			return nil, sqlerr.NotSupported("%s() of a column", strings.ToUpper(name))
		}
		vals[i] = a.Value()
	}
	d, err := fns.Call(name, vals)
	if err != nil {
		return nil, err
	}
	return b.ConstOf(d, ft), nil
}

// clock answers NOW() and its kin with the statement's time.
func (b *Builder) clock(name string, args []*Expr) (*Expr, bool, error) {
	tp, utc := int32(column.TypeDatetime), false
	switch name {
	case ast.Now, ast.CurrentTimestamp, ast.LocalTime, ast.LocalTimestamp, ast.Sysdate:
	case ast.Curdate, ast.CurrentDate:
		tp = column.TypeDate
	case ast.Curtime, ast.CurrentTime:
		tp = column.TypeDuration
	case ast.UTCTimestamp:
		utc = true
	case ast.UTCDate:
		tp, utc = column.TypeDate, true
	case ast.UTCTime:
		tp, utc = column.TypeDuration, true
	case ast.UnixTimestamp:
		if len(args) == 0 {
			return b.FromSession(func(_ *Builder, vars Vars) *Expr { return WithNotNull(IntConst(vars.Now().Unix())) }), true, nil
		}
		return nil, false, nil
	default:
		return nil, false, nil
	}
	fsp, err := fspArg(name, args)
	if err != nil {
		return nil, true, err
	}
	return b.FromSession(func(_ *Builder, vars Vars) *Expr {
		t := vars.Now()
		if utc {
			t = t.UTC()
		}
		return WithNotNull(clockTime(tp, fsp, t))
	}), true, nil
}

// clockTime is a time as a DATETIME, a DATE, or the TIME of its day.
func clockTime(tp int32, fsp int, t time.Time) *Expr {
	t = t.Truncate(time.Duration(pow10(9 - fsp)))
	y, m, d := t.Date()
	switch tp {
	case column.TypeDuration:
		return Const(datum.NewDuration(value.FromGoTime(t, fsp).Duration()), DurationType(fsp))
	case column.TypeDate:
		return Const(datum.NewTime(value.MakeTime(y, int(m), d, 0, 0, 0, 0)), TimeType(tp, 0))
	default:
		return Const(datum.NewTime(value.FromGoTime(t, fsp)), TimeType(tp, fsp))
	}
}

func pow10(n int) int64 {
	p := int64(1)
	for ; n > 0; n-- {
		p *= 10
	}
	return p
}

func fspArg(name string, args []*Expr) (int, error) {
	if len(args) == 0 {
		return 0, nil
	}
	if len(args) > 1 {
		return 0, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, name)
	}
	if !args[0].IsConst() || args[0].ValueKind() != datum.Int64 || args[0].Value().Int64() < 0 {
		return 0, sqlerr.New(mysql.ErrWrongArguments, name)
	}
	if n := args[0].Value().Int64(); n <= MaxFsp {
		return int(n), nil
	}
	return 0, sqlerr.New(mysql.ErrTooBigPrecision, args[0].Value().Int64(), name, MaxFsp)
}
