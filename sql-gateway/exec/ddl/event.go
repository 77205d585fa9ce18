package ddl

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	parsertypes "github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// createEvent executes CREATE EVENT.
func (s *Statement) createEvent(ctx context.Context, db string, h *program.Header) error {
	c := s.Catalog
	if c.Current().Routine(schema.EventKind, db, h.Name.Name) != nil && !h.OrReplace {
		if !h.IfNotExists {
			return schema.NewError(mysql.ErrEventAlreadyExists, h.Name.Name)
		}
		s.Warn(schema.NoteOf(schema.NewError(mysql.ErrEventAlreadyExists, h.Name.Name)))
		return nil
	}
	origin, err := s.origin(h, db)
	if err != nil {
		return err
	}
	if _, err := compileRoutine(h, &origin); err != nil {
		return err
	}
	r := &schema.Routine{
		Name: h.Name.Name, Kind: schema.EventKind, Body: h.Body, Traits: h.Traits, Origin: origin, Modified: origin.Created,
	}
	r.Schedule = &schema.Schedule{
		TimeZone: cmp.Or(h.Zone, s.Vars.Text("time_zone")), Status: cmp.Or(h.Status, "ENABLED"), Preserve: h.Preserve == "PRESERVE",
	}
	if err := s.evalSchedule(r.Schedule, &h.EventClauses); err != nil {
		return err
	}
	if s.expire(r.Schedule) {
		s.Warn(schema.NoteOf(schema.NewError(mysql.ErrEventCannotCreateInThePast)))
		return nil
	}
	s.warnOfEventZone(db, r.Name, r.Schedule)
	return c.CreateRoutine(ctx, db, r, h.OrReplace)
}

// expire reports whether the event's only run is in the past, and the event is not to be preserved. One that is becomes disabled.
func (s *Statement) expire(schedule *schema.Schedule) bool {
	if schedule.At == 0 || schedule.At >= s.Now.Truncate(time.Second).UnixMicro() {
		return false
	}
	if schedule.Preserve && schedule.Status == "ENABLED" {
		schedule.Status = "DISABLED"
		s.Warn(schema.NoteOf(schema.NewError(mysql.ErrEventExecTimeInThePast)))
	}
	return !schedule.Preserve
}

// warnOfEventZone warns if the UTC offset of an event's time zone changes, because MySQL and MariaDB get only one offset.
func (s *Statement) warnOfEventZone(db, name string, schedule *schema.Schedule) {
	start := time.UnixMicro(cmp.Or(schedule.At, schedule.Starts)).In(sysvar.ZoneOrUTC(schedule.TimeZone))
	if _, end := start.ZoneBounds(); s.logs() && !end.IsZero() && end.Before(start.AddDate(1, 0, 0)) {
		s.Warn(schema.Warnf(mysql.ErrBinlogUnsafeStatement, "Replicas get the offset %s in place of the time zone %s of event %s.%s",
			start.Format("-07:00"), schedule.TimeZone, db, name))
	}
}

// evalSchedule evaluates the ON SCHEDULE clause in e and stores the times in to. It does nothing if there is no such clause.
func (s *Statement) evalSchedule(to *schema.Schedule, e *program.EventClauses) (err error) {
	if e.At != "" {
		*to = schema.Schedule{TimeZone: to.TimeZone, Status: to.Status, Preserve: to.Preserve}
		to.At, err = s.eventTime(e.At, "AT")
		return err
	}
	if e.Every == "" {
		return nil
	}
	to.At, to.Unit, to.Starts, to.Ends = 0, e.Unit, s.Now.Truncate(time.Second).UnixMicro(), 0
	expr, err := s.parseExpr(e.Every)
	if err != nil {
		return err
	}
	every, ft, err := s.Eval(expr)
	if err != nil {
		return err
	}
	if !every.IsNull() {
		to.Every = string(every.AppendText(nil, ft))
	}
	if e.Quoted() {
		to.Every = schema.QuoteText(to.Every)
	}
	if _, ok := to.Interval(); !ok || every.IsNull() {
		return schema.NewError(mysql.ErrEventIntervalNotPositiveOrTooBig)
	}
	if e.Starts != "" {
		if to.Starts, err = s.eventTime(e.Starts, "STARTS"); err != nil {
			return err
		}
	}
	if e.Ends != "" {
		if to.Ends, err = s.eventTime(e.Ends, "ENDS"); err == nil && to.Ends < to.Starts {
			err = schema.NewError(mysql.ErrEventEndsBeforeStarts)
		}
	}
	return err
}

// parseExpr parses an expression with the session's current settings.
func (s *Statement) parseExpr(text string) (ast.ExprNode, error) {
	o := s.parseSettings()
	node, err := (&dialect.Parser{Mode: s.Mode, Charset: o.Charset, Collation: o.Collate}).Parse("DO " + text)
	if err != nil {
		return nil, err
	}
	do, ok := node.(*ast.DoStmt)
	if !ok || len(do.Exprs) != 1 {
		return nil, schema.NewError(mysql.ErrParse, "You have an error in your SQL syntax", text, 1)
	}
	return do.Exprs[0], nil
}

// eventTime evaluates a time expression of a schedule and returns Unix microseconds.
func (s *Statement) eventTime(text, clause string) (int64, error) {
	expr, err := s.parseExpr(text)
	if err != nil {
		return 0, err
	}
	at, _, err := s.Eval(&ast.FuncCastExpr{
		Expr: expr, Tp: parsertypes.NewFieldType(mysql.TypeDatetime), FunctionType: ast.CastFunction,
	})
	if err != nil {
		return 0, err
	}
	if !at.IsNull() {
		if t, ok := at.Time().GoTime(s.Now.Location()); ok {
			return t.UnixMicro(), nil
		}
	}
	return 0, schema.NewError(mysql.ErrWrongValue, clause, text)
}

// alterEvent executes ALTER EVENT.
func (s *Statement) alterEvent(ctx context.Context, db string, h *program.Header) error {
	old := s.Catalog.Current().Routine(schema.EventKind, db, h.Name.Name)
	if old == nil {
		return schema.NewError(mysql.ErrEventDoesNotExist, h.Name.Name)
	}
	if to := h.RenameTo.DB; to != "" && !strings.EqualFold(to, db) {
		return sqlerr.NotSupported("ALTER EVENT ... RENAME TO another database")
	}
	schedule := *old.Schedule
	schedule.Status = cmp.Or(h.Status, schedule.Status)
	if h.Preserve != "" {
		schedule.Preserve = h.Preserve == "PRESERVE"
	}
	if h.At+h.Every != "" {
		schedule.TimeZone = s.Vars.Text("time_zone")
	}
	if err := s.evalSchedule(&schedule, &h.EventClauses); err != nil {
		return err
	}
	if h.At != "" && s.expire(&schedule) {
		return schema.NewError(mysql.ErrEventCannotAlterInThePast)
	}
	origin, err := s.origin(h, db)
	if err != nil {
		return err
	}
	if h.Body == "" {
		origin.SQLMode = old.SQLMode // it belongs to the body
	} else if _, err := compileRoutine(h, &origin); err != nil {
		return err
	}
	s.warnOfEventZone(db, old.Name, &schedule)
	return s.Catalog.AlterRoutine(ctx, old, func(r *schema.Routine) {
		created := r.Created
		r.Schedule, r.Origin, r.Modified = &schedule, origin, origin.Created
		r.Created = created
		r.Name = cmp.Or(h.RenameTo.Name, r.Name)
		r.Body = cmp.Or(h.Body, r.Body)
		if h.HasComment {
			r.Comment = h.Comment
		}
	})
}
