package session

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// functions gives expressions access to the session: its variables, its clock, and information functions such as USER().
type functions struct{ e *execution }

var (
	_ scalar.Vars         = functions{}
	_ scalar.SessionFuncs = functions{}
	_ expr.Session        = functions{}
)

// SysVar implements scalar.Vars.
func (f functions) SysVar(name string, global bool) (string, bool) {
	name = strings.ToLower(name)
	if name == "tidb_current_ts" && (f.e.s.txn.Underway() || f.e.s.txn.Current() != nil) {
		if _, err := f.e.reads.Transaction(f.e.ctx); err != nil { // the transaction or its snapshot may be deferred
			f.e.variableErr = err
			return "", false
		}
	}
	if name == "collation_connection" && !global && f.e.collation != "" {
		return compat.Value(name, f.e.collation), true
	}
	if variable, ok := strings.CutPrefix(name, sysvar.Earlier); ok {
		return f.e.s.gw.earlierCollations().Get(variable), true
	}
	if name == sysvar.ExchangeStores {
		return strconv.Itoa(f.e.reads.ExchangeStores()), true
	}
	if f.e.s.gw.isLogVar(name) {
		var val string
		if f.e.variableErr == nil {
			val, f.e.variableErr = source(f).logVar(f.e.ctx, name)
		}
		return val, f.e.variableErr == nil
	}
	return f.e.s.sysVar(name, global)
}

// UserVar implements scalar.Vars; an unset variable is NULL.
func (f functions) UserVar(name string) (datum.Datum, *tipb.FieldType) {
	v := f.e.s.userVar(name)
	return v.val, v.ft
}

// SetUserVar implements expr.Session.
func (f functions) SetUserVar(name string, val datum.Datum, ft *tipb.FieldType) {
	f.e.saveUserVars()
	f.e.s.setUserVar(name, newUserVar(val, ft))
}

// saveUserVars saves the user variables before the statement first changes them, so that a retry can start from the same values.
func (e *execution) saveUserVars() {
	if e.savedUserVars == nil {
		e.savedUserVars, e.s.userVars = e.s.userVars, maps.Clone(e.s.userVars)
	}
}

// undoAssignments resets the user variables and LAST_INSERT_ID() to their values from before the statement.
func (e *execution) undoAssignments() {
	e.lastInsertID = nil
	if e.savedUserVars != nil {
		e.s.userVars, e.savedUserVars = e.savedUserVars, nil
	}
}

// Now implements scalar.Vars.
func (f functions) Now() time.Time { return f.e.now }

// Info implements scalar.Vars.
func (f functions) Info(name string) (datum.Datum, bool) {
	s := f.e.s
	switch strings.ToUpper(name) {
	case "DATABASE", "SCHEMA":
		if s.db == "" {
			return datum.Datum{}, true
		}
		return datum.NewString(s.db), true
	case "USER":
		return datum.NewString(s.user() + "@" + s.addr), true
	case "CURRENT_USER":
		return datum.NewString(s.account.Plain()), true
	case "CURRENT_RESOURCE_GROUP":
		return datum.NewString(s.resourceGroup()), true
	case "CURRENT_ROLE":
		return datum.NewString(s.currentRole()), true
	case "CONNECTION_ID":
		return datum.NewUint64(s.id), true
	case "VERSION":
		return datum.NewString(s.vars.Text("version")), true
	case "TIDB_VERSION":
		return datum.NewString("Release Version: " + s.gw.Release + "\nEdition: Scree"), true
	case "LAST_INSERT_ID":
		return datum.NewUint64(f.insertID()), true
	case "ROW_COUNT":
		return datum.NewInt64(s.rowCount), true
	case "FOUND_ROWS":
		return datum.NewUint64(s.foundRows), true
	default:
		return datum.Datum{}, false
	}
}

// insertID implements LAST_INSERT_ID(), which sees an earlier LAST_INSERT_ID(id) of the same statement.
func (f functions) insertID() uint64 {
	if id := f.e.lastInsertID; id != nil {
		return *id
	}
	return f.e.s.lastInsertID
}

// setInsertID implements LAST_INSERT_ID(id).
func (f functions) setInsertID(id datum.Datum) datum.Datum {
	var v uint64 // 0 for NULL
	switch id.Kind() {
	case datum.Int64:
		v = uint64(id.Int64())
	case datum.Uint64:
		v = id.Uint64()
	}
	f.e.lastInsertID = &v
	return id
}

// Call implements scalar.SessionFuncs and expr.Session.
func (f functions) Call(name string, args []datum.Datum) (datum.Datum, error) {
	switch name {
	case "tidb_bounded_staleness":
		return staleRead{f.e}.boundedStaleness(args[0], args[1])
	case "last_insert_id":
		if len(args) == 0 {
			return datum.NewInt64(int64(f.insertID())), nil
		}
		return f.setInsertID(args[0]), nil
	case "ps_thread_id": // a connection's performance_schema thread id is its connection id
		return args[0], nil
	case "validate_password_strength":
		if args[0].IsNull() {
			return args[0], nil
		}
		rules := f.e.s.accountContext(f.e.now).Rules
		return datum.NewInt64(rules.Strength(f.e.s.account.User, textOf(args[0]))), nil
	case "sleep":
		f.e.setBlocked(true)
		defer f.e.setBlocked(false)
		return sleep(f.e.ctx, args[0])
	default:
		return f.userLock(name, args)
	}
}
