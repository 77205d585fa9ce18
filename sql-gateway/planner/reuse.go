package planner

import (
	"slices"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Reusable is a plan for all executions of a statement for which it holds. It is never changed, and may be used by several at once.
//
// What a plan depends on is found out by watching the planner: it asks the schema for tables and the session for variables, and notes
// itself which of the parameters' values have decided something (scalar.Parameter). So a rule of the planner cannot be forgotten here.
type Reusable struct {
	plan *Plan
	of   setting
	// sizes are made when the plan is used again for the first time.
	sized sync.Once
	sizes []scanSize
	watch
}

// setting is what a plan depends on beside tables and variables.
type setting struct {
	db            string
	keepsLocks    bool
	locksReads    bool
	stored        bool
	markers       int
	flags, mode   uint64
	disabledRules uint64
	location      *time.Location
	divPrecision  int
	packet, group uint64
}

func settingOf(ctx *Context) setting {
	s := setting{db: ctx.DB, keepsLocks: ctx.KeepsLocks, locksReads: ctx.LocksReads, stored: ctx.Stored, markers: len(ctx.Params)}
	if x := ctx.Expr; x != nil {
		s.flags, s.mode, s.disabledRules, s.location = x.Flags, x.SQLMode, x.DisabledRules, x.Location
		s.divPrecision, s.packet, s.group = x.DivPrecisionIncrement, x.MaxAllowedPacket, x.GroupConcatMaxLen
	}
	return s
}

// watch notes what the planner has asked for.
type watch struct {
	tables []askedTable
	vars   []askedVar
	// single: the plan is for one execution.
	single bool
}

type askedTable struct {
	db, name string
	table    *schema.Table
	analyzed uint64 // when its values were counted last
	rows     float64
}

type askedVar struct {
	name   string
	global bool
	text   string
	ok     bool
}

type watchedSchema struct {
	Schema
	w *watch
}

func (s watchedSchema) Table(db, name string) (*schema.Table, error) {
	t, err := s.Schema.Table(db, name)
	asked := askedTable{db: db, name: name, table: t}
	if err == nil {
		asked.analyzed, asked.rows = sizeOf(s.Schema, t)
	}
	s.w.tables = append(s.w.tables, asked)
	return t, err
}

// sizeOf tells when the values of a table were counted last, and how many rows it has.
func sizeOf(s Schema, t *schema.Table) (analyzed uint64, rows float64) {
	st, _ := s.Stats(t.ID)
	return uint64(st.Analyzed), float64(st.Rows)
}

// isCurrent reports whether a table is what it was, and about as large: a plan for a few rows reads all of them.
func (t *askedTable) isCurrent(s Schema) bool {
	now, err := s.Table(t.db, t.name)
	if err != nil || now != t.table {
		return false
	}
	analyzed, rows := sizeOf(s, now)
	return analyzed == t.analyzed && !isOtherSize(rows, t.rows)
}

// manyCounted is how many keys there must be in a range that statistics know nothing of for its plan not to be used again.
const manyCounted = 2000

// watchedCount counts keys for the planner. How many there are for other values is not known before that execution, either: a plan for few of them
// looks at them before it joins them, and can be kept, but one for many may be wrong by any factor.
func watchedCount(count func([]kvclient.KeyRange, int) (int, bool), w *watch) func([]kvclient.KeyRange, int) (int, bool) {
	if count == nil {
		return nil
	}
	return func(ranges []kvclient.KeyRange, most int) (int, bool) {
		n, ok := count(ranges, most)
		w.single = w.single || !ok || n >= manyCounted
		return n, ok
	}
}

// watchedTrial runs subqueries for the planner. What they give may be something else in the next execution.
func watchedTrial(try Trial, w *watch) Trial {
	if try == nil {
		return nil
	}
	return func(q *Query, limit int) ([][]datum.Datum, error) {
		w.single = true
		return try(q, limit)
	}
}

// watchedVars is the session while a statement is planned. Constants that are asked for anew in each execution do not pass here, see
// scalar.Builder.FromSession.
type watchedVars struct {
	Vars
	w *watch
}

var (
	_ SessionFuncs = watchedVars{}
	_ expr.Session = watchedVars{}
)

// Unwatched is the session itself.
func (v watchedVars) Unwatched() Vars { return v.Vars }

func (v watchedVars) SysVar(name string, global bool) (string, bool) {
	text, ok := v.Vars.SysVar(name, global)
	v.w.vars = append(v.w.vars, askedVar{name, global, text, ok})
	return text, ok
}

func (v watchedVars) Now() time.Time {
	v.w.single = true
	return v.Vars.Now()
}

func (v watchedVars) Info(name string) (datum.Datum, bool) {
	v.w.single = true
	return v.Vars.Info(name)
}

func (v watchedVars) UserVar(name string) (datum.Datum, *tipb.FieldType) {
	v.w.single = true
	return v.Vars.UserVar(name)
}

// SetUserVar implements expr.Session.
func (v watchedVars) SetUserVar(name string, val datum.Datum, ft *tipb.FieldType) {
	v.w.single = true
	if s, ok := v.Vars.(expr.Session); ok {
		s.SetUserVar(name, val, ft)
	}
}

// Call implements SessionFuncs.
func (v watchedVars) Call(name string, args []datum.Datum) (datum.Datum, error) {
	v.w.single = true
	if s, ok := v.Vars.(SessionFuncs); ok {
		return s.Call(name, args)
	}
	return datum.Datum{}, sqlerr.NotSupported("%s()", name)
}

// OptimizeReusable is Optimize that also gives the plan for later executions; nil if it is for this one alone. try may be nil.
func OptimizeReusable(ctx *Context, stmt ast.Node, try Trial) (*Plan, *Reusable, error) {
	if ctx.AsOf || ctx.Vars == nil {
		p, err := optimize(ctx, stmt, try)
		return p, nil, err
	}
	r := &Reusable{of: settingOf(ctx)}
	watched := *ctx
	watched.Schema, watched.Vars, watched.Count = watchedSchema{ctx.Schema, &r.watch}, watchedVars{ctx.Vars, &r.watch}, watchedCount(ctx.Count, &r.watch)
	(&scalar.Context{Vars: ctx.Vars}).Connect(ctx.Expr) // expressions act on the session itself
	warned := warnings(ctx)
	p, err := optimize(&watched, stmt, watchedTrial(try, &r.watch))
	if err != nil {
		return nil, nil, err
	}
	kept := *p
	kept.runWith(&scalar.Context{}) // the session is not kept with the plan
	r.plan = &kept
	if r.single || warnings(ctx) != warned || r.isVirtual() {
		r = nil
	}
	own := *p
	own.runWith(&scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr})
	return &own, r, nil
}

