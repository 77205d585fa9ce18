package exec

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// RunStats collects what a run of a plan did: Query.Analyze fills it, ExplainRows shows it.
type RunStats struct {
	// Statement is appended to the execution info of the first operator.
	Statement string

	root    *executor.Stats
	execs   map[physical.Node][]*tipb.Executor
	inner   map[physical.Node][]*tipb.Executor // within what execs has: only their resources count
	readers map[*physical.Reader]*ReaderStats
	// reversed has the joins whose sides have changed roles.
	reversed map[physical.Node]bool
}

// ReaderStats is what the stores did for one reader. The session fills it, summing up where it reads more than once.
type ReaderStats struct {
	Now       func() time.Time
	Tasks     int
	Executors []executor.Summary // in DAG order
	// joined is how many executors behind the first selection are joins with the keys of filters, which the plan does not show.
	joined int
	// unfiltered is set if the current request omits the selection above the scan.
	unfiltered bool
	// inStore is how many records the store of an index has looked up by itself.
	inStore uint64
	// Detail goes behind "cop_task: {num: …": times, retries, keys.
	Detail string
	// Shares are what each store did, if the stores exchange rows.
	Shares distsql.Shares
	// Files counts the work of a scan of files, and InGateway the parts of it that the gateway has read.
	Files     filescan.Counters
	InGateway int
	// Failure is that of distsql.Stats.
	Failure string
	// Spilled counts the bytes that the reader itself writes to temporary files in the gateway.
	Spilled atomic.Int64
}

// Add counts what the executors of one more request did.
func (r *ReaderStats) Add(executors []executor.Summary) {
	if r.unfiltered && len(executors) > 0 {
		executors = slices.Concat([]executor.Summary{executors[0], {Rows: executors[0].Rows}}, executors[1:])
	}
	for i, e := range executors {
		if i == len(r.Executors) {
			r.Executors = append(r.Executors, executor.Summary{})
		}
		r.Executors[i].Add(e)
	}
}

// Env returns env for the reader's work in the gateway. r may be nil.
func (r *ReaderStats) Env(env *executor.Env) *executor.Env {
	if r == nil {
		return env
	}
	return env.CountingSpills(&r.Spilled)
}

// place is where Executors has the one at a place of the plan; -1 if it has not run.
func (r *ReaderStats) place(at int) int {
	if r != nil && at > 1 {
		at += r.joined
	}
	if r == nil || at >= len(r.Executors) {
		return -1
	}
	return at
}

// NewRunStats makes a collector that takes times from now.
func NewRunStats(now func() time.Time) *RunStats {
	return &RunStats{
		root: executor.NewStats(now), execs: map[physical.Node][]*tipb.Executor{}, inner: map[physical.Node][]*tipb.Executor{},
		readers: map[*physical.Reader]*ReaderStats{}, reversed: map[physical.Node]bool{},
	}
}

// Analyze is Open with statistics: hand stats to ExplainRows when the operator is drained.
func (q *Query) Analyze(ctx context.Context, rt Runtime, stats *RunStats) (executor.Operator, error) {
	return q.open(ctx, rt, stats)
}

func (s *RunStats) note(p physical.Node, e *tipb.Executor) {
	if s != nil && p != nil {
		s.execs[p] = append(s.execs[p], e)
	}
}

// noteInner tells that an executor of p, just noted, runs within another one of p.
func (s *RunStats) noteInner(p physical.Node) {
	if s != nil {
		last := len(s.execs[p]) - 1
		s.inner[p] = append(s.inner[p], s.execs[p][last])
		s.execs[p] = s.execs[p][:last]
	}
}

func (s *RunStats) reader(p *physical.Reader) *ReaderStats {
	if s == nil {
		return nil
	}
	if s.readers[p] == nil {
		s.readers[p] = &ReaderStats{Now: s.root.Now}
	}
	return s.readers[p]
}

// summary adds up what the executors of a root operator did.
func (s *RunStats) summary(p physical.Node) executor.Summary {
	var sum executor.Summary
	for _, e := range s.execs[p] {
		sum.Add(s.root.Get(e))
	}
	for _, e := range s.inner[p] {
		inner := s.root.Get(e)
		sum.Add(executor.Summary{MemoryMax: inner.MemoryMax, Spilled: inner.Spilled, CPU: inner.CPU, Elapsed: inner.Elapsed})
	}
	if r := s.readerOf(p); r != nil {
		sum.Spilled += r.Spilled.Load()
	}
	return sum
}

