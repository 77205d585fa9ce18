package planner

import (
	"slices"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Reusable is an entry of the plan cache: a plan together with the conditions under which it is valid for another execution.
//
// The dependencies are recorded while the statement is planned. Wrappers around Schema, Vars and Authorizer record the tables
// and system variables that the planner reads and the privileges that it requires, and scalar.Parameter records which parameter
// values decided something. An optimizer rule therefore needs no code of its own for the plan cache.
//
// A Reusable is safe for concurrent use. It is immutable after OptimizeReusable returns, except for sizes and compiled.
// Each execution gets its own copy of the Plan and Query structs.
type Reusable struct {
	plan     *Plan
	settings planSettings
	connType *tipb.FieldType // see scalar.Builder; the variable that it follows from is among the dependencies
	// sizes and compiled are set when the plan is first reused.
	firstReuse sync.Once
	compiled   *exec.Compiled
	sizes      []scanSize
	planDeps
}

// commonVars are the system variables that nearly all plans depend on. They are compared as settings, without a look-up by name.
var commonVars = [...]sysvar.Frequent{
	sysvar.CollationConnection, sysvar.OptimizerSwitch, sysvar.SQLMode, sysvar.TiDBOptUseInvisibleIndexes,
}

// SessionVars is implemented by the scalar.Vars of a session. What SysVar returns for the session's value of one of commonVars must
// follow from their Values and from bind.Context.CurrentCollation.
type SessionVars interface {
	Values() sysvar.Values
}

// planSettings are the session settings that every plan depends on.
type planSettings struct {
	db         string
	collation  string // see bind.Context.CurrentCollation
	keepsLocks bool
	locksReads bool
	rangeLocks bool
	sources    bool // see bind.Context.LocksSources
	stored     bool
	strict     bool // see bind.Context.StrictResult
	markers    int
	markerKind scalar.MarkerKind // a prepared statement and extracted literals may have the same text
	expr       expr.Settings
	views      uint64 // see bind.Views.Generation
	outline    *schema.Outline
	common     [len(commonVars)]string // empty without SessionVars
}

func settingsOf(ctx *bind.Context) planSettings {
	s := planSettings{db: ctx.DB, keepsLocks: ctx.KeepsLocks, locksReads: ctx.LocksReads, stored: ctx.Stored, markers: len(ctx.Params)}
	s.rangeLocks, s.sources, s.markerKind, s.strict = ctx.RangeLocks, ctx.LocksSources, ctx.Markers, ctx.StrictResult
	if ctx.Views != nil {
		s.views = ctx.Views.Generation()
	}
	s.expr, s.outline, s.collation = ctx.Expr.Settings(), ctx.Outline, ctx.CurrentCollation
	if session, ok := ctx.Vars.(SessionVars); ok {
		values := session.Values()
		for i, v := range commonVars {
			s.common[i] = values.At(v).Text
		}
	}
	return s
}

// planDeps records the tables and system variables that the planner has read.
type planDeps struct {
	tables []tableDep
	vars   []varDep
	uses   privilege.List
	// absentFuncs are the names that no stored function of the current database had.
	absentFuncs []string
	// singleUse is set if the plan is valid for one execution only.
	singleUse bool
	// countedMany is set if an index dive has found many keys, or did not finish.
	countedMany bool
}

type tableDep struct {
	db, name string
	table    *schema.Table
	analyzed uint64 // time of the last ANALYZE
	rows     float64
}

type varDep struct {
	name   string
	global bool
	text   string
	ok     bool
}

// isCommon reports whether the dependency is on the session's value of one of commonVars.
func (d varDep) isCommon() bool {
	return !d.global && slices.ContainsFunc(commonVars[:], func(v sysvar.Frequent) bool { return v.String() == d.name })
}

type recordingAuthorizer struct {
	bind.Authorizer
	deps *planDeps
}

// recordUses makes ctx record what it authorizes.
func (w *planDeps) recordUses(ctx *bind.Context) {
	if ctx.Authorizer != nil {
		ctx.Authorizer = recordingAuthorizer{ctx.Authorizer, w}
	}
}

func (a recordingAuthorizer) Authorize(u privilege.Use) error {
	a.deps.uses.Add(u)
	a.deps.singleUse = a.deps.singleUse || u.Files // files and their columns change without notice
	return a.Authorizer.Authorize(u)
}

type recordingSchema struct {
	bind.Schema
	deps *planDeps
}

func (s recordingSchema) Table(db, name string) (*schema.Table, error) {
	t, err := s.Schema.Table(db, name)
	asked := tableDep{db: db, name: name, table: t}
	if err == nil {
		asked.analyzed, asked.rows = analyzeTimeAndRows(s.Schema, t)
	}
	s.deps.tables = append(s.deps.tables, asked)
	return t, err
}

// analyzeTimeAndRows returns when a table was last analyzed, and its row count.
func analyzeTimeAndRows(s bind.Schema, t *schema.Table) (analyzed uint64, rows float64) {
	st, _ := s.Stats(t.ID)
	return uint64(st.Analyzed), float64(st.Rows)
}

// isCurrent reports whether the table has the same definition, the same ANALYZE time and a similar row count. The row count matters
// because a plan made for a tiny table scans all of it.
func (t *tableDep) isCurrent(s bind.Schema) bool {
	now, err := s.Table(t.db, t.name)
	if err != nil || now != t.table {
		return false
	}
	analyzed, rows := analyzeTimeAndRows(s, now)
	return analyzed == t.analyzed && !sizesDiffer(rows, t.rows)
}

// uncacheableKeyCount is the key count from which a plan that counted a range outside the statistics is not cached.
const uncacheableKeyCount = 2000

// recordingCounter wraps Context.Keys. The count for other parameter values is unknown until that execution. A plan made for few
// keys inspects the rows before it joins them, so it can be cached. A plan made for many keys may be wrong by any factor, so it is
// not cached, nor is one whose count did not finish. For the exception, see readsFirstRows.
type recordingCounter struct {
	bind.KeyCounter
	deps *planDeps
}

func (c recordingCounter) CountKeys(ranges []kvclient.KeyRange, most int) (int, bool) {
	n, ok := c.KeyCounter.CountKeys(ranges, most)
	c.deps.countedMany = c.deps.countedMany || !ok || n >= uncacheableKeyCount
	return n, ok
}

// recordingTrial wraps try so that running a subquery marks the plan single-use: the subquery may have another result in the next
// execution.
func recordingTrial(try Trial, w *planDeps) Trial {
	if try == nil {
		return nil
	}
	return func(q *exec.Query, limit int) ([][]datum.Datum, error) {
		w.singleUse = true
		return try(q, limit)
	}
}

// recordingVars wraps the session while a statement is planned. It records the system variables that are read. Any other access to
// the session marks the plan single-use. Constants that each execution recomputes bypass the wrapper; see
// scalar.Builder.FromSession.
type recordingVars struct {
	scalar.Vars
	deps *planDeps
}

var _ scalar.SessionFuncs = recordingVars{}

// Unwatched returns the wrapped session. scalar.Builder.FromSession finds this method by a type assertion.
func (v recordingVars) Unwatched() scalar.Vars { return v.Vars }

func (v recordingVars) SysVar(name string, global bool) (string, bool) {
	text, ok := v.Vars.SysVar(name, global)
	if dep := (varDep{name, global, text, ok}); !slices.Contains(v.deps.vars, dep) {
		v.deps.vars = append(v.deps.vars, dep)
	}
	return text, ok
}

func (v recordingVars) Now() time.Time {
	v.deps.singleUse = true
	return v.Vars.Now()
}

func (v recordingVars) Info(name string) (datum.Datum, bool) {
	v.deps.singleUse = true
	return v.Vars.Info(name)
}

func (v recordingVars) UserVar(name string) (datum.Datum, *tipb.FieldType) {
	v.deps.singleUse = true
	return v.Vars.UserVar(name)
}

// Call implements scalar.SessionFuncs.
func (v recordingVars) Call(name string, args []datum.Datum) (datum.Datum, error) {
	v.deps.singleUse = true
	if s, ok := v.Vars.(scalar.SessionFuncs); ok {
		return s.Call(name, args)
	}
	return datum.Datum{}, sqlerr.NotSupported("%s()", name)
}

// OptimizeReusable is like Optimize, but also returns a plan cache entry for later executions. The entry is nil if the plan is
// valid for this execution only. try may be nil.
func OptimizeReusable(ctx *bind.Context, stmt ast.Node, try Trial) (*Plan, *Reusable, error) {
	if ctx.AsOf || ctx.Vars == nil {
		p, err := optimize(ctx, stmt, try)
		return p, nil, err
	}
	r := &Reusable{settings: settingsOf(ctx)}
	r.singleUse = areLarge(ctx.Params)
	recording := *ctx
	recording.Schema = recordingSchema{ctx.Schema, &r.planDeps}
	recording.Vars = recordingVars{ctx.Vars, &r.planDeps}
	if ctx.Keys != nil {
		recording.Keys = recordingCounter{ctx.Keys, &r.planDeps}
	}
	r.recordUses(&recording)
	warningsBefore := warningCount(ctx)
	p, err := optimize(&recording, stmt, recordingTrial(try, &r.planDeps))
	if err != nil {
		return nil, nil, err
	}
	cached := *p
	cached.setContext(&scalar.Context{}) // the cached plan must not retain the session
	r.plan = &cached
	r.connType = scalar.NewBuilder(&scalar.Context{Vars: recording.Vars}).ConnType
	if _, ok := ctx.Vars.(SessionVars); ok {
		r.vars = slices.DeleteFunc(r.vars, varDep.isCommon)
	}
	r.singleUse = r.singleUse || p.Contested
	if r.singleUse || r.countedMany && !readsFirstRows(p.Query) || warningCount(ctx) != warningsBefore || r.readsVirtualTable() {
		r = nil
	}
	own := *p
	own.setContext(&scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr})
	return &own, r, nil
}

