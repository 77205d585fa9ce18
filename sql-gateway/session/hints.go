package session

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/terror"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
)

// assumed is a session with variables that a statement's hints have set for its time.
type assumed struct {
	s        *Session
	warnings []warning
	changed  bool
	vars     sysvar.Values // before the statement
	mode     mysql.SQLMode
	location *time.Location
	// resourceGroup is the one that a hint names; empty: none does.
	resourceGroup string
}

// MySQL's codes for variables of SET_VAR that there are not, and that it cannot set.
const (
	codeUnresolvedHintName = 3128
	codeNotHintUpdatable   = 3637
)

// notHintable are variables whose change does more than to set them.
var notHintable = map[string]bool{
	"autocommit": true, "last_insert_id": true, "identity": true, "long_query_time": true, "tidb_snapshot": true,
	"transaction_isolation": true, "tx_isolation": true, "transaction_read_only": true, "tx_read_only": true,
}

// assume sets the variables that the statement's hints want, until end is called.
func (s *Session) assume(ctx context.Context, st *statement) assumed {
	a := assumed{s: s}
	for _, err := range st.remarks {
		var known *terror.Error
		if errors.As(err, &known) {
			err = terror.ToSQLError(known)
		}
		a.refuse(ctx, err)
	}
	hints := hint.OfStatement(st.node)
	for _, w := range hints.Warnings {
		a.warnings = append(a.warnings, warning{level: "Warning", code: w.Code, message: w.Message})
	}
	for _, v := range hints.Variables() {
		if err := a.set(v); err != nil {
			a.refuse(ctx, err)
		}
	}
	if name := hints.ResourceGroup; name != "" {
		if err := s.checkResourceGroup(name); err != nil {
			a.refuse(ctx, err)
		} else {
			a.resourceGroup = name
		}
	}
	return a
}

func (a *assumed) set(v hint.SetVar) error {
	def, known := sysvar.Lookup(v.Name)
	switch {
	case !known:
		return sqlError(codeUnresolvedHintName, "Unresolved name '%s' for SET_VAR hint", v.Name)
	case notHintable[v.Name] || def.CheckScope(false) != nil:
		return sqlError(codeNotHintUpdatable, "Variable %s cannot be set using SET_VAR hint.", v.Name)
	}
	val, _, err := def.Check(v.Value)
	if err != nil {
		return err
	}
	s := a.s
	if !a.changed {
		a.changed, a.vars, a.mode, a.location = true, s.vars, s.parser.mode, s.location
		s.vars = s.vars.Clone()
	}
	s.vars.SetLinked(v.Name, val)
	switch v.Name {
	case "sql_mode":
		s.setMode(val)
	case "time_zone":
		s.location = zoneOf(val)
	}
	return nil
}

// refuse makes a warning of why a hint has no effect.
func (a *assumed) refuse(ctx context.Context, err error) {
	e := toSQLError(ctx, err)
	a.warnings = append(a.warnings, warning{level: "Warning", code: e.Code, message: e.Message})
}

// warn tells the client of hints that have no effect.
func (a *assumed) warn() {
	for _, w := range a.warnings {
		a.s.warn(w.level, w.code, w.message)
	}
}

// end gives the session its variables back.
func (a *assumed) end() {
	if a.changed {
		a.s.vars, a.s.location = a.vars, a.location
		a.s.parser.setMode(a.mode)
	}
}
