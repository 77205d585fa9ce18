package session

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// planUsage lists the counters of the indexes and tables that a plan uses; see insight.TableUsage. It is computed with the plan and
// cached with it, and never changes afterwards.
type planUsage struct {
	counters []*atomic.Uint64
	fullScan bool // the plan reads a table without an index
}

// usageOf returns the usage of the plan of a statement.
func usageOf(all *insight.TableUsage, node ast.Node, p *planner.Plan) *planUsage {
	u := &planUsage{}
	add := func(n *atomic.Uint64) {
		if !slices.Contains(u.counters, n) {
			u.counters = append(u.counters, n)
		}
	}
	p.EachScan(func(scan *physical.Scan) {
		key := insight.UsageKey{Table: scan.Path.Table.ID, Index: insight.NoIndex}
		switch {
		case scan.Path.Index != nil:
			key.Index = scan.Path.Index.ID
		case planner.UsesPrimaryKey(scan):
			key.Index = insight.PrimaryKey
		default:
			u.fullScan = true
		}
		add(&all.Of(key).Fetches)
	})
	_, deletes := node.(*ast.DeleteStmt)
	for _, t := range p.Tables {
		if table := all.Of(insight.UsageKey{Table: t.Table.ID, Index: insight.NoIndex}); deletes {
			add(&table.Deletes)
		} else {
			add(&table.Updates)
		}
	}
	return u
}

// count records an execution of the plan. u is nil for a plan that is only explained.
func (u *planUsage) count(m *measurement) {
	if u == nil {
		return
	}
	for _, n := range u.counters {
		n.Add(1)
	}
	m.fullScan = u.fullScan
}

// countInsert records an INSERT, REPLACE or LOAD DATA into the tables that are the keys of rowDelta.
func (e *execution) countInsert(rowDelta map[int64]int64) {
	for table := range rowDelta {
		e.s.srv.stats.tables.Of(insight.UsageKey{Table: table, Index: insight.NoIndex}).Inserts.Add(1)
	}
}

// CountSearch implements dml.Usage.
func (t tables) CountSearch(def *schema.Table, ix *schema.Index) {
	key := insight.UsageKey{Table: def.ID, Index: ix.ID}
	if ix.Clustered {
		key.Index = insight.PrimaryKey
	}
	t.e.s.srv.stats.tables.Of(key).Fetches.Add(1)
}

// CountExamined implements dml.Usage.
func (t tables) CountExamined(rows int) { t.e.m.tally.Examine(uint64(rows)) }

// recordWait records that the statement has waited for a metadata lock or table lock on def since begin.
func (t tables) recordWait(def *schema.Table, begin time.Time) {
	t.e.s.srv.stats.tables.Of(insight.UsageKey{Table: def.ID, Index: insight.NoIndex}).AddWait(t.e.writes(def), time.Since(begin))
}