// cachedParamBytesMax bounds the parameter values that a cached plan keeps from its first execution.
const cachedParamBytesMax = 64 << 10

func areLarge(values []datum.Datum) bool {
	size := 0
	for _, d := range values {
		size += len(d.Bytes())
	}
	return size > cachedParamBytesMax
}

func warningCount(ctx *bind.Context) uint64 {
	if ctx.Expr == nil || ctx.Expr.Warnings == nil {
		return 0
	}
	return ctx.Expr.Warnings.Count
}

// readsVirtualTable reports whether the plan reads a table whose rows the gateway generates.
func (r *Reusable) readsVirtualTable() bool {
	return slices.ContainsFunc(r.tables, func(t tableDep) bool { return t.table != nil && t.table.Virtual })
}

// setContext points p at copies of its query and fallback that use ctx. The originals may be shared, and are not modified.
func (p *Plan) setContext(ctx *scalar.Context) {
	q := *p.Query
	q.Ctx = ctx
	if q.Fallback != nil {
		fallback := *q.Fallback
		fallback.Ctx, q.Fallback = ctx, &fallback
	}
	p.Query = &q
}

// Binding is the memory of a cached plan that is bound to one execution.
type Binding struct {
	plan    Plan
	query   exec.Query
	ctx     scalar.Context
	builder scalar.Builder
	values  [8]datum.Datum
	tables  bind.TableRoom
}