// readerOf returns the statistics of p if it is a reader that has been opened, or else nil.
func (s *RunStats) readerOf(p physical.Node) *ReaderStats {
	r, _ := p.(*physical.Reader)
	return s.readers[r]
}

// ran reports whether a plan's first operator has been opened.
func (s *RunStats) ran(p physical.Node) bool { return s != nil && len(s.execs[p])+len(s.inner[p]) > 0 }

const copTask = "cop[scree]"

// explainer lays out the rows of EXPLAIN.
type explainer struct {
	stats  *RunStats
	roles  map[physical.Node]string
	values physical.Bindings
	costs  bool
	shape  bool // omit all values
	rows   [][]string
}

// ExplainRows renders EXPLAIN (and, where analyze is not nil, EXPLAIN ANALYZE) in TiDB's shape: header and rows.
func (q *Query) ExplainRows(analyze *RunStats) (header []string, rows [][]string) {
	return q.explain(analyze, false)
}

// ExplainVerbose is ExplainRows with a column more: what the plan up to each operator is expected to cost.
func (q *Query) ExplainVerbose(analyze *RunStats) (header []string, rows [][]string) {
	return q.explain(analyze, true)
}

func (q *Query) explain(analyze *RunStats, costs bool) (header []string, rows [][]string) {
	if analyze != nil && analyze.root == nil && q.measured != nil {
		analyze = q.measured
	}
	return (&explainer{stats: analyze, values: q.Values(), costs: costs}).query(q)
}

// ExplainShape is ExplainRows without the values of the statement.
func (q *Query) ExplainShape() (header []string, rows [][]string) {
	return (&explainer{shape: true}).query(q)
}

func (x *explainer) query(q *Query) (header []string, rows [][]string) {
	x.roles = roles(q)
	x.node(q.Root, "", "", "root", nil)
	for i, s := range q.Scalars {
		x.scalar(i, s)
	}
	for _, s := range q.Shared {
		x.line(physical.SharedID(s), physical.Explain{Task: "root", Info: "Non-Recursive CTE", Rows: s.Plan.Basics().Rows}, "", nil)
		x.node(s.Plan, "", "└─", "root", nil)
	}
	header = []string{"id", "estRows", "task", "access object", "operator info"}
	if x.stats != nil {
		header = []string{"id", "estRows", "actRows", "task", "access object", "execution info", "operator info", "memory", "disk"}
	}
	if x.costs {
		header = slices.Insert(header, costColumn, "estCost")
	}
	return header, x.rows
}

func (x *explainer) scalar(i int, s *physical.ScalarPlan) {
	info := "Output: " + s.Out[0].Name
	x.line("ScalarSubQuery_"+strconv.Itoa(i+1), physical.Explain{Task: "root", Info: info, Rows: 1}, "", nil)
	x.node(s.Plan, "", "└─", "root", nil)
}

// site is where a pushed operator runs: its reader and its place in the DAG.
type site struct {
	reader *physical.Reader
	at     int
}

// task returns the column of EXPLAIN that says where the operator runs.
func (s *site) task() string {
	if s.reader.IsLocal() {
		return "root"
	}
	return copTask
}

func (x *explainer) node(p physical.Node, indent, branch, task string, where *site) {
	var e physical.Explain
	if x.shape {
		e = physical.ExplainShape(p)
	} else {
		e = p.Explain(x.values)
	}
	e.Task, e.Cost = task, physical.Cost(p)
	x.line(indent+branch+physical.ExplainID(p)+x.roles[p], e, x.execution(p, where)+x.cpu(p, where), x.measured(p, where))
	switch branch {
	case "├─":
		indent += "│ "
	case "└─":
		indent += "  "
	}
	if l, ok := p.(*physical.Lookup); ok {
		for _, index := range p.Inputs()[:len(p.Inputs())-1] {
			r := index.(*physical.Reader)
			x.node(r.Child, indent, "├─", copTask, &site{r, dagPlace(r.Child)})
		}
		x.node(l.Table.Child, indent, "└─", copTask, &site{l.Table, dagPlace(l.Table.Child)})
		return
	}
	kids := x.children(p)
	for i, k := range kids {
		b := "├─"
		if i == len(kids)-1 {
			b = "└─"
		}
		if at := pushedSite(p, k, where); at != nil {
			x.node(k, indent, b, at.task(), at)
		} else {
			x.node(k, indent, b, "root", nil)
		}
	}
}

