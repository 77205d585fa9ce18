package session

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/binding"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// measurement collects the statistics of a running statement for package insight. It belongs to the session's goroutine, except
// that store requests update tally and other sessions read memory.
type measurement struct {
	buffers  expr.Buffers // of the running attempt
	begin    time.Time
	compile  time.Duration
	startTS  uint64
	tally    distsql.Tally
	sorted   atomic.Uint64                   // see executor.Env.Sorted
	memory   atomic.Pointer[executor.Memory] // of the latest attempt; read for the process list
	plan     *planner.Plan
	cached   bool // the plan came from the plan cache
	governed bool // a resource group reads tally
	fullScan bool // the plan reads a table without an index
	// shape is nil unless the statement is a client's and is recorded. outline is that of its binding, or nil.
	shape   *history.Shape
	outline *schema.Outline
	demand  float64 // see read.PlanUsage
	// watchPlan checks a plan against the runaway query watches. It is nil if no watch needs the plan digest.
	watchPlan func(*exec.Query) error
	// underestimate, if not nil, stopped an earlier attempt for a better plan.
	underestimate *logical.UnderestimateError
	// autoIncRuns are the values that the attempts have got, if a later one may use them again. autoIncRoom saves an allocation.
	autoIncRuns []autoIncRun
	autoIncRoom [1]autoIncRun
	// files is nil unless the statement has looked for files.
	files *fileTypes
	// locksFirst is set once an attempt has ended with errLockFirst.
	locksFirst bool
	// rows counts the rows returned, and affected the rows changed.
	rows, affected uint64
	// admission is stored here to save an allocation; see Session.admission.
	admission admissionState
	// frame is the one that the measurement is part of, or nil.
	frame *frame
}

// start adds a statement to the process list and begins to measure it. As in MySQL, max_execution_time applies only to queries,
// which includes their EXPLAIN.
func (s *Session) start(ctx context.Context, st *statement) (context.Context, *measurement) {
	s.beginDiagnostics(st.keepsWarnings())
	s.gw.queries.Add(1)
	s.questions++
	m := newMeasurement()
	m.startTS = s.txn.StartTS()
	var limit time.Duration
	if explain, ok := st.node.(*ast.ExplainStmt); isQuery(st.node) || ok && isQuery(explain.Stmt) {
		limit = s.timeLimit()
	}
	if m.outline = s.pinnedOutline(st); !s.quiet {
		m.shape = s.shapeOf(st)
	}
	listed := connections.Statement{Text: st.text, Mode: s.parser.mode, Since: m.begin, Memory: &m.memory, Shape: m.shape}
	return s.process.Start(ctx, listed, limit), m
}

// setPlan records the statement's plan and the time taken to produce it.
func (m *measurement) setPlan(p *planner.Plan) { m.plan, m.compile = p, time.Since(m.begin) }

// planRecordThreshold is the minimum duration of a statement whose plan is recorded. Faster statements are not worth the cost of
// formatting it.
const planRecordThreshold = time.Millisecond

// record passes a statement that ended with err to the audit log and to package insight.
func (s *Session) record(ctx context.Context, st *statement, m *measurement, err error) {
	s.audit(ctx, st, err)
	if m.shape == nil {
		return
	}
	out := insight.Statement{
		Type: st.label(), Text: st.text, Digest: st.digest, DB: s.db, User: s.user(), Host: s.addr, Connection: s.id, StartTS: m.startTS,
		Begin: m.begin.Add(-st.parseTime - s.queuedFor), Waits: s.waitTimes(st), Parse: st.parseTime, Compile: m.compile,
		Stores: m.tally.Stores(), MemoryMax: m.memory.Load().Peak(), Rows: m.rows, Affected: m.affected, Examined: m.tally.Examined(),
		Prepared: st.prepared, FullScan: m.fullScan, Sorted: m.sorted.Load(),
	}
	for _, w := range s.warnings {
		if w.Level != "Error" && !st.keepsWarnings() {
			out.Warnings++
		}
	}
	if out.Took = out.Waits.Total(); out.Waits[waits.RowLock]+out.Waits[waits.MetadataLock] > 0 {
		out.Blocker = s.process.Blocker()
	}
	out.Code = clienterr.Code(ctx, err)
	redact := s.gw.Redact.Load()
	if redact {
		out.Text = out.Digest.Text
	}
	switch {
	case m.plan == nil || out.Took < planRecordThreshold:
	case redact:
		out.Plan = func() string { return m.shape.Plan }
	default:
		out.Plan = func() string { return binding.PlanText(m.plan.ExplainRows(nil)) }
	}
	slowAfter := s.gw.Insight.SlowAfter()
	if s.slowSet {
		slowAfter = s.slow
	}
	s.counts[out.Type]++
	s.recordHistory(st, m, &out)
	s.gw.Insight.Observe(&out, slowAfter)
}
