// Package exec runs plans: it describes their operators in tipb, for the stores and for package executor, and has the operators of the
// gateway that tipb does not know (look-ups through an index, joins that look at one side first, subqueries run row by row).
package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Query is a planned SELECT (or a row source of UPDATE/DELETE/INSERT ... SELECT). It may be opened more than once, one
// run at a time. Its plan is never changed: queries for other parameters share it, see Bind.
type Query struct {
	Fields []logical.Field
	Root   physical.Node

	Scalars []*physical.ScalarPlan
	Shared  []*physical.SharedPlan
	Ctx     *scalar.Context
	// Parameters are those of the plan, and values theirs in this execution.
	Parameters []*scalar.Parameter
	values     []datum.Datum
	// measured are the statistics of the last Open under an Env that collects them.
	measured *RunStats
	found    *uint64 // see FoundRows
	// records are what Records gives in this execution, if listed.
	records [][]byte
	listed  bool
	// recordRoom is for the key of a single record.
	recordRoom inline.Value[[1][]byte]
	// Locks: it locks rows, and so has to run to its end before any of them is shown.
	Locks bool
	// SkipsLocked is set if it has a locking clause with SKIP LOCKED.
	SkipsLocked bool
	// MaySkipUnlocked is set for a locking read that can have a row without needing any of its unlocked tables.
	MaySkipUnlocked bool
	// Defers is set if correlated subqueries or GROUP_CONCAT defer their errors; see logical.Apply.
	Defers bool
	// StrictResult is set if the projection at the root is evaluated as by an UPDATE in strict mode.
	StrictResult bool
	// Optimistic is set if the plan may raise the error of a subquery whose result no row needs. Fallback is the slower plan that
	// does not; see fallbackOp.
	Optimistic bool
	Fallback   *Query
	// Restartable is set if the query has no side effects, and passes all its checkpoints before its first row.
	Restartable bool
	// LowHandles are tables that must have no handle of 2^63 or more. Otherwise Fallback runs.
	LowHandles []*schema.Table
	// Contested is set if another plan may lock less for other values of the parameters.
	Contested bool
	// KeepsKeyOrder is set for the query of a change, whose result can depend on the order of its rows: by unique keys, LIMIT,
	// triggers or AUTO_INCREMENT. If the rows of a scan pass straight through the plan, its regions are read in key order.
	KeepsKeyOrder bool
	// buffer is set by Interleaved.
	buffer Buffer
	// compiled is nil unless the query shares DAGs and operators with other executions. It belongs to Root.
	compiled *Compiled
}

// Plans are those of the query and of its subqueries.
func (q *Query) Plans() []physical.Node {
	plans := []physical.Node{q.Root}
	for _, s := range q.Scalars {
		plans = append(plans, s.Plan)
	}
	for _, s := range q.Shared {
		plans = append(plans, s.Plan)
	}
	return plans
}

// IsOneDAG reports whether the query's result is exactly the rows of one DAG request, concatenated over its regions.
func (q *Query) IsOneDAG() bool {
	r, ok := q.Root.(*physical.Reader)
	return ok && len(q.Plans()) == 1 && len(r.Joins()) == 0 && r.Exchanges() == nil && !r.ReadsHalves() && q.LowHandles == nil &&
		r.Files() == nil
}

// Bind turns a copy of a cached query into the query of an execution with other values of the ? markers. It stores the values of
// Parameters in values, which has their length. It returns false if the plan does not hold for them. shared is the result of Compile for the
// cached query, or nil.
func (q *Query) Bind(b *scalar.Builder, shared *Compiled, values, markers []datum.Datum, types []*tipb.FieldType) bool {
	q.compiled = shared
	q.Ctx, q.values, q.measured, q.found, q.records, q.listed = b.Ctx, values, nil, nil, nil, false
	if !b.BindParameters(values, q.Parameters, markers, types) {
		return false
	}
	if q.Fallback == nil {
		return true
	}
	q.Fallback = new(*q.Fallback)
	return q.Fallback.Bind(b, nil, make([]datum.Datum, len(q.Fallback.Parameters)), markers, types)
}

// Records are the keys of the records that a query reads and gives, if it reads these alone: all of them, and by their keys. If it
// locks rows, they are those that it locks. They belong to the query.
func (q *Query) Records() [][]byte {
	if !q.listed {
		q.records, q.listed = q.listRecords(), true
	}
	return q.records
}

// SetRecords says what Records is to give: the records that Entries lead to, or nil for operators to find them.
func (q *Query) SetRecords(keys [][]byte) { q.records, q.listed = keys, true }

func (q *Query) listRecords() [][]byte {
	r, ok := q.reads().(*physical.Reader)
	if !ok || !r.IsScan() {
		return nil
	}
	bindAndList := func() [][]byte {
		keys, _ := (&opener{query: q}).bindPath(r.Scan.Path).Records()
		return keys
	}
	if q.Ctx == nil || !q.Ctx.Expr.Enabled(optimization.DirectRecordKeys) {
		return bindAndList()
	}
	keys, ok := r.Scan.Path.IntegerRecords(q.recordRoom.New()[:], q.Values())
	if !ok {
		return bindAndList()
	}
	optimization.DirectRecordKeys.Applied()
	if invariants.Enabled && !slices.EqualFunc(keys, bindAndList(), bytes.Equal) {
		invariants.Failf("the record keys %x differ from those of the bound path, %x", keys, bindAndList())
	}
	return keys
}

