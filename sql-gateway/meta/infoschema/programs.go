package infoschema

import (
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// triggers returns the triggers of the tables on which the user has the TRIGGER privilege.
func triggers(src *scope) []Row {
	var rows []Row
	src.eachTable(false, func(t *schema.Table) {
		if len(t.Triggers) == 0 {
			return
		}
		if p, _ := src.Access().Table(strings.ToLower(t.DB), strings.ToLower(t.Name)); p&account.Trigger == 0 {
			return
		}
		order := make(map[string]int64)
		for _, tr := range t.Triggers {
			kind := tr.Timing + tr.Event
			order[kind]++
			rows = append(rows, Row{
				catalogName, t.DB, tr.Name, tr.Event, catalogName, t.DB, t.Name, order[kind], nil, tr.Body, "ROW", tr.Timing,
				nil, nil, "OLD", "NEW",
				time.UnixMicro(tr.Created).In(src.Location()),
				sysvar.PortableSQLMode(tr.SQLMode), tr.Definer, tr.Charset, tr.Collate, tr.DBCollate,
			})
		}
	})
	return rows
}

// eachRoutine calls f for each routine in the requested databases that the user has defined or has a privilege on. shown is set if
// the user may see the body.
func (s *scope) eachRoutine(f func(r *schema.Routine, shown bool)) {
	access := s.Access()
	for _, db := range s.databases() {
		for _, r := range s.Schema().Routines(db.Name) {
			if r.Schedule == nil && seesRoutine(access, r) {
				f(r, isDefiner(access, r) || access.Has(account.Select))
			}
		}
	}
}

func seesRoutine(access *account.Access, r *schema.Routine) bool {
	const anyPrivilege = account.Execute | account.AlterRoutine | account.CreateRoutine | account.Select
	return isDefiner(access, r) || access.Routine(r.Kind, r.DB, r.Name)&anyPrivilege != 0
}

func isDefiner(access *account.Access, r *schema.Routine) bool {
	return access.Account != nil && r.Definer == access.Account.Plain()
}

func routines(src *scope) []Row {
	var rows []Row
	src.eachRoutine(func(r *schema.Routine, shown bool) {
		of := typeRow(r.Returns)
		body := TextOrNull(r.Body)
		if !shown {
			body = nil
		}
		if r.Returns == nil {
			of = Row{"", nil, nil, nil, nil, nil, nil, nil, nil}
		}
		row := Row{r.Name, catalogName, r.DB, r.Name, r.Kind}
		row = append(row, of...)
		rows = append(rows, append(row, routineBody(r), body, nil, r.Language(), "SQL",
			YesNo(r.Deterministic), r.Access, nil, r.Security,
			time.UnixMicro(r.Created).In(src.Location()), time.UnixMicro(r.Modified).In(src.Location()),
			sysvar.PortableSQLMode(r.SQLMode), r.Comment, r.Definer,
			r.Charset, r.Collate, r.DBCollate))
	})
	return rows
}

// parameters returns the parameters of routines. The return value of a function comes first and has no name.
func parameters(src *scope) []Row {
	var rows []Row
	src.eachRoutine(func(r *schema.Routine, _ bool) {
		add := func(at int, mode, name any, ft *tipb.FieldType) {
			row := append(Row{catalogName, r.DB, r.Name, int64(at), mode, name}, typeRow(ft)...)
			rows = append(rows, append(row, r.Kind))
		}
		if r.Returns != nil {
			add(0, nil, nil, r.Returns)
		}
		for i, p := range r.Params {
			add(i+1, p.Mode, p.Name, p.Type)
		}
	})
	return rows
}

// typeRow returns the columns from DATA_TYPE to DTD_IDENTIFIER of ROUTINES and PARAMETERS.
func typeRow(ft *tipb.FieldType) Row {
	if ft == nil {
		return nil
	}
	chars, octets := textLengths(ft)
	precision, scale := numericPrecision(ft)
	var fsp, cs, collation any
	switch ft.Tp {
	case column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		fsp = int64(max(ft.Decimal, 0))
	}
	if schema.HasCollation(ft) {
		cs, collation = ft.Charset, schema.CollationName(ft)
	}
	return Row{schema.TypeName(ft), chars, octets, precision, scale, fsp, cs, collation, schema.ShownType(ft)}
}

// events returns the events of the databases on which the user has the EVENT privilege.
func events(src *scope) []Row {
	var rows []Row
	for _, r := range prune(src.filter, src.Schema().Events(), func(r *schema.Routine) string { return r.DB }, nil) {
		if src.Access().Database(strings.ToLower(r.DB))&account.Event == 0 {
			continue
		}
		s, kind, zone := r.Schedule, "RECURRING", sysvar.ZoneOrUTC(r.Schedule.TimeZone)
		if s.At != 0 {
			kind = "ONE TIME"
		}
		completion := "NOT PRESERVE"
		if s.Preserve {
			completion = "PRESERVE"
		}
		rows = append(rows, Row{
			catalogName, r.DB, r.Name, r.Definer, s.TimeZone, "SQL", r.Body, kind,
			timeOrNull(s.At, zone), TextOrNull(s.Every), TextOrNull(s.Unit), sysvar.PortableSQLMode(r.SQLMode),
			timeOrNull(s.Starts, zone), timeOrNull(s.Ends, zone), compat.EventStatus(s.Status), completion,
			time.UnixMicro(r.Created).In(src.Location()), time.UnixMicro(r.Modified).In(src.Location()),
			nil, r.Comment, int64(0),
			r.Charset, r.Collate, r.DBCollate,
		})
	}
	return rows
}

func timeOrNull(micros int64, zone *time.Location) any {
	if micros == 0 {
		return nil
	}
	return time.UnixMicro(micros).In(zone)
}

// routineBody returns the value of the column ROUTINE_BODY.
func routineBody(r *schema.Routine) string {
	if r.Module != "" {
		return "EXTERNAL"
	}
	return "SQL"
}
