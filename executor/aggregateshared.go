package executor

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// ScanWorker is one of the goroutines that run the same plan over parts of one scan.
type ScanWorker interface {
	// Sharing returns the groups of all workers, the number of workers, and the fraction of the scan that this one has read.
	// groups is nil if the workers cannot share any.
	Sharing() (groups *SharedGroups, workers int, scanned float64)
}

// SharedGroups is one partitioned hash table for the partial aggregations of all workers of a scan (part of
// optimization.ParallelAggregation). With a table each, every worker would store and emit nearly every group.
//
//	worker -> hash of the keys -> lock of a partition -> its table -> the last worker that leaves
//
// It belongs to one request, which may cover many regions. A request that is repeated starts with an empty one. It does not spill:
// when memory runs low, all members leave, and the consumer merges its groups with those that follow.
//
// Invariant: without members, it has no tables and no memory. The zero value is empty.
type SharedGroups struct {
	mu      sync.Mutex
	members int
	parts   [sharedPartitions]sharedPartition
	bytes   atomic.Int64 // charged for all tables
	full    atomic.Bool
}

type sharedPartition struct {
	mu    sync.Mutex
	table *groupTable // nil until it has rows
	bytes int64
}

const (
	sharedPartitionBits = 4
	sharedPartitions    = 1 << sharedPartitionBits
	// sharedSampleRows is the number of rows from which a worker estimates the number of groups.
	sharedSampleRows = 8 << 10
	// groupCostRows is the number of rows that can be partitioned in the time that a group takes to be emitted and merged.
	groupCostRows = 16
	// sharedRowsPerGroup is the size of groups below which an aggBypass is cheaper, and sharedRowsPerNumber that for keys
	// without text.
	sharedRowsPerGroup  = 2
	sharedRowsPerNumber = 8
)

// groupSharer is the membership of one aggregation in SharedGroups.
type groupSharer struct {
	groups  *SharedGroups // nil after leave
	plan    *groupPlan
	hasher  *agg.Hasher
	compact *compactor
	first   int // the partition that this member visits first
	hashes  []uint64
	rows    [sharedPartitions][]int32
	cols    []arrow.Array

	// The last member to leave emits the tables, and releases their memory.
	tables  []*groupTable
	charged int64
}

// sharingSample holds the first rows of an aggregation, which move to the SharedGroups if it joins them.
type sharingSample struct {
	groupSample
	ended bool
}

// considerSharing is called with the dense rows that were just added to the table. It joins the SharedGroups if they are in use, or
// if the table shows that they would pay off.
func (a *aggregation) considerSharing(b Batch) error {
	env, s := a.plan.env, a.sharing
	a.sharing = sharingSample{ended: true}
	if s.ended || env.ScanWorker == nil || !env.Expr.Enabled(optimization.ParallelAggregation) {
		return nil
	}
	groups, workers, scanned := env.ScanWorker.Sharing()
	s.rows, s.bytes = s.rows+b.Rows, s.bytes+column.Size(b)
	text := slices.ContainsFunc(b.Cols[a.plan.keysAt:][:a.plan.groupBy], isPlainString)
	if groups == nil || groups.full.Load() || a.gain == nil || s.rows != a.tableRows ||
		s.bytes > a.memory.Share(spillShare, aggSampleBytes) || !text && 2*a.table.count < s.rows {
		return nil
	}
	b.Cols = slices.Clone(b.Cols)
	for i, c := range b.Cols {
		b.Cols[i] = column.Plain(c, nil, nil)
	}
	complete := s.rows >= expr.Threshold(env.Expr, sharedSampleRows, loweredBatchRows)
	if groups.bytes.Load() > 0 || complete && a.sharingPays(workers, scanned, text) {
		return a.startSharing(groups, append(s.batches, b))
	}
	if !complete {
		s.batches = append(s.batches, column.Compact(b))
		a.sharing = s
	}
	return nil
}

// startSharing empties the table, and adds all rows that it had to groups.
func (a *aggregation) startSharing(groups *SharedGroups, rows []Batch) error {
	hasher, err := agg.NewHasher(a.plan.bytewiseKeys())
	if err != nil {
		return err
	}
	if a.table, err = a.plan.newTable(); err != nil {
		return err
	}
	optimization.ParallelAggregation.Applied()
	a.sharer = &groupSharer{groups: groups, plan: a.plan, hasher: hasher, compact: newCompactor(a.plan.types), first: groups.join()}
	for _, b := range rows {
		if err := a.sharer.add(b.Cols, b.Rows); err != nil {
			return err
		}
	}
	return a.set(a.bytes())
}

