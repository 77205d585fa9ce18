package session

import (
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// CountSearch implements dml.Usage.
func (t tables) CountSearch(def *schema.Table, ix *schema.Index) {
	key := insight.UsageKey{Table: def.ID, Index: ix.ID}
	if ix.Clustered {
		key.Index = insight.PrimaryKey
	}
	t.e.s.gw.Tables.Of(key).Searches.Add(1)
}

// CountExamined implements dml.Usage.
func (t tables) CountExamined(rows int) { t.e.m.tally.Examine(uint64(rows)) }

// RowCounts implements dml.Usage.
func (t tables) RowCounts(def *schema.Table) *insight.RowCounts {
	return t.e.s.gw.Tables.Rows(def.ID)
}

// recordWait records that the statement has waited for a metadata lock or table lock on def since begin.
func (t tables) recordWait(def *schema.Table, begin time.Time) {
	usage := t.e.s.gw.Tables.Of(insight.UsageKey{Table: def.ID, Index: insight.NoIndex})
	usage.AddWait(t.e.writes(def.DB, def.Name), time.Since(begin))
}
