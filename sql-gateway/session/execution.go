package session

import (
	"context"
	"math"
	"math/rand/v2"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/filetable"
	"github.com/scree-db/scree/sql-gateway/exec/importinto"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/exec/load"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/storage/kvclient"
)

// execution is one attempt to run a statement. It belongs to the session's goroutine; goroutines that read from the stores write
// only to reads and to the counters in m.
type execution struct {
	files *filetable.Finder // nil until a table function reads files
	*statement
	s   *Session
	ctx context.Context
	// w writes the response to the client. It is nil if the statement is only planned, and for internal work.
	w *wire.Writer
	m *measurement
	// variableErr is the reason why a system variable could not be read. The planner reports such a variable as unknown.
	variableErr error
	attempt     int // starts at 1
	// admission is Session.admission at the start of the attempt.
	admission *admissionState

	// planning is nil until planInputs is called.
	planning *planInputs
	// These save allocations.
	useRoom    inline.Value[[2]privilege.Use]
	planRoom   inline.Value[plan]
	resultRoom inline.Value[result]

	now      time.Time
	env      executor.Env // the operators' environment; its Expr points to expr, and its Memory to memory
	memory   executor.Memory
	expr     expr.Context
	wasm     wasm.Env
	warnings expr.Warnings
	// reads is the runtime of the statement's plans. It also has the transaction mode, and the statement's purpose.
	reads read.Reader

	definitions definitionUse
	// uses are the tables and views that the statement has resolved so far. Each is added before it is looked up.
	uses []privilege.Use
	// calls are the stored functions that the statement has resolved so far.
	calls []*schema.Routine
	// viewDepth is the number of views that the planner is currently expanding. Views do not see temporary tables.
	viewDepth int
	// unlisted is a table that is not in the schema but visible to this statement, which runs as part of DDL. It is usually nil.
	unlisted *schema.Table
	// txn is the transaction that open has opened, or nil if the statement writes nothing. undoTo is its savepoint at the start of
	// the statement.
	txn    *transaction.Transaction
	undoTo int
	// locking is the statement while it locks rows, and targets are the tables of its UPDATE or DELETE.
	locking transaction.Statement
	targets []bind.DMLTable
	// beforeNested is the transaction's state before the statement first ran a trigger or function. Queries have it, too.
	beforeNested transaction.Mark
	// reach caches the result of footprint.
	reach *interpreter.Footprint
	// owner is the statement's own execution if this one only evaluates a view for it, and otherwise nil.
	owner *execution
	// lastInsertID is the new value of LAST_INSERT_ID(), or nil if the statement does not change it.
	lastInsertID *uint64
	// returning holds the rows of a RETURNING clause until the statement has succeeded. It is nil for other statements.
	returning *dml.Returning
	restart   restartPoint
	// autoIncRunsUsed counts those of m.autoIncRuns that this attempt has used.
	autoIncRunsUsed int
	// firstSideEffect marks the start of the attempt.
	firstSideEffect sideEffectMark
	// savedUserVars holds the session's user variables from before the statement's first assignment, or nil.
	savedUserVars map[string]namedVar
	// cleanup is set by a LOAD DATA whose transaction has more than one batch of rows.
	cleanup *kvclient.Cleanup
	// importing is nil unless the statement is IMPORT INTO.
	importing *importinto.Import

	// fillsNewTable is set if the statement inserts into unlisted; see ddl.Insert.Unpublished.
	fillsNewTable bool
	// insertsOnly is set once InsertsOnly has returned true.
	insertsOnly bool
	// locksSubquery is set once a subquery of SET or DO locks what it reads.
	locksSubquery bool
	// hasAsOf is set if the query has an AS OF clause.
	hasAsOf bool
	// rerunnable caches the result of isRerunnable.
	rerunnable bool
	// readsViews is set if the statement is a query that will run, so that it may read the stored rows of materialized views.
	readsViews bool
}

