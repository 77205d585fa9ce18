package session

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// measurement is what is counted of a statement under way, for package insight.
type measurement struct {
	begin   time.Time
	compile time.Duration
	startTS uint64
	tally   distsql.Tally
	memory  atomic.Pointer[executor.Memory] // of the last attempt; others may look at it
	plan    *planner.Plan
	cached  bool // the plan was that of an earlier execution
	// watchPlan looks whether the plan is that of runaway queries; nil: no watch knows any by their plans.
	watchPlan func(*planner.Query) error
	// rows were returned, affected changed.
	rows, affected uint64
}

// start shows a statement in the process list and begins to measure it. max_execution_time bounds queries only, as in MySQL.
func (s *Session) start(ctx context.Context, st *statement) (context.Context, *measurement) {
	if !st.keepsWarnings() {
		s.warnings = nil
	}
	s.srv.stats.queries.Add(1)
	s.questions++
	m := &measurement{begin: time.Now(), startTS: s.txn.StartTS()}
	var limit time.Duration
	if isQuery(st.node) {
		limit = time.Duration(s.vars.At(sysvar.MaxExecutionTime).Int) * time.Millisecond
	}
	return s.process.start(ctx, st.text, s.parser.mode, m, limit), m
}

// planned notes the plan.
func (m *measurement) planned(p *planner.Plan) { m.plan, m.compile = p, time.Since(m.begin) }

// planAfter: what is quicker is neither slow nor worth the look at its plan.
const planAfter = time.Millisecond

// record tells insight of a statement that has ended with err.
func (s *Session) record(ctx context.Context, st *statement, m *measurement, err error) {
	s.audit(ctx, st, err)
	if s.quiet {
		return
	}
	out := insight.Statement{
		Type: st.label(), Text: st.text, Digest: st.digest, DB: s.db, User: s.user(), Host: s.addr, Connection: s.id, StartTS: m.startTS,
		Begin: m.begin.Add(-st.parsing), Took: time.Since(m.begin) + st.parsing, Parse: st.parsing, Compile: m.compile,
		Stores: m.tally.Stores(), MemoryMax: m.memory.Load().Peak(), Rows: m.rows, Affected: m.affected, Warnings: len(s.warnings),
		Prepared: st.prepared,
	}
	if out.Digest == nil {
		out.Digest = s.srv.stats.insight.Digest(st.digestible(), s.parser.mode)
	}
	redact := s.srv.stats.redact.Load()
	if redact {
		out.Text = out.Digest.Text
	}
	if err != nil {
		out.Code = toSQLError(ctx, err).Code
	}
	if m.plan != nil && out.Took >= planAfter && !redact { // plans have literals, too
		out.Plan = func() string { return planText(m.plan.Query) }
	}
	slowAfter := s.srv.stats.insight.SlowAfter()
	if s.slowSet {
		slowAfter = s.slow
	}
	s.counts[out.Type]++
	s.srv.stats.insight.Observe(&out, slowAfter)
}

// planText is a plan as EXPLAIN shows it, with tabs between columns.
func planText(q *planner.Query) string {
	header, rows := q.ExplainRows(nil)
	var b strings.Builder
	b.WriteString(strings.Join(header, "\t"))
	for _, row := range rows {
		b.WriteString("\n" + strings.Join(row, "\t"))
	}
	return b.String()
}