func warnings(ctx *Context) uint64 {
	if ctx.Expr == nil || ctx.Expr.Warnings == nil {
		return 0
	}
	return ctx.Expr.Warnings.Count
}

// isVirtual reports whether the plan reads tables that the gateway makes.
func (r *Reusable) isVirtual() bool {
	return slices.ContainsFunc(r.tables, func(t askedTable) bool { return t.table != nil && t.table.Virtual })
}

// runWith gives a plan the context of an execution.
func (p *Plan) runWith(ctx *scalar.Context) {
	q := *p.Query
	q.Ctx = ctx
	if q.Fallback != nil {
		fallback := *q.Fallback
		fallback.Ctx, q.Fallback = ctx, &fallback
	}
	p.Query = &q
}

// For is the plan for another execution; nil if it does not hold for it.
func (r *Reusable) For(ctx *Context) (*Plan, error) {
	if ctx.AsOf || r.of != settingOf(ctx) || !r.current(ctx) {
		return nil, nil
	}
	b := scalar.NewBuilder(&scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr})
	p := *r.plan
	var ok bool
	if p.Query, ok = r.plan.Query.For(b, ctx.Params, ctx.ParamTypes); !ok || !r.fits(ctx, p.Query) {
		return nil, nil
	}
	p.Tables = bind.Assign(p.Tables, p.Query.Values())
	return &p, nil
}

// current reports whether tables and variables are what they were. It asks the schema for each table, as planning does: the statement uses them.
func (w *watch) current(ctx *Context) bool {
	for _, v := range w.vars {
		if text, ok := ctx.Vars.SysVar(v.name, v.global); text != v.text || ok != v.ok {
			return false
		}
	}
	return !slices.ContainsFunc(w.tables, func(t askedTable) bool { return !t.isCurrent(ctx.Schema) })
}