func (s *Session) newExecution(ctx context.Context, st *statement, m *measurement, w *wire.Writer, attempt int) *execution {
	e, now := m.frame.newExecution()
	e.statement, e.s, e.ctx, e.w, e.m, e.attempt, e.admission, e.now = st, s, ctx, w, m, attempt, s.admission, s.clock()
	s.initMemory(&e.memory)
	e.warnings.Limit, e.firstSideEffect = maxWarnings, s.markSideEffects()
	e.expr = expr.Context{
		Flags: exprFlags(st.node, s.parser.mode, st.imports != nil) |
			dag.GatewayFlags(s.gw.Client.Features().Active(feature.CurrentRules)),
		SQLMode: planner.ExprMode(s.parser.mode), Location: s.location,
		DivPrecisionIncrement: expr.DivPrecision(s.vars.At(sysvar.DivPrecisionIncrement).Int),
		MaxAllowedPacket:      uint64(s.vars.At(sysvar.MaxAllowedPacket).Int),
		GroupConcatMaxLen:     uint64(s.vars.At(sysvar.GroupConcatMaxLen).Int),
		Warnings:              &e.warnings,
		Now:                   now,
		Random:                rand.Uint64,
		Err:                   s.errFunc(ctx),
		Memory:                &e.memory,
		Wasm:                  &e.wasm,
		Session:               functions{e},
	}
	if list := s.vars.At(sysvar.ScreeDisabledOptimizations).Text; list != "" {
		disabled := optimization.ParseKnown(list)
		e.expr.Flags, e.expr.DisabledRules = e.expr.Flags|disabled.Flags, disabled.Rules
	}
	query, selects := st.node.(*ast.SelectStmt)
	if st.intoDeclared && selects && query.From == nil && query.Where == nil { // its only work is to compute the values
		e.assignResult()
	}
	e.env = executor.Env{Expr: &e.expr, Memory: &e.memory, Spill: s.gw.Spill, Sorted: &m.sorted}
	e.env.UseScheduler(s.gw.Scheduler.Query(priority.Priority(s.groups.running.Load().Control().GetOverridePriority())))
	e.reads = read.Reader{
		Gateway: s.gw.Reads, Session: readSession{e}, Context: ctx, State: s.txn, Vars: &s.vars, Exec: &e.env, Group: &s.groups.running,
		Tally: &m.tally, StartTS: &m.startTS, Selects: selects,
	}
	if st.effect == effect.WritesRows {
		e.reads.Purpose = transaction.Change
	}
	if e.admission != nil {
		e.reads.Ticket, e.reads.Unrepeatable = &e.admission.ticket, &e.admission.irreversible
		e.env.Memory.Observe(&e.admission.ticket)
	}
	e.wasm = wasm.Env{Context: ctx, Cache: s.gw.Modules, Source: s.gw.ReadModule, Memory: e.env.Memory}
	m.memory.Store(e.env.Memory)
	return e
}

// errFunc returns the checkpoint of expressions. It is an allocation, and consecutive statements usually have the same context.
func (s *Session) errFunc(ctx context.Context) func() error {
	if s.lastContext.ctx != ctx {
		s.lastContext.ctx, s.lastContext.err = ctx, func() error { return overload.Checkpoint(ctx) }
	}
	return s.lastContext.err
}

// internalExecution returns an execution without a statement, for the server's internal work.
func (s *Session) internalExecution(ctx context.Context) *execution {
	return s.newExecution(ctx, &statement{}, new(measurement), nil, 1)
}

// memory returns a new memory account for the operators of one statement. It is limited by tidb_mem_quota_query and by the limit
// that all statements share.
func (s *Session) memory() *executor.Memory {
	m := new(executor.Memory)
	s.initMemory(m)
	return m
}

// initMemory makes a zero account the one that memory returns.
func (s *Session) initMemory(m *executor.Memory) {
	m.Init(s.gw.Memory, s.vars.At(sysvar.TiDBMemQuotaQuery).Int)
}

// clock returns the current time for a statement, or the time that SET timestamp has fixed.
func (s *Session) clock() time.Time {
	if s.vars.At(sysvar.Timestamp).Text != "0" {
		if fixed := s.vars.Decimal("timestamp"); fixed > 0 {
			return time.UnixMicro(int64(math.Round(fixed * 1e6))).In(s.location)
		}
	}
	return s.gw.Clock.Now().In(s.location)
}

// planContext returns the session state that the planner needs.
func (e *execution) planContext() *bind.Context {
	c := e.planInputs().context.New()
	e.initPlanContext(c)
	return c
}

