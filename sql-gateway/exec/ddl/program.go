package ddl

import (
	"cmp"
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// resolveCreateProgram resolves CREATE for a stored program, and ALTER EVENT.
func (r *resolver) resolveCreateProgram(h *program.Header) action {
	r.check(r.Privileges.RequireDefiner(h.Definer))
	if h.Wasm && !r.Privileges.Access().Has(account.Super) {
		r.check(privilege.Lacks("SUPER"))
	}
	if h.Kind == program.Trigger {
		table := &ast.TableName{Schema: ast.NewCIStr(h.TriggerDB()), Name: ast.NewCIStr(h.Table.Name)}
		r.permanent(table, account.Trigger)
		return r.commitAndRun(func(ctx context.Context) error { return r.createTrigger(ctx, table.Schema.O, h) })
	}
	create, need := r.createRoutine, account.CreateRoutine
	if h.Kind == program.Event {
		if create, need = r.createEvent, account.Event; h.Alters {
			create = r.alterEvent
		}
	}
	db := r.database(h.Name.DB, need)
	return r.commitAndRun(func(ctx context.Context) error { return create(ctx, db, h) })
}

// routine resolves the routine or event that a statement alters or drops. It returns nil if there is none.
func (r *resolver) routine(kind string, name *ast.TableName) (db string, found *schema.Routine) {
	if kind == schema.EventKind {
		db = r.database(name.Schema.O, account.Event)
		return db, r.Catalog.Current().Routine(kind, db, name.Name.O)
	}
	db = r.database(name.Schema.O, 0)
	found = r.Catalog.Current().Routine(kind, db, name.Name.O)
	// As in MySQL, an account without the privilege does not learn whether the routine exists.
	named := cmp.Or(found, &schema.Routine{Kind: kind, DB: db, Name: name.Name.O})
	if !privilege.OnRoutine(r.Privileges.Access(), named, account.AlterRoutine) {
		r.check(schema.NewError(mysql.ErrProcaccessDenied, "alter routine", r.User.User, r.User.Host, db+"."+name.Name.O))
	}
	return db, found
}

// resolveAlterRoutine resolves ALTER PROCEDURE or ALTER FUNCTION.
func (r *resolver) resolveAlterRoutine(stmt *dialect.AlterRoutineStmt) action {
	db, old := r.routine(stmt.Kind, stmt.Name)
	if old == nil {
		r.check(schema.NewError(mysql.ErrSpDoesNotExist, stmt.Kind, db+"."+stmt.Name.Name.O))
		return nil
	}
	traits, err := program.ReadAlter(stmt.Traits, old.Traits, program.Options{Mode: r.Mode})
	r.check(err)
	return r.commitAndRun(func(ctx context.Context) error {
		return r.Catalog.AlterRoutine(ctx, old, func(p *schema.Routine) { p.Traits, p.Modified = traits, r.Now.UnixMicro() })
	})
}

// resolveDropProgram resolves DROP for a stored program. A missing program is an error, or a note with IF EXISTS.
func (r *resolver) resolveDropProgram(stmt *dialect.DropRoutineStmt) action {
	name, missing := stmt.Name.Name.O, schema.NewError(mysql.ErrTrgDoesNotExist)
	if stmt.Kind == string(program.Trigger) {
		db := r.database(stmt.Name.Schema.O, 0)
		authorize := func(t *schema.Table) error {
			r.permanent(&ast.TableName{Schema: ast.NewCIStr(t.DB), Name: ast.NewCIStr(t.Name)}, account.Trigger)
			return r.err
		}
		if t, _ := r.Catalog.Current().Trigger(db, name); t != nil && authorize(t) == nil {
			return r.commitAndRun(func(ctx context.Context) error { return r.Catalog.DropTrigger(ctx, db, name, authorize) })
		}
	} else {
		switch db, found := r.routine(stmt.Kind, stmt.Name); {
		case found != nil:
			return r.commitAndRun(func(ctx context.Context) error { return r.dropRoutine(ctx, found) })
		case stmt.Kind != schema.EventKind:
			missing = schema.NewError(mysql.ErrSpDoesNotExist, stmt.Kind, db+"."+name)
		case stmt.IfExists:
			missing = schema.NewError(mysql.ErrSpDoesNotExist, "Event", name)
		default:
			missing = schema.NewError(mysql.ErrEventDoesNotExist, name)
		}
	}
	if !stmt.IfExists {
		r.check(missing)
	}
	return func(context.Context) (wire.OK, error) {
		r.Warn(schema.NoteOf(missing))
		return wire.OK{}, nil
	}
}

func (s *Statement) dropRoutine(ctx context.Context, r *schema.Routine) error {
	err := s.Catalog.DropRoutine(ctx, r.Kind, r.DB, r.Name)
	if err == nil {
		s.RevokeRoutine(ctx, r)
	}
	return err
}

// createRoutine executes CREATE PROCEDURE or CREATE FUNCTION.
func (s *Statement) createRoutine(ctx context.Context, db string, h *program.Header) error {
	origin, err := s.origin(h, db)
	if err != nil {
		return err
	}
	if h.IfNotExists && s.Catalog.Current().Routine(string(h.Kind), db, h.Name.Name) != nil {
		s.Warn(schema.NoteOf(schema.NewError(mysql.ErrSpAlreadyExists, string(h.Kind), h.Name.Name)))
		return nil
	}
	h.Name.DB = db
	p, err := compileRoutine(h, &origin)
	if err != nil {
		return err
	}
	r := &schema.Routine{
		DB: db, Name: h.Name.Name, Kind: string(h.Kind), ParamText: h.Params, ReturnText: h.Returns, Body: h.Body,
		Traits: h.Traits, Origin: origin, Modified: origin.Created, Granted: true,
	}
	for _, param := range p.Params {
		mode := "IN"
		if param.Out {
			mode = map[bool]string{true: "INOUT", false: "OUT"}[param.In]
		}
		r.Params = append(r.Params, schema.RoutineParam{Mode: mode, Name: param.Name, Type: param.Type})
	}
	if p.Returns != nil {
		r.Returns = p.Returns.Type
	}
	var module []byte
	if h.Wasm {
		if module, err = s.attachModule(ctx, r, h); err != nil {
			return err
		}
	}
	grants := s.NeedsGrant(r.Kind, db, r.Name)
	if c := changes.ChangeOf(ctx); !grants && c != nil && c.Statement != nil { // a Scree replica grants to the logged account
		c.Statement.User, c.Statement.Host = "", ""
	}
	if err := s.Catalog.CreateRoutineWithModule(ctx, db, r, module, h.OrReplace); err != nil {
		return err
	}
	if grants {
		s.GrantRoutine(ctx, r)
	}
	return nil
}

// origin returns the definer, creation time and session settings to store with a new program. It adds a note if the definer does
// not exist.
func (s *Statement) origin(h *program.Header, db string) (schema.Origin, error) {
	found, err := s.Catalog.Current().Database(db)
	if err != nil {
		return schema.Origin{}, err
	}
	definer := s.User.Plain()
	if h.Definer != nil {
		name := account.NewName(h.Definer.Username, h.Definer.Hostname)
		if definer = name.Plain(); s.Catalog.Accounts().Definer(name) == nil {
			s.Warn(schema.NoteOf(schema.NewError(mysql.ErrNoSuchUser, name.User, name.Host)))
		}
	}
	o := s.parseSettings()
	o.Definer, o.DBCollate, o.Created = definer, found.Collate, s.Now.UnixMicro()
	o.Defaults = schema.CollationDefaultsOf(s.Vars.Text)
	o.MySQLCollations = o.Defaults.Sets == compat.MySQLCollations
	return *o, nil
}

// parseSettings returns the session settings that affect parsing: the SQL mode, client character set and connection collation.
func (s *Statement) parseSettings() *schema.Origin {
	return &schema.Origin{
		SQLMode: s.Vars.Text("sql_mode"),
		Charset: s.Vars.At(sysvar.CharacterSetClient).Text,
		Collate: s.Vars.At(sysvar.CollationConnection).Text,
	}
}

// createTrigger executes CREATE TRIGGER.
func (s *Statement) createTrigger(ctx context.Context, db string, h *program.Header) error {
	if h.Name.DB != "" && !strings.EqualFold(h.Name.DB, db) {
		return schema.NewError(mysql.ErrTrgInWrongSchema)
	}
	if own, err := s.Temporary.Find(db, h.Table.Name); own != nil || err != nil {
		return schema.NewError(mysql.ErrTrgOnViewOrTempTable, h.Table.Name)
	}
	now := s.Catalog.Current()
	t, err := now.Table(db, h.Table.Name)
	if err != nil {
		return err
	}
	if t.View != nil {
		return schema.NewError(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE")
	}
	if of, other := now.Trigger(db, h.Name.Name); of == t && h.IfNotExists {
		note := schema.Warnf(codeTriggerExists, "Trigger '%s' already exists on the table '%s'.'%s'.", other.Name, t.DB, t.Name)
		note.Note = true
		s.Warn(note)
		return nil
	}
	tr := &schema.Trigger{Name: h.Name.Name, Timing: h.Timing, Event: h.On, Body: h.Body}
	if tr.Origin, err = s.origin(h, db); err != nil {
		return err
	}
	if err := checkTrigger(t, tr); err != nil {
		return err
	}
	return s.Catalog.CreateTrigger(ctx, db, t.Name, tr, schema.TriggerOrder{Precedes: h.Order == "PRECEDES", Other: h.Other})
}

// codeTriggerExists is the code of MySQL's note for CREATE TRIGGER IF NOT EXISTS when the table already has the trigger.
const codeTriggerExists = 4099
