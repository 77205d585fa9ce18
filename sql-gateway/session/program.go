package session

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// programs is a session's state for stored programs: the compiled programs and the active calls.
type programs struct {
	compiled interpreter.Cache
	// enclosing is the stack of statements whose triggers or functions are running, outermost first.
	enclosing     []*execution
	innermostKind string // what the innermost enclosing statement is running: "trigger" or "function"
	// running counts the active calls of each routine, by routine id.
	running map[int64]int
	// lasting are the warnings that the client's statement reports when it ends; see warnInProgram.
	lasting []interpreter.Diagnostic
}

// runAs calls run with db as the current database, and with the sql_mode and the collations that a stored program was created
// with. If definer is true, it also switches to the privileges of the program's definer.
func (s *Session) runAs(o *schema.Origin, db string, definer bool, run func() error) error {
	invoker, database, mode := s.principal, s.db, s.vars.Text("sql_mode")
	defer func() {
		s.principal, s.db = invoker, database
		if s.vars.Text("sql_mode") != mode {
			s.vars.Set("sql_mode", mode)
			s.setMode(mode)
		}
	}()
	s.db = db
	if definer {
		if err := s.actAs(o.Definer); err != nil {
			return err
		}
	}
	if mode != o.SQLMode {
		s.vars.Set("sql_mode", sysvar.SQLModeInForce(o.SQLMode))
		s.setMode(o.SQLMode)
	}
	client, collation := s.vars.At(sysvar.CharacterSetClient).Text, s.vars.At(sysvar.CollationConnection).Text
	defer s.restoreNames(client, collation)
	if o.Collate != "" && o.Collate != collation {
		s.vars.SetLinked("collation_connection", o.Collate)
	}
	defaults := o.Defaults
	if defaults == (schema.CollationDefaults{}) {
		defaults = s.gw.earlierCollations()
	}
	if callers := schema.CollationDefaultsOf(s.vars.Text); defaults != callers {
		defer s.setCollationDefaults(callers)
		s.setCollationDefaults(defaults)
	}
	return run()
}

func (s *Session) setCollationDefaults(d schema.CollationDefaults) {
	s.vars.Set(schema.DefaultCollations, d.Sets)
	s.vars.Set(schema.UTF8MB4Collation, d.UTF8MB4)
}

// restoreNames sets the character set of the client's statements and the connection's collation back after a stored program, which
// may have run SET NAMES.
func (s *Session) restoreNames(client, collation string) {
	if s.vars.At(sysvar.CharacterSetClient).Text != client {
		s.vars.Set("character_set_client", client)
	}
	if s.vars.At(sysvar.CollationConnection).Text != collation {
		s.vars.SetLinked("collation_connection", collation)
	}
}

// assignsStrictly reports whether a stored program fails if it loses data while it computes a value that it assigns or returns.
func (s *Session) assignsStrictly() bool { return s.parser.mode.HasStrictMode() }

// assignResult makes e evaluate values for the variables, parameters or the result of a stored program.
func (e *execution) assignResult() {
	if e.expr.Assigns = true; e.s.assignsStrictly() {
		e.expr.EvaluateStrictly()
	}
}

// actAs switches the session to the privileges of a definer.
func (s *Session) actAs(definer string) error {
	name := privilege.DefinerName(definer)
	if name == s.account {
		return nil
	}
	if !s.unrestricted {
		found := s.gw.Catalog.Accounts().Definer(name)
		if found == nil {
			return mysql.NewErr(mysql.ErrNoSuchUser, name.User, name.Host)
		}
		s.principal, name = principal{roles: found.DefaultRoles}, found.Name
	}
	s.account = name
	return nil
}