// Entries are the keys of a unique index's entries, if a query reads and gives the records that these lead to, and no others. If it locks rows,
// they are those of the records that it locks.
func (q *Query) Entries() (of *schema.Table, keys [][]byte) {
	l, ok := q.reads().(*physical.Lookup)
	if !ok || l.Merged != nil || !l.Index.IsScan() || !l.Table.IsScan() {
		return nil, nil
	}
	keys, _ = (&opener{query: q}).bindPath(l.Index.Scan.Path).EntryKeys()
	return l.Table.Scan.Path.Table, keys
}

// Role returns the role of the table that a query with Records or Entries reads.
func (q *Query) Role() logical.Role {
	p := q.reads()
	if l, ok := p.(*physical.Lookup); ok {
		p = l.Table
	}
	return p.(*physical.Reader).Scan.Scan.Locking()
}

// TakesKeyOrder reports whether a query that reads the records of Records may give them in that order, which is ascending.
func (q *Query) TakesKeyOrder() bool {
	switch p := q.reads().(type) {
	case *physical.Reader:
		return p.Order == nil || !p.Order.Desc && !p.ReadsHalves()
	case *physical.Lookup:
		return p.Order == nil && p.Index.Order == nil
	}
	return false
}

// reads is the part of the plan that reads rows, if all that it reads is given or locked; else nil.
func (q *Query) reads() physical.Node {
	switch {
	case len(q.Scalars)+len(q.Shared) > 0:
		return nil
	case q.Locks:
		if l := rootLock(q.Root); l != nil {
			return l.Child
		}
		return nil
	}
	return q.Root
}

// LockClause returns the clause with which a query locks its Records or Entries, whichever block has it. It is nil if the query
// locks nothing, and may be if it has neither.
func (q *Query) LockClause() *ast.SelectLockInfo {
	if l := rootLock(q.Root); l != nil {
		return l.Node.Clause
	}
	return nil
}

// rootLock is the Lock of a plan, if it locks all rows that it reads.
func rootLock(p physical.Node) *physical.Lock {
	if project, ok := p.(*physical.Project); ok {
		p = project.Child
	}
	l, ok := p.(*physical.Lock)
	if !ok || len(l.Node.Tables) == 0 || logical.Skips(l.Node.Clause) {
		return nil
	}
	return l
}

// Values are those of the plan's parameters.
func (q *Query) Values() []datum.Datum {
	if q.values == nil {
		q.values = scalar.FirstValues(q.Parameters)
	}
	return q.values
}

// FoundRows is the number of rows of the last run, with those that logical.FoundRows names. counted is false if there is no such
// LIMIT. The number is complete when the run has given its last row.
func (q *Query) FoundRows() (n uint64, counted bool) {
	if q.found == nil && q.Fallback != nil {
		return q.Fallback.FoundRows()
	}
	if q.found == nil {
		return 0, false
	}
	return *q.found, true
}

// ReadRequest is a scan that a Reader node asks of the session: a pushed DAG over ranges of a table or index.
type ReadRequest struct {
	Table *schema.Table
	Index *schema.Index // nil: record keys
	// DAG and Fields must not be modified. Prepared is nil unless executions share them.
	DAG      *tipb.DAGRequest
	Prepared *distsql.Prepared
	// Given are the rows of the DAG's receivers, in their order.
	Given []*executor.Broadcast
	// Keyed and KeyPrefix are those of distsql.Request.
	Keyed     []distsql.KeyedBroadcast
	KeyPrefix []byte
	Fields    []*tipb.FieldType
	Ranges    []kvclient.KeyRange
	// Records, when not nil, are the only record keys in Ranges, in their order.
	Records   [][]byte
	KeepOrder bool
	Desc      bool
	// Rows is how many rows the stores probably give.
	Rows float64
	// Scanned is the estimated number of rows that the scan reads.
	Scanned float64
	// StopsEarly is set if only the first rows are probably needed.
	StopsEarly bool
	// Alone: the plan reads nothing else.
	Alone bool
	// Joined is set if the plan may read other tables too.
	Joined bool
	// LookedUp is set if the ranges are the records that the entries of an index have led to.
	LookedUp bool
	// Role and NonLocking are those of logical.Scan.
	Role       logical.Role
	NonLocking bool
	// Stats, when not nil, is to be filled for EXPLAIN ANALYZE.
	Stats *ReaderStats
	// Warn, if not nil, receives the stores' warnings instead of the statement. It is safe for concurrent use.
	Warn func([]*tipb.Error)
}

// Runtime is what a plan needs to run. The session implements it over distsql, or, for small reads of the transaction's
// own writes, by running the same DAG here over the transaction's merged view.
type Runtime interface {
	Read(ctx context.Context, req *ReadRequest) (executor.Operator, error)
	// Virtual gives the rows of an information_schema table, but perhaps for those that filter excludes. filter may be nil.
	Virtual(ctx context.Context, t *schema.Table, filter schema.NameFilter) (executor.Operator, error)
	// Lock gives rows once the rows of tables that they come of are locked, or under SKIP LOCKED those rows for which this can be done.
	Lock(l *RowLock, rows executor.Operator) (executor.Operator, error)
	Env() *executor.Env
}

// First gives the first rows of a query, at most limit.
func (q *Query) First(ctx context.Context, rt Runtime, limit int) ([][]datum.Datum, error) {
	o := q.opener(ctx, rt, nil)
	if err := o.scalars(q); err != nil {
		return nil, err
	}
	rows, err := o.run(q.Root, limit)
	return rows, o.restore(err)
}
