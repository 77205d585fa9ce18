package distsql

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Stats are what EXPLAIN ANALYZE shows of a request: the tasks at the reader, and the pushed executors in the
// coprocessor.
type Stats struct {
	Tasks         int
	TaskMin       time.Duration
	TaskMax       time.Duration
	TaskTotal     time.Duration
	ProcessedKeys uint64             // versions that made rows
	TotalKeys     uint64             // versions walked over
	Executors     []executor.Summary // in DAG order, summed over tasks
	Shares        Shares             // of each store, if these exchange rows
	// Failure is why a store has not delivered a part of a scan of files, or "".
	Failure string

	now        func() time.Time // may be nil
	begin, end time.Time        // of the first task and the last
}

// NewStats returns the statistics of a request that begins now.
func NewStats(now func() time.Time) *Stats { return &Stats{now: now, begin: now()} }

// Summaries returns Executors. The time from the request to its last response is divided among them in proportion to their work.
func (s *Stats) Summaries() []executor.Summary {
	total := time.Duration(1)
	for _, e := range s.Executors {
		total += e.CPU
	}
	list := slices.Clone(s.Executors)
	for i, e := range list {
		list[i].Elapsed = time.Duration(float64(max(s.end.Sub(s.begin), 0)) * float64(e.CPU) / float64(total))
	}
	return list
}

func (s *Stats) noteResponse() {
	if s.now != nil {
		s.end = s.now()
	}
}

// addBelow counts requests for the first executors of a DAG of n, of which the others ran elsewhere.
func (s *Stats) addBelow(below *Stats, n int) {
	s.noteResponse()
	if s.Executors == nil {
		s.Executors = make([]executor.Summary, n)
	}
	for i, x := range below.Executors {
		s.Executors[i].Add(x)
	}
	if s.Tasks == 0 || below.TaskMin < s.TaskMin {
		s.TaskMin = below.TaskMin
	}
	s.Tasks += below.Tasks
	s.TaskMax = max(s.TaskMax, below.TaskMax)
	s.TaskTotal += below.TaskTotal
	s.ProcessedKeys += below.ProcessedKeys
	s.TotalKeys += below.TotalKeys
}

func (s *Stats) add(resp *tipb.SelectResponse, details *kvrpcpb.ExecDetailsV2) {
	s.noteResponse()
	if s.Executors == nil {
		s.Executors = make([]executor.Summary, len(resp.ExecutionSummaries))
	}
	var task time.Duration
	for i, e := range resp.ExecutionSummaries {
		if i >= len(s.Executors) {
			break
		}
		s.Executors[i].Add(summaryOf(e))
		task = max(task, time.Duration(e.GetTimeProcessedNs()))
	}
	if s.Tasks == 0 || task < s.TaskMin {
		s.TaskMin = task
	}
	s.Tasks++
	s.TaskMax = max(s.TaskMax, task)
	s.TaskTotal += task
	if d := details.GetScanDetailV2(); d != nil {
		s.ProcessedKeys += d.ProcessedVersions
		s.TotalKeys += d.TotalVersions
	}
}

// summaryOf converts the summary of one executor in one task. The rows that came from neither columns nor deltas came from the
// row store. They are counted per task, because a scan that ends early may have read more rows than it produced.
func summaryOf(e *tipb.ExecutorExecutionSummary) executor.Summary {
	scan := e.GetTiflashScanContext()
	s := executor.Summary{
		Rows: e.GetNumProducedRows(), Batches: e.GetNumIterations(), Time: time.Duration(e.GetTimeProcessedNs()),
		FromColumns: scan.GetDmfileDataScannedRows(), Skipped: scan.GetDmfileDataSkippedRows(), FromDeltas: scan.GetDeltaRows(),
	}
	s.FromRows = s.Rows - min(s.Rows, s.FromColumns+s.FromDeltas)
	s.ReadConsumption(e)
	return s
}

// Tally sums up what stores do for a statement, whatever the number of its requests. A nil Tally counts nothing. Safe for
// concurrent use.
type Tally struct {
	tasks, processNs, waitNs, totalKeys, processedKeys, examined atomic.Uint64
	// These are set in a result of ForTable.
	statement *Tally
	fetched   *atomic.Uint64
}

// ForTable returns a Tally that counts in t, and also adds the examined rows to fetched.
func (t *Tally) ForTable(fetched *atomic.Uint64) *Tally {
	return &Tally{statement: t, fetched: fetched}
}

// Examine counts rows that were read from a table or an index. A row that is found through an index counts once.
func (t *Tally) Examine(rows uint64) {
	switch {
	case t == nil:
	case t.statement != nil:
		t.fetched.Add(rows)
		t.statement.Examine(rows)
	default:
		t.examined.Add(rows)
	}
}

// Examined returns the sum of the calls of Examine.
func (t *Tally) Examined() uint64 { return t.examined.Load() }

func (t *Tally) add(d *kvrpcpb.ExecDetailsV2) {
	if t == nil {
		return
	}
	if t.statement != nil {
		t = t.statement
	}
	t.tasks.Add(1)
	if times := d.GetTimeDetailV2(); times != nil {
		t.processNs.Add(times.ProcessWallTimeNs)
		t.waitNs.Add(times.WaitWallTimeNs)
	}
	if scan := d.GetScanDetailV2(); scan != nil {
		t.totalKeys.Add(scan.TotalVersions)
		t.processedKeys.Add(scan.ProcessedVersions)
	}
}

// Stores is what was counted so far.
func (t *Tally) Stores() insight.Stores {
	return insight.Stores{
		Tasks: int(t.tasks.Load()), Process: time.Duration(t.processNs.Load()), Wait: time.Duration(t.waitNs.Load()),
		TotalKeys: t.totalKeys.Load(), ProcessedKeys: t.processedKeys.Load(),
	}
}