// pushedSite is where the input of p runs, if that is on the stores; where is the site of p.
func pushedSite(p, input physical.Node, where *site) *site {
	if r, ok := p.(*physical.Reader); ok {
		return &site{r, dagPlace(input)}
	}
	if at := exchangeSite(p, input); at != nil {
		return at
	}
	if j, ok := p.(*physical.Join); where == nil || ok && input == j.Right {
		return nil
	}
	return &site{where.reader, dagPlace(input)}
}

// dagPlace is the place of p in the list of a pushed plan: the number of executors before it. A join stands behind its
// receiver.
func dagPlace(p physical.Node) int {
	n := 0
	for len(p.Inputs()) > 0 {
		if n++; len(p.Inputs()) == 2 {
			n++
		}
		p = p.Inputs()[0]
	}
	return n
}

// children lists a join's build side first, as TiDB does.
func (x *explainer) children(p physical.Node) []physical.Node {
	if x, ok := p.(*physical.Exchange); ok {
		return []physical.Node{x.Reader.Child}
	}
	if a, ok := p.(*physical.Apply); ok && a.Batch != nil && x.stats.ran(a.Batch.Rows) {
		if x.stats.ran(a.Right) {
			return []physical.Node{a.Left, a.Batch.Rows, a.Right}
		}
		return []physical.Node{a.Left, a.Batch.Rows}
	}
	j, ok := p.(*physical.Join)
	if !ok {
		return p.Inputs()
	}
	list := []physical.Node{j.Left, j.Right}
	if !j.BuildLeft {
		slices.Reverse(list)
	}
	if l := j.Lookup; l != nil && x.stats.ran(l.Whole) && !x.stats.ran(l.Inner) { // there were too many keys
		for i, side := range list {
			if side == l.Inner {
				list[i] = l.Whole
			}
		}
	}
	return list
}

// roles marks the sides of joins and look-ups.
func roles(q *Query) map[physical.Node]string {
	m := map[physical.Node]string{}
	var visit func(p physical.Node)
	visit = func(p physical.Node) {
		switch p := p.(type) {
		case *physical.Join:
			b, pr := p.Right, p.Left
			if p.BuildLeft {
				b, pr = pr, b
			}
			m[b], m[pr] = "(Build)", "(Probe)"
			if p.Lookup != nil {
				m[p.Lookup.Whole] = m[p.Lookup.Inner]
			}
		case *physical.Exchange:
			visit(p.Reader)
		case *physical.Apply:
			if p.Batch != nil {
				visit(p.Batch.Rows)
			}
		case *physical.Recursive:
			m[p.Seed], m[p.Step] = "(Seed Part)", "(Recursive Part)"
		case *physical.FirstRows:
			m[p.Whole] = "(Fallback)"
		case *physical.BatchedJoin:
			m[p.Outer], m[p.Joined] = "(Build)", "(Probe)"
		case *physical.Lookup:
			for _, r := range p.Merged {
				m[r.Child] = "(Build)"
			}
			m[p.Index.Child], m[p.Table.Child] = "(Build)", "(Probe)"
		}
		for _, k := range p.Inputs() {
			visit(k)
		}
	}
	for _, p := range q.Plans() {
		visit(p)
	}
	return m
}

func (x *explainer) line(id string, e physical.Explain, execution string, sum *executor.Summary) {
	est := strconv.FormatFloat(e.Rows, 'f', 2, 64)
	if x.stats == nil {
		x.add([]string{id, est, e.Task, e.Access, e.Info}, e.Cost)
		return
	}
	if len(x.rows) == 0 {
		execution += x.stats.Statement
	}
	act, mem, disk := "0", "N/A", "N/A"
	if sum != nil {
		act = strconv.FormatUint(sum.Rows, 10)
		if sum.MemoryMax > 0 {
			mem = formatBytes(sum.MemoryMax)
		}
		if sum.Spilled > 0 {
			disk = formatBytes(sum.Spilled)
		}
	}
	x.add([]string{id, est, act, e.Task, e.Access, execution, e.Info, mem, disk}, e.Cost)
}

// costColumn is the place of the costs, where they are shown.
const costColumn = 2

