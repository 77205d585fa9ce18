package session

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/terror"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// hintScope holds the effects of a statement's SET_VAR and RESOURCE_GROUP hints, and the session state to restore when the
// statement ends.
type hintScope struct {
	s        *Session
	warnings []interpreter.Diagnostic
	changed  bool // a variable was set, and vars, mode and location hold the previous state
	vars     sysvar.Values
	mode     mysql.SQLMode
	location *time.Location
	// resourceGroup is the group that a hint names, or empty.
	resourceGroup string
	// refusal is for a value that Scree does not support. It fails the statement, whereas an invalid hint is only ignored.
	refusal error
}

// MySQL's codes for a SET_VAR hint with an unknown variable, and with a variable that a hint cannot set.
const (
	codeUnresolvedHintName = 3128
	codeNotHintUpdatable   = 3637
)

// notHintable lists the variables that SET_VAR cannot set, because setting them has side effects.
var notHintable = map[string]bool{
	"autocommit": true, "last_insert_id": true, "identity": true, "long_query_time": true, "tidb_snapshot": true, "sql_log_bin": true,
	"transaction_isolation": true, "tx_isolation": true, "transaction_read_only": true, "tx_read_only": true,
}

// applyHints sets the variables that the statement's hints name. The caller must call restore on the result when the statement
// ends.
func (s *Session) applyHints(ctx context.Context, st *statement) hintScope {
	a := hintScope{s: s}
	for _, err := range st.parseWarnings {
		if known, ok := errors.AsType[*terror.Error](err); ok {
			err = terror.ToSQLError(known)
		}
		a.addWarning(ctx, err)
	}
	hints := hint.OfStatement(st.node)
	for _, w := range hints.Warnings {
		a.warnings = append(a.warnings, interpreter.Diagnostic{Level: "Warning", Code: w.Code, Message: w.Message})
	}
	for _, v := range hints.Variables() {
		if err := a.set(v); sysvar.IsRefusal(err) {
			a.refusal = err
		} else if err != nil {
			a.addWarning(ctx, err)
		}
	}
	if name := hints.ResourceGroup; name != "" {
		if err := s.checkResourceGroup(name); err != nil {
			a.addWarning(ctx, err)
		} else {
			a.resourceGroup = name
		}
	}
	return a
}

func (a *hintScope) set(v hint.SetVar) error {
	def, known := sysvar.Lookup(v.Name)
	switch {
	case !known:
		return sqlerr.Errorf(codeUnresolvedHintName, "Unresolved name '%s' for SET_VAR hint", v.Name)
	case notHintable[v.Name] || def.CheckScope(false) != nil:
		return sqlerr.Errorf(codeNotHintUpdatable, "Variable %s cannot be set using SET_VAR hint.", v.Name)
	}
	s := a.s
	val, _, err := def.CheckChange(s.vars.Text(v.Name), v.Value)
	if err != nil {
		return err
	}
	if !s.unrestricted {
		if err := s.checker().SessionVariable(v.Name); err != nil {
			return err
		}
	}
	if err := s.checkTextVariable(v.Name, val); err != nil {
		return err
	}
	if !a.changed {
		a.changed, a.vars, a.mode, a.location = true, s.vars, s.parser.mode, s.location
		s.vars = s.vars.Clone()
	}
	s.vars.SetLinked(v.Name, val)
	switch v.Name {
	case "sql_mode":
		s.setMode(val)
	case "time_zone":
		s.location = sysvar.ZoneOrSystem(val)
	}
	return nil
}

// addWarning records err as the reason why a hint is ignored.
func (a *hintScope) addWarning(ctx context.Context, err error) {
	e := clienterr.Of(ctx, err)
	a.warnings = append(a.warnings, interpreter.Diagnostic{Level: "Warning", Code: e.Code, Message: e.Message})
}

// reportWarnings adds the warnings about ignored hints to the session's diagnostics.
func (a *hintScope) reportWarnings() {
	for _, w := range a.warnings {
		a.s.warn(w.Level, w.Code, w.Message)
	}
}

// restore undoes the changes to the session's variables.
func (a *hintScope) restore() {
	if a.changed {
		a.s.vars, a.s.location = a.vars, a.location
		a.s.parser.mode = a.mode
	}
}
