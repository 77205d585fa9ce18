package session

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/distsql"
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
func usageOf(all *insight.TableUsage, p *planner.Plan) *planUsage {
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
		add(&all.Of(key).Searches)
	})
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

// CountSearch implements dml.Usage.
func (t tables) CountSearch(def *schema.Table, ix *schema.Index) {
	key := insight.UsageKey{Table: def.ID, Index: ix.ID}
	if ix.Clustered {
		key.Index = insight.PrimaryKey
	}
	t.e.s.srv.stats.tables.Of(key).Searches.Add(1)
}

// CountExamined implements dml.Usage.
func (t tables) CountExamined(rows int) { t.e.m.tally.Examine(uint64(rows)) }

// RowCounts implements dml.Usage.
func (t tables) RowCounts(def *schema.Table) *insight.RowCounts {
	return t.e.s.srv.stats.tables.Rows(def.ID)
}

// tallyOf returns the tally for a read of def, which is nil for a read of exchanged rows.
func (e *execution) tallyOf(def *schema.Table) *distsql.Tally {
	if def == nil {
		return &e.m.tally
	}
	return e.m.tally.ForTable(&tables{e}.RowCounts(def).Fetched)
}

// recordWait records that the statement has waited for a metadata lock or table lock on def since begin.
func (t tables) recordWait(def *schema.Table, begin time.Time) {
	usage := t.e.s.srv.stats.tables.Of(insight.UsageKey{Table: def.ID, Index: insight.NoIndex})
	usage.AddWait(t.e.writes(def.DB, def.Name), time.Since(begin))
}