// sharingPays reports whether the table has as many groups as it would if those of the whole scan were worth sharing.
// Keys without text are found faster than they are partitioned, so they are shared only to avoid an aggBypass.
func (a *aggregation) sharingPays(workers int, scanned float64, text bool) bool {
	if !a.plan.env.Expr.Enabled(optimization.SizeThresholds) {
		return true
	}
	rows, least := float64(a.tableRows)/scanned, float64(bypassGroups)
	most := rows / sharedRowsPerGroup
	if !text {
		most = rows / sharedRowsPerNumber
	} else if workers > 1 {
		least = min(least, rows/float64(groupCostRows*(workers-1)))
	}
	return expectedGroups(a.tableRows, least) <= a.table.count && a.table.count <= expectedGroups(a.tableRows, most)
}

// join adds a member, and returns a partition that is far from those of the previous ones.
func (g *SharedGroups) join() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members++
	return g.members * (sharedPartitions/2 - 1)
}

// addShared adds dense rows to the SharedGroups. If these are full, it leaves them and begins a bypass, which needs no memory while
// they are emitted.
func (a *aggregation) addShared(cols []arrow.Array, rows int) error {
	err := a.sharer.add(cols, rows)
	if a.sharer.groups.full.Load() {
		a.sharer.leave()
		a.flushed, *a.gain = true, aggBypass{left: expr.Threshold(a.plan.env.Expr, bypassRows, 4*loweredBatchRows)}
	}
	return err
}

func (s *groupSharer) isMember() bool { return s != nil && s.groups != nil }

func (s *groupSharer) add(cols []arrow.Array, rows int) error {
	s.hashes = s.hasher.Hash(cols[s.plan.keysAt:][:s.plan.groupBy], rows, s.hashes)
	for i := range s.rows {
		s.rows[i] = s.rows[i][:0]
	}
	for i, h := range s.hashes {
		at := h >> (64 - sharedPartitionBits)
		s.rows[at] = append(s.rows[at], int32(i))
	}
	for _, wait := range []bool{false, true} { // the first pass skips the partitions that are in use
		for i := range sharedPartitions {
			if err := s.addPartition((s.first+i)%sharedPartitions, cols, wait); err != nil {
				return err
			}
		}
	}
	return nil
}

// addPartition adds the listed rows of a partition, and empties the list.
func (s *groupSharer) addPartition(at int, cols []arrow.Array, wait bool) (err error) {
	p, rows := &s.groups.parts[at], s.rows[at]
	if len(rows) == 0 || !wait && !p.mu.TryLock() {
		return nil
	}
	if wait {
		p.mu.Lock()
	}
	defer p.mu.Unlock()
	if p.table == nil {
		if p.table, err = s.plan.newBytewiseTable(); err != nil {
			return err
		}
	}
	s.cols, s.rows[at] = append(s.cols[:0], cols...), rows[:0]
	s.compact.compact(s.cols, rows)
	err = p.table.add(s.cols, len(rows))
	if grown, memory := p.table.bytes()-p.bytes, s.plan.env.Memory; grown > 0 {
		p.bytes += grown
		s.groups.bytes.Add(grown)
		if !memory.GrowSpare(grown) {
			memory.Overdraw(grown)
			s.groups.full.Store(true)
		}
	}
	return err
}

// leave ends the membership, if there is one. The last member receives all tables.
func (s *groupSharer) leave() {
	if !s.isMember() {
		return
	}
	g := s.groups
	s.groups = nil
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.members--; g.members > 0 {
		return
	}
	for i := range g.parts {
		if p := &g.parts[i]; p.table != nil {
			s.tables, p.table, p.bytes = append(s.tables, p.table), nil, 0
		}
	}
	s.charged = g.bytes.Swap(0)
}

// nextTable returns the next table to emit after leave. At the end it releases their memory, and returns nil.
func (s *groupSharer) nextTable() (t *groupTable) {
	if s == nil || len(s.tables) == 0 {
		s.close()
		return nil
	}
	t, s.tables = s.tables[0], s.tables[1:]
	return t
}

// close discards the groups that have not been emitted. If there are any, the request has failed.
func (s *groupSharer) close() {
	if s != nil {
		s.leave()
		s.plan.env.Memory.Shrink(s.charged)
		s.tables, s.charged = nil, 0
	}
}
