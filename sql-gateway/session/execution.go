package session

import (
	"context"
	"math"
	"math/rand/v2"
	"runtime"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// execution is one attempt to run a statement.
type execution struct {
	*statement
	s   *Session
	ctx context.Context
	// w answers the client. It is nil where a statement is only planned, and for work of the server's own.
	w       *wire.Writer
	m       *measurement
	attempt int // from 1

	// values and types are the statement's parameters, once parameters has been called.
	values []datum.Datum
	types  []*tipb.FieldType

	now      time.Time
	env      executor.Env // what operators run in; its Expr is expr
	expr     expr.Context
	warnings expr.Warnings
	// remote are the stores' warnings. Requests that nobody waits for any more still add to them.
	remote struct {
		sync.Mutex
		list []*tipb.Error
	}

	// mode is that of the statement's transaction, if it is one by itself.
	mode transaction.Mode
	// locks: the plan locks rows, see logical.Lock.
	locks bool
	// views is how many views the planner is in: they do not see temporary tables.
	views int
	// unlisted is a table that is in no schema, for statements that are part of DDL; nil: there is none.
	unlisted *schema.Table
	// undoTo is where the transaction was before the statement; txn is nil if the statement writes nothing.
	txn    *transaction.Transaction
	undoTo int
	// lastInsertID is what LAST_INSERT_ID() returns from now on; nil: what it did before.
	lastInsertID *uint64
	// warned are the warnings as they were before the statement locked rows: it may have to begin again from there.
	warned expr.Warnings
	// userVars are the session's variables as they were before the statement assigned one.
	userVars map[string]userVar
	// fresh: the transaction began with this statement, and its snapshot is new enough.
	fresh bool
	// importing has the options of an IMPORT INTO; nil: it is none.
	importing *importOptions
	// repeatable: the statement may be run again, see isRepeatable.
	repeatable bool
}

func (s *Session) newExecution(ctx context.Context, st *statement, m *measurement, w *wire.Writer, attempt int) *execution {
	e := &execution{statement: st, s: s, ctx: ctx, w: w, m: m, attempt: attempt, now: s.clock()}
	e.warnings.Limit = maxWarnings
	e.expr = expr.Context{
		Flags:   exprFlags(st.node, s.parser.mode) | dag.FlagMySQLErrors,
		SQLMode: exprMode(s.parser.mode), Location: s.location,
		DivPrecisionIncrement: int(s.vars.At(sysvar.DivPrecisionIncrement).Int),
		MaxAllowedPacket:      uint64(s.vars.At(sysvar.MaxAllowedPacket).Int),
		GroupConcatMaxLen:     uint64(s.vars.At(sysvar.GroupConcatMaxLen).Int),
		Warnings:              &e.warnings,
		Now:                   func() time.Time { return e.now },
		Random:                rand.Uint64,
		Err:                   ctx.Err,
	}
	if list := s.vars.At(sysvar.ScreeDisabledOptimizations).Text; list != "" {
		disabled := optimization.ParseKnown(list)
		e.expr.Flags, e.expr.DisabledRules = e.expr.Flags|disabled.Flags, disabled.Rules
	}
	e.env = executor.Env{Expr: &e.expr, Memory: s.memory(), Spill: s.srv.cfg.Spill, Workers: runtime.GOMAXPROCS(0)}
	m.memory.Store(e.env.Memory)
	return e
}

// background is an execution without a statement, for the server's own work.
func (s *Session) background(ctx context.Context) *execution {
	return s.newExecution(ctx, &statement{}, new(measurement), nil, 1)
}

// memory is the account that a statement's operators share, bounded by tidb_mem_quota_query and by what all statements have
// together.
func (s *Session) memory() *executor.Memory {
	return s.srv.cfg.Memory.Query(s.vars.At(sysvar.TiDBMemQuotaQuery).Int)
}

// clock is the statement's time: SET timestamp stops it.
func (s *Session) clock() time.Time {
	if s.vars.At(sysvar.Timestamp).Text == "0" {
		return time.Now().In(s.location)
	}
	if fixed := s.vars.Decimal("timestamp"); fixed > 0 {
		return time.UnixMicro(int64(math.Round(fixed * 1e6))).In(s.location)
	}
	return time.Now().In(s.location)
}

// transaction is the one that the statement runs in. It is opened by the first read or write that needs one.
func (e *execution) transaction(ctx context.Context) (*transaction.Transaction, error) {
	txn, err := e.s.txn.Open(ctx, e.mode)
	if err == nil {
		e.m.startTS = txn.StartTS()
	}
	return txn, err
}

// planContext is what the planner needs of the session.
func (e *execution) planContext() *planner.Context {
	c := &planner.Context{
		Schema: tables{e}, DB: e.s.db, Vars: functions{e}, Expr: &e.expr,
		KeepsLocks: e.effect == writesRows || e.s.txn.MultiStatement(), LocksReads: e.s.txn.LocksReads(), AsOf: e.s.txn.Historical(),
		Records: e.sampledRecords, Count: e.countKeys, Shows: e.s.seesColumn,
	}
	if e.s.temporary.Exist() {
		c.InView = e.inView
	}
	c.Params, c.ParamTypes = e.parameters()
	c.ParamsAreVariables = e.inProgram
	return c
}

// parameters are the statement's as the planner takes them.
func (e *execution) parameters() (values []datum.Datum, types []*tipb.FieldType) {
	if len(e.values) == len(e.params) {
		return e.values, e.types
	}
	e.values, e.types = make([]datum.Datum, len(e.params)), make([]*tipb.FieldType, len(e.params))
	for i, p := range e.params {
		e.values[i], e.types[i] = p.Value, p.Type
	}
	return e.values, e.types
}

// exprFlags says what expressions do about values that do not fit: SELECT warns, strict changes fail.
func exprFlags(stmt ast.StmtNode, mode mysql.SQLMode) uint64 {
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
		return dag.FlagInLoadData | dag.FlagInInsert | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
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

// exprMode gives the parser's modes as requests have them: the bits agree but for ALLOW_INVALID_DATES.
func exprMode(mode mysql.SQLMode) uint64 {
	bits := uint64(mode) & (1<<32 - 1)
	if mode.HasAllowInvalidDatesMode() {
		bits |= dag.ModeAllowInvalidDates
	}
	return bits
}
