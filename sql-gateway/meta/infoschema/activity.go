package infoschema

import (
	"context"
	"encoding/hex"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Activity is what a gateway does and has done.
type Activity interface {
	Processes() []Process
	Statements() []insight.Summary
	// Deadlocks are the last that this gateway's transactions have met.
	Deadlocks() []Deadlock
	// Slow reads the slow log.
	Slow() ([]insight.SlowQuery, error)
	Gateway() Gateway
	// Gateways are those of the cluster, this one among them.
	Gateways(ctx context.Context) ([]Gateway, error)
	// History reads the activity history of the cluster, and Viewer says how much of it the reader may see.
	History() *diagnosis.Cluster
	Viewer() history.Viewer
	// Location is the zone that times are shown in.
	Location() *time.Location
}

// Gateway describes a gateway. The memory is known of the own one only.
type Gateway struct {
	coordination.Gateway
	// MemoryUsed is what operators hold, MemoryMax the most that they held at one time, and MemoryLimit what they may; bytes.
	MemoryUsed, MemoryMax, MemoryLimit int64
}

// Process is a line of the process list.
type Process struct {
	ID                   uint64
	User, Host           string
	DB                   string
	Command, State, Info string
	Since                time.Time // the command began
	StartTS              uint64    // of the transaction; 0: there is none
	Digest               *insight.Digest
	Memory               int64             // bytes that the statement's operators hold
	Attributes           map[string]string // sent by the client when it connected; read-only
	// StatementMemoryMax and SessionMemoryMax are the greatest Memory of the running statement, and of all statements so far.
	StatementMemoryMax, SessionMemoryMax int64
	// AsHolder is zero unless the session has run a recorded statement. Waits and Blocker are those of a running one.
	AsHolder history.Holder
	Waits    waits.Times
	Blocker  history.Blocker
	// LockStatement returns the statement with which the transaction has locked a key, or "". It is nil if AsHolder is zero.
	LockStatement func(key []byte) string
}

// activityProducers make the rows of tables about the gateway. Each has a twin for the whole cluster, whose rows begin with the
// gateway's address: Rows makes those of this gateway.
var activityProducers = map[string]func(Source) ([]Row, error){
	"METADATA_LOCKS":     metadataLocks,
	"PROCESSLIST":        processList,
	"STATEMENTS_SUMMARY": statements,
	"SLOW_QUERY":         slowQueries,
	"TIDB_TRX":           transactions,
	"MEMORY_USAGE":       memoryUsage,
	"DEADLOCKS":          deadlocks,
}

// clusterPrefix begins the name of such a twin.
const clusterPrefix = "CLUSTER_"

// LocalName is the table about one gateway whose rows, from all gateways, make a table about the cluster; empty for other tables.
func LocalName(t *schema.Table) string {
	if name, ok := strings.CutPrefix(t.Name, clusterPrefix); ok && t.DB == Name && activityProducers[name] != nil {
		return name
	}
	return ""
}

// withInstance puts the gateway's address before each row.
func withInstance(src Source, rows []Row) []Row {
	for i, row := range rows {
		rows[i] = append(Row{src.Gateway().Addr}, row...)
	}
	return rows
}

func processList(src Source) ([]Row, error) {
	var rows []Row
	for _, p := range src.Processes() {
		var digest any
		if p.Digest != nil {
			digest = p.Digest.Hash
		}
		rows = append(rows, Row{p.ID, p.User, p.Host, TextOrNull(p.DB), p.Command, int64(time.Since(p.Since) / time.Second), p.State, TextOrNull(p.Info),
			digest, p.Memory, int64(0), TextOrNull(txnStart(src, p.StartTS))})
	}
	return rows, nil
}

// txnStart is the time of a timestamp, and the timestamp.
func txnStart(src Source, ts uint64) string {
	if ts == 0 {
		return ""
	}
	return fmt.Sprintf("%s(%d)", tso.Time(ts).In(src.Location()).Format("01-02 15:04:05.000"), ts)
}

func transactions(src Source) ([]Row, error) {
	var rows []Row
	for _, p := range src.Processes() {
		if p.StartTS == 0 {
			continue
		}
		state, digest, text := "Idle", any(nil), any(nil)
		if p.Digest != nil {
			state, digest, text = "Running", p.Digest.Hash, p.Digest.Text
		}
		if p.State == LockingState {
			state = "LockWaiting"
		}
		rows = append(rows, Row{p.StartTS, tso.Time(p.StartTS).In(src.Location()), digest, text, state, p.Memory, p.ID, p.User, TextOrNull(p.DB)})
	}
	return rows, nil
}

// LockingState is Process.State of a statement that takes locks.
const LockingState = "locking rows"

func statements(src Source) ([]Row, error) {
	var rows []Row
	for _, s := range src.Statements() {
		rows = append(rows, statementRow(src, &s))
	}
	return rows, nil
}

func statementRow(src Source, s *insight.Summary) Row {
	in := func(t time.Time) any { return t.In(src.Location()) }
	mean := func(sum uint64) int64 { return clamp(sum / max(s.Count, 1)) }
	ns := func(d time.Duration) int64 { return int64(d) }
	avg := func(p insight.Spread) int64 { return int64(p.Sum) / int64(max(s.Count, 1)) }
	return Row{in(s.Since), in(time.Now()), s.Type, TextOrNull(s.DB), s.Digest.Hash, s.Digest.Text, s.User,
		clamp(s.Count), clamp(s.Errors), clamp(s.Warnings), ns(s.Latency.Sum), ns(s.Latency.Max), ns(s.Latency.Min), avg(s.Latency),
		avg(s.Parse), ns(s.Parse.Max), avg(s.Compile), ns(s.Compile.Max), clamp(s.Tasks.Sum), avg(s.Process), ns(s.Process.Max),
		avg(s.Wait), ns(s.Wait.Max), mean(s.TotalKeys.Sum), clamp(s.TotalKeys.Max), mean(s.ProcessedKeys.Sum), clamp(s.ProcessedKeys.Max),
		mean(s.Memory.Sum), clamp(s.Memory.Max), float64(s.Affected.Sum) / float64(max(s.Count, 1)), mean(s.Rows.Sum), clamp(s.Rows.Max),
		Truth(s.Prepared), in(s.First), in(s.Last), s.Sample, TextOrNull(src.Viewer().Plan(s.Plan)), ns(lockTime(&s.Waits)),
		clamp(s.FullScans), clamp(s.Rows.Sum), clamp(s.Examined.Sum), clamp(s.Affected.Sum), clamp(s.Sorted.Sum)}
}

func slowQueries(src Source) ([]Row, error) {
	list, err := src.Slow()
	if err != nil {
		return nil, err
	}
	var rows []Row
	viewer := src.Viewer()
	for i := range list {
		q := &list[i]
		rows = append(rows, Row{q.Time.In(src.Location()), q.StartTS, q.User, q.Host, q.Connection, q.QueryTime, q.ParseTime, q.CompileTime,
			q.ProcessTime, q.WaitTime, q.Requests, q.TotalKeys, q.ProcessKeys, TextOrNull(q.DB), Truth(q.Internal), q.Digest, q.CopTasks,
			q.MemoryMax, q.Rows, q.Affected, Truth(q.Prepared), Truth(q.Succeeded), TextOrNull(viewer.Plan(q.Plan)), q.Query})
		rows[i] = slices.Concat(rows[i], loggedWaitCells(q.Waits), blockerCells(viewer.Restrict(q.Blocker)))
	}
	return rows, nil
}

// dataLockWaits has a row for each lock request that waits, with what its transaction runs, if that is this gateway's.
func dataLockWaits(ctx context.Context, src Source) ([]Row, error) {
	waits, err := src.Client().LockWaits(ctx)
	if err != nil {
		return nil, err
	}
	runs := make(map[uint64]*insight.Digest)
	for _, p := range src.Processes() {
		runs[p.StartTS] = p.Digest
	}
	var rows []Row
	for _, w := range waits {
		var digest, text any
		if d := runs[w.Txn]; d != nil {
			digest, text = d.Hash, d.Text
		}
		mode, since := describeWait(src, w)
		key := strings.ToUpper(hex.EncodeToString(w.Key))
		rows = append(rows, Row{key, formatKey(w.Key), w.Txn, w.WaitForTxn, digest, text, mode, since})
	}
	return rows, nil
}

func memoryUsage(src Source) ([]Row, error) {
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	var limit any
	if n := debug.SetMemoryLimit(-1); n != math.MaxInt64 {
		limit = n
	}
	g := src.Gateway()
	return []Row{{clamp(mem.Sys - mem.HeapReleased), limit, clamp(mem.HeapInuse), g.MemoryLimit, g.MemoryUsed, g.MemoryMax}}, nil
}
