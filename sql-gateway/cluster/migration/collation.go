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
	m.Action = strings.TrimSuffix("compare utf8mb4_0900_ai_ci as MySQL does, and "+m.Action, ", and ")
	return m, nil
}
