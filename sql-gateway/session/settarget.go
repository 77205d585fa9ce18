package session

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// setTarget adapts the session to sysvar.Target for a SET statement.
type setTarget struct{ e *execution }

var _ sysvar.Target = setTarget{}

// Eval implements sysvar.Target.
func (t setTarget) Eval(node ast.ExprNode) (datum.Datum, *tipb.FieldType, error) {
	return evaluator{t.e}.Eval(node)
}

// SetUser implements sysvar.Target.
func (t setTarget) SetUser(name string, val datum.Datum, ft *tipb.FieldType) {
	t.e.s.setUserVar(name, newUserVar(val, ft))
}

// Get implements sysvar.Target.
func (t setTarget) Get(name string) string { return t.e.s.vars.Text(name) }

// Warn implements sysvar.Target.
func (t setTarget) Warn(code uint16, message string) { t.e.s.warn("Warning", code, message) }

// SetNext implements sysvar.Target.
func (t setTarget) SetNext(name, val string) error {
	return t.e.s.txn.SetNext(func(next *transaction.Characteristics) {
		switch name {
		case "transaction_isolation":
			next.Isolation = val
		case "tx_read_only":
			next.ReadOnly = val
		}
	})
}

// SetNextTime implements sysvar.Target.
func (t setTarget) SetNextTime(node ast.ExprNode) error { return txnControl{t.e}.setNextReadTS(node) }

// Apply implements sysvar.Target.
func (t setTarget) Apply(name, val string) error {
	e, s := t.e, t.e.s
	if err := binlog.CheckSetting(s.gw.Changes, name, val); err != nil {
		return err
	}
	if err := s.checkTextVariable(name, val); err != nil {
		return err
	}
	if name != "autocommit" && name != "wait_timeout" && val != s.vars.Text(name) {
		s.stateChanges++
	}
	switch name {
	case "autocommit":
		if val != s.vars.Text(name) {
			if s.conn.InManagedTransaction() {
				return sqlerr.NotSupported("SET autocommit = 1 in a Flight SQL transaction")
			}
			if !s.vars.On(name) || !s.txn.Underway() { // switching it off continues a transaction that BEGIN has started
				if err := s.txn.Commit(e.ctx); err != nil {
					return err
				}
			}
		}
	case "sql_log_bin":
		if err := s.checkLogBin(e.ctx, val); err != nil {
			return err
		}
	case "sql_mode":
		s.setMode(val)
	case "long_query_time":
		slow, err := sysvar.ParseSeconds(val)
		if err != nil {
			return err
		}
		s.slow, s.slowSet = slow, true
	case "time_zone":
		s.location = sysvar.ZoneOrSystem(val)
		e.expr.Location = s.location
	case "tidb_snapshot":
		if err := (txnControl{e}).setSnapshot(val); err != nil {
			return err
		}
	case "last_insert_id", "identity":
		id, err := parseID(val)
		if err != nil {
			return sysvar.WrongValue(name, val)
		}
		s.lastInsertID = id
	}
	s.logVariable(name)
	s.vars.SetLinked(name, val)
	return nil
}

// sysVar returns the value of a system variable, and false if the variable is unknown.
func (s *Session) sysVar(name string, global bool) (string, bool) {
	def, known := sysvar.Lookup(name)
	if !known {
		return "", false
	}
	if global || def.Scope == sysvar.Global && name != schema.DefaultCollations { // a session keeps its collations
		val, _ := s.gw.Globals.Get(name)
		return compat.Value(name, val), true
	}
	switch name {
	case "last_insert_id", "identity":
		return strconv.FormatUint(s.lastInsertID, 10), true
	case "timestamp":
		if s.vars.Int(name) == 0 {
			return strconv.FormatFloat(float64(s.gw.Clock.Now().UnixMicro())/1e6, 'f', 6, 64), true
		}
	case "warning_count":
		return strconv.Itoa(s.previous.warnings), true
	case "error_count":
		return strconv.Itoa(s.previous.errors), true
	case "last_plan_from_binding":
		if s.boundPlan {
			return "1", true
		}
		return "0", true
	case "last_plan_from_cache":
		if s.cachedPlan {
			return "1", true
		}
		return "0", true
	case "pseudo_thread_id":
		return strconv.FormatUint(s.id, 10), true
	case "tidb_current_ts":
		if txn := s.txn.Current(); txn != nil && txn.Snapshot == nil {
			return strconv.FormatUint(txn.FirstSnapshotTS(), 10), true
		}
		return strconv.FormatUint(s.txn.StartTS(), 10), true
	}
	return compat.Value(name, s.vars.Text(name)), true
}
