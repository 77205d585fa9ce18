package session

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// programs are the stored programs that a session has run.
type programs struct {
	parser   *sqlParser // of its own: the session's has the statement that runs
	compiled map[any]compiledProgram
	// around are the statements whose triggers and functions run, the outermost first.
	around []surrounding
	inside string // what the innermost of them runs: trigger or function
	// running counts the calls of routines that are under way, by their ids.
	running map[int64]int
}

// surrounding is a statement whose triggers or functions run, with the database that was the current one.
type surrounding struct {
	*execution
	db string
}

type compiledProgram struct {
	*program.Program
	of *schema.Table // a trigger's, as it was then
}

// programsMost bounds how many compiled programs a session keeps.
const programsMost = 256

// keep remembers a program by its definition.
func (p *programs) keep(key any, c compiledProgram) {
	if p.compiled == nil || len(p.compiled) >= programsMost {
		p.compiled = make(map[any]compiledProgram)
	}
	p.compiled[key] = c
}

// compiledTrigger gives the program of a trigger.
func (s *Session) compiledTrigger(t *schema.Table, tr *schema.Trigger) (*program.Program, error) {
	if c, ok := s.programs.compiled[tr]; ok && c.of == t {
		return c.Program, nil
	}
	p, err := program.CompileTrigger(t, tr, s.programOptions(&tr.Origin))
	if err == nil {
		s.programs.keep(tr, compiledProgram{p, t})
	}
	return p, err
}

// programOptions have a text read as it was when the program was created.
func (s *Session) programOptions(o *schema.Origin) program.Options {
	if s.programs.parser == nil {
		s.programs.parser = newParser(s.srv.log)
	}
	parser := s.programs.parser
	if _, mode, err := sysvar.ParseSQLMode(o.SQLMode); err == nil {
		parser.setMode(mode)
	}
	charset, _, _ := strings.Cut(o.DBCollate, "_")
	return program.Options{
		Mode: parser.mode, Charset: charset, Collate: o.DBCollate,
		Parse: func(text string) (ast.StmtNode, error) {
			nodes, err := parser.parse(text, o.Charset, o.Collate)
			if err != nil || len(nodes) != 1 {
				return nil, err
			}
			return nodes[0], nil
		},
		IsSystem: func(name string) bool { _, known := sysvar.Lookup(strings.ToLower(name)); return known },
	}
}

// runAs runs a stored program of a database with the sql_mode and the connection collation of its creation and, if definer is
// set, the privileges of its definer.
func (s *Session) runAs(o *schema.Origin, db string, definer bool, run func() error) error {
	who, database, mode := s.actor, s.db, s.vars.Text("sql_mode")
	defer func() {
		s.actor, s.db = who, database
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
		s.vars.Set("sql_mode", o.SQLMode)
		s.setMode(o.SQLMode)
	}
	if caller := s.vars.At(sysvar.CollationConnection).Text; o.Collate != "" && o.Collate != caller {
		s.vars.SetLinked("collation_connection", o.Collate)
		defer s.vars.SetLinked("collation_connection", caller)
	}
	return run()
}

// actAs gives the session the privileges of a definer.
func (s *Session) actAs(definer string) error {
	at := strings.LastIndexByte(definer, '@')
	name := account.NewName(definer[:max(at, 0)], definer[at+1:])
	if name == s.account {
		return nil
	}
	if !s.everything {
		found := s.srv.catalog.Accounts().Definer(name)
		if found == nil {
			return errCode(mysql.ErrNoSuchUser, name.User, name.Host)
		}
		s.actor, name = actor{roles: found.DefaultRoles}, found.Name
	}
	s.account = name
	return nil
}