func (x *explainer) add(row []string, cost float64) {
	if x.costs {
		row = slices.Insert(row, costColumn, strconv.FormatFloat(cost, 'f', 2, 64))
	}
	x.rows = append(x.rows, row)
}

func (x *explainer) measured(p physical.Node, where *site) *executor.Summary {
	if x.stats == nil || where == nil && !x.stats.ran(p) && x.stats.readerOf(p) == nil {
		return nil
	}
	if where == nil {
		s := x.stats.summary(p)
		return &s
	}
	sum := x.stats.summary(p) // of what ran at the root because a build side was too large
	if at := x.stats.readers[where.reader].place(where.at); at >= 0 {
		sum.Add(x.stats.readers[where.reader].Executors[at])
	} else if sum.Batches == 0 {
		return nil
	}
	return &sum
}

func (x *explainer) execution(p physical.Node, where *site) string {
	sum := x.measured(p, where)
	if sum == nil {
		return ""
	}
	if x.stats.reversed[p] { // it has run in the gateway
		return fmt.Sprintf("time:%s, loops:%d, role_reversal:true", FormatTime(sum.Time), sum.Batches)
	}
	if where != nil {
		tasks := 0
		if r := x.stats.readers[where.reader]; r != nil {
			tasks = r.Tasks
		}
		info := fmt.Sprintf("scree_task:{proc:%s, iters:%d, tasks:%d}", FormatTime(sum.Time), sum.Batches, tasks)
		if sum.FromColumns+sum.Skipped+sum.FromDeltas > 0 {
			info += fmt.Sprintf(", columns:{rows:%d, skipped:%d}, delta:{rows:%d}, row_store:{rows:%d}",
				sum.FromColumns, sum.Skipped, sum.FromDeltas, sum.FromRows)
		}
		if r := x.stats.readers[where.reader]; r != nil && where.at == 0 && where.reader.Files() != nil {
			info += fmt.Sprintf(", %s, parts:{stores:%d, gateway:%d}", r.Files.Load(), r.Tasks, r.InGateway)
			if r.Failure != "" {
				info += fmt.Sprintf(", repeated:%q", r.Failure)
			}
		}
		return info + x.stats.readers[where.reader].perStoreText(where.at)
	}
	info := fmt.Sprintf("time:%s, loops:%d", FormatTime(sum.Time), sum.Batches)
	if rs := x.stats.readerOf(p); rs != nil {
		info += fmt.Sprintf(", cop_task: {num: %d", rs.Tasks)
		if rs.Detail != "" {
			info += ", " + rs.Detail
		}
		info += "}"
	}
	if l, ok := p.(*physical.Lookup); ok {
		if rs := x.stats.readers[l.Table]; rs != nil && rs.inStore > 0 {
			info += fmt.Sprintf(", in_store:%d", rs.inStore)
		}
	}
	return info
}

// cpu returns the end of an operator's execution info. Operators that wait for others have none, and stores up to 0.7.0
// report none.
func (x *explainer) cpu(p physical.Node, where *site) string {
	switch p.(type) {
	case *physical.Reader, *physical.Exchange, *physical.Lookup, *physical.Lock:
		return ""
	}
	if sum := x.measured(p, where); sum != nil && sum.CPU > 0 {
		return fmt.Sprintf(", cpu:%s, cores:%.1f", FormatTime(sum.CPU), sum.Cores())
	}
	return ""
}

// FormatTime writes a duration as EXPLAIN ANALYZE does, with as many digits as one reads.
func FormatTime(d time.Duration) string {
	switch {
	case d >= time.Second:
		return strconv.FormatFloat(d.Seconds(), 'f', 2, 64) + "s"
	case d >= time.Millisecond:
		return strconv.FormatFloat(float64(d)/float64(time.Millisecond), 'f', 1, 64) + "ms"
	}
	return strconv.FormatFloat(float64(d)/float64(time.Microsecond), 'f', 1, 64) + "µs"
}

func formatBytes(n int64) string {
	switch {
	case n >= 1<<30:
		return strconv.FormatFloat(float64(n)/(1<<30), 'f', 2, 64) + " GB"
	case n >= 1<<20:
		return strconv.FormatFloat(float64(n)/(1<<20), 'f', 2, 64) + " MB"
	case n >= 1<<10:
		return strconv.FormatFloat(float64(n)/(1<<10), 'f', 2, 64) + " KB"
	}
	return strconv.FormatInt(n, 10) + " Bytes"
}
