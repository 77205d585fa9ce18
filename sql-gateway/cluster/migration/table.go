// Package migration brings the tables of earlier releases up to date, while they are in use.
//
// A table's record says which migrations it needs, and each one changes that record in the transaction that publishes its result.
// There is no other state. So a migration runs once, continues after a crash, and runs again for a table that a restore or a
// flashback has brought back. Until then, queries avoid the data that may be outdated; see schema.Rules.
//
// If a migration fails, as for duplicates under a unique key, the table stays as it is, and its record has the reason.
package migration

import (
	"errors"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// migration is a row of the table.
type migration struct {
	// needs must be active first. Without one, the last release can use the result, so that the upgrade can still be undone.
	needs feature.Feature
	// plan returns the change for a table of s, or nil if it needs none. It returns nil for its own result, and for all tables without
	// the trait schema.MayNeedMigration.
	plan func(s *schema.Snapshot, t *schema.Table) (*catalog.Migration, error)
	// comparesRows is set if the draft gets the result of Runner.CompareRows.
	comparesRows bool
}

// table has all migrations, in the order in which they run. A row stays for as long as data of its releases can be opened.
var table = []migration{
	{plan: assignPartitionIDs},
	{plan: rebuildOutdated},
	{plan: adoptCurrentRules, needs: feature.CurrentRules},
	{plan: adoptCurrentCollation, needs: feature.CurrentRules},
	{plan: compareRows, comparesRows: true},
}

var errSharedRows = errors.New("CREATE TABLE ... SELECT of 0.3.0 or earlier has given several partitioned tables the same rows: " +
	"create them again from their sources, and drop the old ones last")

// assignPartitionIDs copies a table whose partitions share their keys. If several tables share them, some have overwritten rows of
// the others, and a row does not record its table.
func assignPartitionIDs(s *schema.Snapshot, t *schema.Table) (*catalog.Migration, error) {
	if !t.LacksPartitionIDs() {
		return nil, nil
	}
	for _, other := range s.TablesWith(schema.MayNeedMigration) {
		if other.ID != t.ID && other.LacksPartitionIDs() {
			return nil, errSharedRows
		}
	}
	return &catalog.Migration{Action: "copy the rows into partitions of their own", Table: t.Clone(), Copies: true}, nil
}
