package migration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// adoptCurrentCollation gives the columns of utf8mb4_0900_ai_ci the weights of MySQL.
func adoptCurrentCollation(_ *schema.Snapshot, t *schema.Table) (*catalog.Migration, error) {
	if !t.HasSupersededCollation() {
		return nil, nil
	}
	// The key of an ENUM or SET is its number.
	hasSortKeys := func(c *schema.Column) bool { return c.IsSuperseded() && len(c.Type.Elems) == 0 }
	c := changes{checks: allChanged(t).checks}
	for _, col := range t.Columns {
		c.columns = append(c.columns, slices.ContainsFunc(t.Inputs(col), (*schema.Column).IsSuperseded))
		c.keys = append(c.keys, hasSortKeys(col))
	}
	c.partition = slices.ContainsFunc(t.PartitionColumns(), func(offset int) bool { return t.Columns[offset].IsSuperseded() })
	m := withRules(t, t.Rules, c)
	if err := m.Table.AdoptCurrentCollation(); err != nil {
		return nil, fmt.Errorf("with MySQL's utf8mb4_0900_ai_ci: %w", err)
	}
	if m.Compared = comparedColumns(t, c); m.Compared != nil {
		m.Action += " if a key changes"
	}
	m.Action = strings.TrimSuffix("compare utf8mb4_0900_ai_ci as MySQL does, and "+m.Action, ", and ")
	return m, nil
}

// comparedColumns returns the columns whose values decide whether any key of t changes, or nil if they do not decide it alone.
// In most tables, no text has a contraction.
func comparedColumns(t *schema.Table, c changes) (offsets []int) {
	for i, col := range t.Columns {
		switch isStored := t.IsIndexed(i) || slices.Contains(t.PartitionColumns(), i); {
		case c.partition, isStored && c.columns[i] && col.IsVirtual():
			return nil
		case isStored && c.keys[i]:
			offsets = append(offsets, i)
		}
	}
	return offsets
}