// hasSettingsOf reports whether the plan was made under the settings of another execution, including the state of its transaction.
func (r *Reusable) hasSettingsOf(ctx *bind.Context) bool {
	return !ctx.AsOf && r.settings == settingsOf(ctx) && r.varsUnchanged(ctx)
}

// For returns the plan bound to another execution, or nil if the plan is not valid for that execution. It overwrites b, in which
// the result lies.
func (r *Reusable) For(ctx *bind.Context, b *Binding) (*Plan, error) {
	if !r.hasSettingsOf(ctx) || !r.objectsUnchanged(ctx) {
		return nil, nil
	}
	r.firstReuse.Do(func() { r.sizes, r.compiled = scanSizes(ctx, r.plan.Query), r.plan.Compile() })
	*b = Binding{plan: *r.plan, query: *r.plan.Query, ctx: scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr}}
	b.builder.Ctx, b.builder.ConnType = &b.ctx, r.connType
	p := &b.plan
	p.Query = &b.query
	values := inline.Make(b.values[:], len(p.Query.Parameters))
	if !p.Query.Bind(&b.builder, r.compiled, values, ctx.Params, ctx.ParamTypes) || !r.estimatesMatch(ctx, p.Query) {
		return nil, nil
	}
	p.Tables = bind.Assign(&b.tables, p.Tables, values)
	return p, nil
}

// current reports whether everything that was recorded still holds.
func (w *planDeps) current(ctx *bind.Context) bool {
	return w.varsUnchanged(ctx) && w.objectsUnchanged(ctx)
}

func (w *planDeps) varsUnchanged(ctx *bind.Context) bool {
	for _, v := range w.vars {
		if text, ok := ctx.Vars.SysVar(v.name, v.global); text != v.text || ok != v.ok {
			return false
		}
	}
	return true
}

// objectsUnchanged reports whether the recorded uses are still allowed, and the recorded tables unchanged. It resolves each table
// through the schema, as planning does, because the statement uses those tables. If a use is refused, binding the statement again
// reports it.
func (w *planDeps) objectsUnchanged(ctx *bind.Context) bool {
	if ctx.Authorizer == nil || ctx.Authorizer.Reauthorize(&w.uses) != nil {
		return false
	}
	return w.funcsStillAbsent(ctx.Vars) && !slices.ContainsFunc(w.tables, func(t tableDep) bool { return !t.isCurrent(ctx.Schema) })
}
