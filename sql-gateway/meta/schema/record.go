package schema

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/invariants"
)

// property is a table feature that a release must support to read and write the table correctly. A release without it would drop
// the feature in its next change of the table, or write rows that violate it.
type property struct {
	feature feature.Feature // its name is stored
	has     func(*Table) bool
	// unguarded is true if the property does not cause the guarded format of TableRecord. Gateways of the first release misread
	// such tables.
	unguarded bool
}

// properties lists the features added after the first release, oldest first. Entries must never be removed.
var properties = []property{
	{feature: feature.DDLJobs, has: func(t *Table) bool { return t.JobID != 0 }},
	{feature: feature.ViewCheckOption, has: func(t *Table) bool { return t.View != nil && t.View.CheckOption != "" }},
	{feature: feature.ForeignKeys, has: (*Table).InForeignKey},
	{feature: feature.Partitions, has: func(t *Table) bool { return t.Partitioning != nil }},
	{feature: feature.FulltextIndexes, has: func(t *Table) bool { return len(t.Fulltext) > 0 }},
	{feature: feature.GeneratedColumns, has: func(t *Table) bool {
		return t.anyColumn(func(c *Column) bool { return c.Generated != nil })
	}},
	{feature: feature.DefaultExpressions, has: func(t *Table) bool {
		return t.anyColumn(func(c *Column) bool { return c.DefaultGenerated != "" })
	}},
	{feature: feature.CheckConstraints, has: func(t *Table) bool { return len(t.Checks) > 0 }},
	{feature: feature.LinearPartitions, has: func(t *Table) bool { return t.Partitioning != nil && t.Partitioning.Linear }},
	{feature: feature.Triggers, has: func(t *Table) bool { return len(t.Triggers) > 0 }},
	{feature: feature.AutoRandom, has: func(t *Table) bool {
		return t.anyColumn(func(c *Column) bool { return c.AutoRandom != nil })
	}},
	{feature: feature.RowTTL, has: func(t *Table) bool { return t.TTL != nil }},
	{feature: feature.LockTables, has: func(t *Table) bool { return len(t.Locks) > 0 }},
	{feature: feature.DisableKeys, has: func(t *Table) bool { return len(t.Deferred) > 0 }},
	{feature: feature.MultiValuedIndexes, has: func(t *Table) bool { return len(t.Arrays) > 0 }},
	{feature: feature.Users, has: func(t *Table) bool { return t.ID == UsersGuardID }},
	{feature: feature.LaterCollations, unguarded: true, has: func(t *Table) bool {
		return t.anyColumn(hasLaterCollation)
	}},
	{feature: feature.BinaryDefaults, unguarded: true, has: func(t *Table) bool {
		return t.anyColumn(func(c *Column) bool { return !utf8.ValidString(c.Default) })
	}},
	{feature: feature.PlacementPolicies, has: func(t *Table) bool { return len(t.PolicyNames()) > 0 || t.ID == PoliciesGuardID }},
	{feature: feature.InvisibleColumns, has: func(t *Table) bool { return t.anyColumn(func(c *Column) bool { return c.Invisible }) }},
	{feature: feature.ExpressionCollations, has: (*Table).hasExprCollation},
	{feature: feature.DescendingIndexes, has: (*Table).HasDescendingIndex},
	{feature: feature.Subpartitions, has: func(t *Table) bool { return t.Partitioning != nil && t.Partitioning.Sub != nil }},
	{feature: feature.VectorColumns, has: (*Table).HasVectorColumn},
	{feature: feature.MaterializedViews, has: (*Table).IsMaterialized},
	{feature: feature.ExtendedViews, has: func(t *Table) bool { return t.IsMaterialized() && t.View.Materialized.Extended }},
	{feature: feature.ViewCollations, has: func(t *Table) bool { return t.IsMaterialized() && t.View.Materialized.QueryCollations }},
	{feature: feature.SpatialTypes, has: (*Table).usesSpatial},
	{feature: feature.SpatialOperations, has: func(t *Table) bool { return t.callsSpatial(feature.SpatialOperations) }},
}

// firstCollations lists the IDs of the collations that the first release supports.
var firstCollations = []int32{11, 28, 33, 45, 46, 47, 63, 65, 83, 87, 192, 224, 255, 309}

func hasLaterCollation(c *Column) bool {
	return !slices.Contains(firstCollations, max(c.Type.Collate, -c.Type.Collate))
}

// Needs returns the features that must be active before the table is stored.
func (t *Table) Needs() (needs []feature.Feature) {
	for _, p := range properties {
		if p.has(t) {
			needs = append(needs, p.feature)
		}
	}
	return needs
}

// GuardedNeeds returns the names of those Needs without which a gateway fails to decode the table's record.
func (t *Table) GuardedNeeds() (needs []string) {
	for _, p := range properties {
		if !p.unguarded && p.has(t) {
			needs = append(needs, p.feature.String())
		}
	}
	return needs
}

// TableRecord is the stored form of a table. Normally it is the JSON of Table, which the first release can read. A table with
// GuardedNeeds is stored as a guardedTable instead. Releases that predate that format fail to decode it, and later ones reject a
// table that needs a property they do not support.
type TableRecord struct{ *Table }

type guardedTable struct {
	// ID is a string here but a number in Table, so the first release fails to decode this format as a Table.
	ID    string   `json:"id"`
	Needs []string `json:"needs"`
	Table *Table   `json:"table"`
}

// MarshalJSON implements json.Marshaler.
func (r TableRecord) MarshalJSON() ([]byte, error) {
	needs := r.GuardedNeeds()
	if needs == nil {
		return json.Marshal(r.Table)
	}
	return json.Marshal(guardedTable{ID: fmt.Sprint(r.ID), Needs: needs, Table: r.Table})
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *TableRecord) UnmarshalJSON(b []byte) error {
	if r.Table = decodeCanonical(b); r.Table == nil {
		return r.unmarshalAny(b)
	}
	if invariants.Enabled {
		var want TableRecord
		if err := want.unmarshalAny(b); err != nil || !reflect.DeepEqual(want.Table, r.Table) {
			invariants.Failf("encoding/json decodes the table record %q differently (error: %v)", b, err)
		}
	}
	return nil
}

// unmarshalAny decodes a record that need not be in canonical form.
func (r *TableRecord) unmarshalAny(b []byte) error {
	var guard struct {
		Needs []string        `json:"needs"`
		Table json.RawMessage `json:"table"`
	}
	if err := json.Unmarshal(b, &guard); err != nil {
		return err
	}
	if guard.Needs == nil {
		return json.Unmarshal(b, &r.Table)
	}
	r.Table = new(Table)
	if err := json.Unmarshal(guard.Table, r.Table); err != nil {
		return err
	}
	if unknown := unknownProperties(guard.Needs); len(unknown) > 0 {
		return fmt.Errorf("table %s requires a later release that supports: %s", r.Name, strings.Join(unknown, ", "))
	}
	return nil
}

// unknownProperties returns those of names that this release does not support.
func unknownProperties(names []string) (unknown []string) {
	for _, name := range names {
		if !slices.ContainsFunc(properties, func(p property) bool { return p.feature.String() == name }) {
			unknown = append(unknown, name)
		}
	}
	return unknown
}

// UsersGuardID is the ID of a guard record, a table record that belongs to no database. Releases without user accounts fail to
// decode it. Otherwise they would accept every client as root.
const UsersGuardID = 1

// PoliciesGuardID is the ID of a guard record that exists while there are placement policies. Releases without policies fail to
// decode it. Otherwise they would drop a database's policy in their next change of the database.
const PoliciesGuardID = 2