// initPlanContext sets c to what planContext returns.
func (e *execution) initPlanContext(c *bind.Context) {
	in := e.planInputs()
	*c = bind.Context{
		Schema: tables{e}, Authorizer: statementAuthorizer{e}, DB: e.s.db, Vars: functions{e}, Expr: &e.expr,
		KeepsLocks: e.effect == effect.WritesRows || e.s.txn.MultiStatement(), LocksReads: e.s.txn.LocksReads(),
		LocksSources: e.sharesNestedReads(),
		AsOf:         e.s.txn.Historical(), Records: &e.reads, Keys: &e.reads, Shows: e.s.showsColumn, Views: statementViews{e},
		Params: in.values, ParamTypes: in.types, Markers: e.markerKind(),
		Stored: e.into != nil || e.selectsInto, StrictResult: e.intoDeclared && e.s.assignsStrictly(), Exported: e.exports != nil,
		Files: statementFiles{e},
	}
	if e.collation != "" && e.collation != e.s.vars.At(sysvar.CollationConnection).Text {
		c.CurrentCollation, _ = e.s.sysVar("collation_connection", false)
	}
	if c.RangeLocks = e.s.txn.UsesRangeLocks() && !e.hasAsOf; c.RangeLocks {
		c.KeepsLocks = true // a locking read by itself waits too
	}
	if e.s.temporary.Exist() || e.unlisted != nil {
		c.InView, c.IsPrivate = e.inView, e.isPrivate
	}
	if e.exports != nil {
		c.WholeRow = e.exports.WholeRow
	}
	if stmt, ok := e.node.(*ast.ExplainStmt); ok {
		c.ShowsRequests = e.explainFormat(stmt) == "dag"
	}
	if e.hasAsOf {
		c.WithoutAsOf = errMixedAsOf
	}
}

func (st *statement) markerKind() scalar.MarkerKind {
	switch {
	case st.inProgram:
		return scalar.VariableMarkers
	case st.prepared:
		return scalar.ClientMarkers
	}
	return scalar.LiteralMarkers
}

// unlockedContext is planContext for a statement that does not run: it takes no locks, and reads no rows or files.
func (e *execution) unlockedContext() *bind.Context {
	c := e.planContext()
	c.Schema, c.Records, c.Keys, c.Files = unlockedTables{tables{e}}, nil, nil, new(bind.UnopenedFiles)
	return c
}

// planInputs holds the inputs of the planner. An execution allocates it on first use.
type planInputs struct {
	// values and types are the statement's parameters.
	values []datum.Datum
	types  []*tipb.FieldType

	context   inline.Value[bind.Context]
	valueRoom [8]datum.Datum
	typeRoom  [8]*tipb.FieldType
}

// planInputs returns e.planning, and creates it if necessary.
func (e *execution) planInputs() *planInputs {
	if e.planning == nil || len(e.planning.values) != len(e.params) {
		in := e.m.frame.newInputs()
		if n := len(e.params); n > 0 {
			in.values, in.types = inline.Make(in.valueRoom[:], n), inline.Make(in.typeRoom[:], n)
		}
		for i, p := range e.params {
			in.values[i], in.types[i] = p.Value, p.Type
		}
		e.planning = in
	}
	return e.planning
}

// exprFlags returns the flags that decide how expressions handle truncation, overflow and division by zero. Queries warn. DML fails
// in strict mode unless it has IGNORE. imports is set if a LOAD DATA stands for IMPORT INTO, whose expressions only warn.
func exprFlags(stmt ast.StmtNode, mode mysql.SQLMode, imports bool) uint64 {
	var flags uint64
	ignore := false
	switch n := stmt.(type) {
	case *ast.InsertStmt:
		flags, ignore = dag.FlagInInsert, n.IgnoreErr
	case *dml.BulkInsert:
		flags, ignore = dag.FlagInInsert, n.IgnoreErr
	case *ast.UpdateStmt:
		flags, ignore = dag.FlagInUpdateOrDelete, n.IgnoreErr
	case *ast.DeleteStmt:
		flags, ignore = dag.FlagInUpdateOrDelete, n.IgnoreErr
	case *ast.LoadDataStmt:
		flags, ignore = dag.FlagInLoadData|dag.FlagInInsert, imports || load.Ignores(n)
	default:
		return dag.FlagInSelect | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	}
	if !mode.HasStrictMode() || ignore {
		return flags | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	}
	if !mode.HasErrorForDivisionByZeroMode() {
		flags |= dag.FlagDivideByZeroAsWarning
	}
	return flags
}
