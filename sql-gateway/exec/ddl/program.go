package ddl

import (
	"cmp"
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// createProgram executes CREATE for a stored program, and ALTER EVENT.
func (s *Statement) createProgram(ctx context.Context, stmt *program.CreateStmt) (wire.OK, error) {
	return s.commitAndRun(ctx, func(ctx context.Context) error {
		switch {
		case stmt.Kind == program.Trigger:
			return s.createTrigger(ctx, stmt.Header)
		case stmt.Alters:
			return s.alterEvent(ctx, stmt.Header)
		case stmt.Kind == program.Event:
			return s.createEvent(ctx, stmt.Header)
		}
		return s.createRoutine(ctx, stmt.Header)
	})
}

// alterRoutine executes ALTER PROCEDURE or ALTER FUNCTION.
func (s *Statement) alterRoutine(ctx context.Context, stmt *dialect.AlterRoutineStmt) (wire.OK, error) {
	db, name := s.dbOf(stmt.ProcedureName), stmt.ProcedureName.Name.O
	r := s.Catalog.Current().Routine(stmt.Kind, db, name)
	if r == nil {
		return wire.OK{}, schema.NewError(mysql.ErrSpDoesNotExist, stmt.Kind, db+"."+name)
	}
	traits, err := program.ReadAlter(stmt.Traits, r.Traits, program.Options{Mode: s.Mode})
	if err != nil {
		return wire.OK{}, err
	}
	return s.commitAndRun(ctx, func(ctx context.Context) error {
		return s.Catalog.AlterRoutine(ctx, r, func(r *schema.Routine) { r.Traits, r.Modified = traits, s.Now.UnixMicro() })
	})
}

// dropRoutine executes DROP for a stored program. A missing program is an error, or a note with IF EXISTS.
func (s *Statement) dropRoutine(ctx context.Context, stmt *dialect.DropRoutineStmt) (wire.OK, error) {
	name := stmt.ProcedureName.Name.O
	if stmt.Kind == "TRIGGER" {
		db := s.dbOf(stmt.ProcedureName)
		if db == "" {
			return wire.OK{}, schema.NewError(mysql.ErrNoDB)
		}
		if _, tr := s.Catalog.Current().Trigger(db, name); tr != nil {
			return s.commitAndRun(ctx, func(ctx context.Context) error { return s.Catalog.DropTrigger(ctx, db, name) })
		}
	}
	if r := s.Catalog.Current().Routine(stmt.Kind, s.dbOf(stmt.ProcedureName), name); r != nil {
		return s.commitAndRun(ctx, func(ctx context.Context) error {
			if err := s.Catalog.DropRoutine(ctx, r.Kind, r.DB, r.Name); err != nil {
				return err
			}
			s.RevokeRoutine(ctx, r)
			return nil
		})
	}
	missing := schema.NewError(mysql.ErrSpDoesNotExist, stmt.Kind, s.dbOf(stmt.ProcedureName)+"."+name)
	switch {
	case stmt.Kind == "TRIGGER":
		missing = schema.NewError(mysql.ErrTrgDoesNotExist)
	case stmt.Kind == "EVENT" && stmt.IfExists:
		missing = schema.NewError(mysql.ErrSpDoesNotExist, "Event", name)
	case stmt.Kind == "EVENT":
		missing = schema.NewError(mysql.ErrEventDoesNotExist, name)
	}
	if !stmt.IfExists {
		return wire.OK{}, missing
	}
	s.Warn(schema.NoteOf(missing))
	return wire.OK{}, nil
}

// createRoutine executes CREATE PROCEDURE or CREATE FUNCTION.
func (s *Statement) createRoutine(ctx context.Context, h *program.Header) error {
	db := cmp.Or(h.Name.DB, s.DB)
	if db == "" {
		return schema.NewError(mysql.ErrNoDB)
	}
	origin, err := s.origin(h, db)
	if err != nil {
		return err
	}
	if h.IfNotExists && s.Catalog.Current().Routine(string(h.Kind), db, h.Name.Name) != nil {
		s.Warn(schema.NoteOf(schema.NewError(mysql.ErrSpAlreadyExists, string(h.Kind), h.Name.Name)))
		return nil
	}
	h.Name.DB = db
	p, err := interpreter.Compile(h, &origin)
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
	if err := s.Catalog.CreateRoutineWithModule(ctx, db, r, module, h.OrReplace); err != nil {
		return err
	}
	s.GrantRoutine(ctx, r)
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
