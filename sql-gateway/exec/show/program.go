package show

import (
	"context"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// This file implements the SHOW statements for stored programs.

// triggers implements SHOW TRIGGERS for one database. LIKE matches the table name, not the trigger name.
func triggers(ctx context.Context, q *request, t *Result) error {
	db, err := q.database()
	if err != nil {
		return err
	}
	rows, err := q.infoschema(ctx, "TRIGGERS", infoschema.InDatabase(db.Name))
	for _, r := range rows {
		if r[1] == db.Name {
			t.Add(r[2], r[3], r[6], r[9], r[11], r[16], r[17], r[18], r[19], r[20], r[21])
		}
	}
	t.like = 2
	return err
}

var createTriggerColumns = []string{
	"Trigger", "sql_mode", "SQL Original Statement", "character_set_client", "collation_connection", "Database Collation", "@Created",
}

// program returns the database and the name of the stored program that the statement names.
func (q *request) program() (db, name string, err error) {
	if db = q.stmt.Procedure.Schema.O; db == "" {
		db, err = q.dbName()
	}
	return db, q.stmt.Procedure.Name.O, err
}

func createTrigger(_ context.Context, q *request, t *Result) error {
	db, name, err := q.program()
	if err != nil {
		return err
	}
	table, tr := q.Schema().Trigger(db, name)
	if tr == nil {
		return sqlerr.New(mysql.ErrTrgDoesNotExist)
	}
	if held, _ := q.Access().Table(strings.ToLower(table.DB), strings.ToLower(table.Name)); held&account.Trigger == 0 {
		return privilege.Lacks("TRIGGER")
	}
	text := schema.PortableTrigger(schema.CreateTriggerText(table, tr), table, tr)
	text = q.programText(text, &tr.Origin, q.hasMode("ANSI_QUOTES"), headerNames+1) // the table
	t.Add(tr.Name, sysvar.PortableSQLMode(tr.SQLMode), text,
		definitionCharset(text, tr.Charset), tr.Collate, tr.DBCollate, time.UnixMicro(tr.Created).In(q.Location()))
	return nil
}

// routineStatus implements SHOW PROCEDURE STATUS and SHOW FUNCTION STATUS.
func routineStatus(kind string) func(context.Context, *request, *Result) error {
	return func(ctx context.Context, q *request, t *Result) error {
		rows, err := q.infoschema(ctx, "ROUTINES", nil)
		for _, r := range rows {
			if r[4] == kind {
				t.Add(r[2], r[3], r[4], r[27], r[24], r[23], r[22], r[26], r[28], r[29], r[30], r[17])
			}
		}
		t.like = 1
		return err
	}
}

var (
	createProcedureColumns = []string{
		"Procedure", "sql_mode", "Create Procedure", "character_set_client", "collation_connection", "Database Collation",
	}
	createFunctionColumns = []string{
		"Function", "sql_mode", "Create Function", "character_set_client", "collation_connection", "Database Collation",
	}
)

// createRoutine implements SHOW CREATE PROCEDURE and SHOW CREATE FUNCTION.
func createRoutine(kind string) func(context.Context, *request, *Result) error {
	return func(ctx context.Context, q *request, t *Result) error {
		db, name, err := q.program()
		if err != nil {
			return err
		}
		rows, err := q.infoschema(ctx, "ROUTINES", infoschema.InDatabase(db))
		if err != nil {
			return err
		}
		for _, row := range rows { // only the routines that the account may see
			r := q.Schema().Routine(kind, db, name)
			if r == nil || row[2] != r.DB || row[3] != r.Name || row[4] != kind {
				continue
			}
			var module []byte
			if r.Module != "" {
				if module, err = q.Module(ctx, r.Module); err != nil {
					return err
				}
			}
			create := func(r *schema.Routine) string { return schema.CreateRoutineText(r, q.Style()) }
			definition := schema.PortableRoutine(r.WithModule(module), create)
			definition = q.programText(definition, &r.Origin, syntax.ModeOf(r.SQLMode).HasANSIQuotesMode(), headerNames)
			text := any(definition)
			if row[15] == nil {
				text = nil
			}
			t.Add(r.Name, sysvar.PortableSQLMode(r.SQLMode), text, definitionCharset(definition, r.Charset), r.Collate, r.DBCollate)
			return nil
		}
		return sqlerr.New(mysql.ErrSpDoesNotExist, kind, name)
	}
}

func events(ctx context.Context, q *request, t *Result) error {
	db, err := q.database()
	if err != nil {
		return err
	}
	rows, err := q.infoschema(ctx, "EVENTS", infoschema.InDatabase(db.Name))
	for _, r := range rows {
		t.Add(r[1], r[2], r[3], r[4], r[7], r[8], r[9], r[10], r[12], r[13], r[14], r[20], r[21], r[22], r[23])
	}
	t.like = 1
	return err
}

var createEventColumns = []string{
	"Event", "sql_mode", "time_zone", "Create Event", "character_set_client", "collation_connection", "Database Collation",
}

func createEvent(_ context.Context, q *request, t *Result) error {
	db, name, err := q.program()
	if err != nil {
		return err
	}
	r := q.Schema().Routine(schema.EventKind, db, name)
	if r == nil {
		return sqlerr.New(mysql.ErrEventDoesNotExist, name)
	}
	zone, err := sysvar.ParseZone(r.Schedule.TimeZone)
	if err != nil {
		return err
	}
	create := func(r *schema.Routine) string { return schema.CreateEventText(r, zone, q.Style()) }
	text := q.programText(schema.PortableRoutine(r, create), &r.Origin, q.hasMode("ANSI_QUOTES"), headerNames)
	t.Add(r.Name, sysvar.PortableSQLMode(r.SQLMode), r.Schedule.TimeZone, text,
		definitionCharset(text, r.Charset), r.Collate, r.DBCollate)
	return nil
}

// definitionCharset returns the character_set_client with which the text of a program, created with the set client, can be loaded
// again. Dump programs read the text without conversion, and so get UTF-8.
func definitionCharset(text, client string) string {
	if set := charset.Find(client); set == nil || set.Native() || syntax.IsASCII(text) {
		return client
	}
	return schema.DefaultCharset
}
