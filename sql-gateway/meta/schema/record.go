package schema

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/invariants"
)

// property is a table feature that a release must support to read and write the table correctly. A release without it would drop
// the feature in its next change of the table, or write rows that violate it.
type property struct {
	name string // stored and shown in errors, so it must never change
	has  func(*Table) bool
	// unguarded is true if the property does not cause the guarded format of TableRecord. Gateways of the first release misread
	// such tables.
	unguarded bool
}

// properties lists the features added after the first release, oldest first. Entries must never be removed.
var properties = []property{
	{name: "DDL jobs", has: func(t *Table) bool { return t.JobID != 0 }},
	{name: "CHECK OPTION of views", has: func(t *Table) bool { return t.View != nil && t.View.CheckOption != "" }},
	{name: "foreign keys", has: (*Table).InForeignKey},
	{name: "partitions", has: func(t *Table) bool { return t.Partitioning != nil }},
	{name: "FULLTEXT indexes", has: func(t *Table) bool { return len(t.Fulltext) > 0 }},
	{name: "generated columns", has: func(t *Table) bool { return t.anyColumn(func(c *Column) bool { return c.Generated != nil }) }},
	{name: "expressions as defaults", has: func(t *Table) bool {
		return t.anyColumn(func(c *Column) bool { return c.DefaultGenerated != "" })
	}},
	{name: "CHECK constraints", has: func(t *Table) bool { return len(t.Checks) > 0 }},
	{name: "LINEAR partitions", has: func(t *Table) bool { return t.Partitioning != nil && t.Partitioning.Linear }},
	{name: "triggers", has: func(t *Table) bool { return len(t.Triggers) > 0 }},
	{name: "AUTO_RANDOM", has: func(t *Table) bool { return t.anyColumn(func(c *Column) bool { return c.AutoRandom != nil }) }},
	{name: "TTL", has: func(t *Table) bool { return t.TTL != nil }},
	{name: "LOCK TABLES", has: func(t *Table) bool { return len(t.Locks) > 0 }},
	{name: "DISABLE KEYS", has: func(t *Table) bool { return len(t.Deferred) > 0 }},
	{name: "multi-valued indexes", has: func(t *Table) bool { return len(t.Arrays) > 0 }},
	{name: "users", has: func(t *Table) bool { return t.ID == UsersGuardID }},
	{name: "later character sets and collations", unguarded: true, has: func(t *Table) bool {
		return t.anyColumn(hasLaterCollation)
	}},
	{name: "binary defaults", unguarded: true, has: func(t *Table) bool {
		return t.anyColumn(func(c *Column) bool { return !utf8.ValidString(c.Default) })
	}},
	{name: "binary log", has: func(*Table) bool { return false }, unguarded: true}, // gateways with it log their DDL statements
	{name: PolicyProperty, has: func(t *Table) bool { return len(t.PolicyNames()) > 0 || t.ID == PoliciesGuardID }},
	{name: "invisible columns", has: func(t *Table) bool { return t.anyColumn(func(c *Column) bool { return c.Invisible }) }},
	{name: "collations of expressions", has: (*Table).hasExprCollation},
	{name: NoFollowersProperty, has: func(*Table) bool { return false }, unguarded: true}, // of policies
	{name: WasmProperty, has: func(*Table) bool { return false }, unguarded: true},        // of routines
	{name: DescendingProperty, has: (*Table).HasDescendingIndex},
	{name: UnloggedProperty, has: func(*Table) bool { return false }, unguarded: true}, // of transactions
	{name: "subpartitions", has: func(t *Table) bool { return t.Partitioning != nil && t.Partitioning.Sub != nil }},
	{name: VectorProperty, has: (*Table).HasVectorColumn},
	{name: "materialized views", has: (*Table).IsMaterialized},
}

// UnloggedProperty is supported by gateways that omit transactions from the binary log.
const UnloggedProperty = "sql_log_bin = 0"

// registeredPropertyCount is the number of properties supported by gateways that register in the cluster but do not advertise their
// properties.
const registeredPropertyCount = 18

// firstCollations lists the IDs of the collations that the first release supports.
var firstCollations = []int32{11, 28, 33, 45, 46, 47, 63, 65, 83, 87, 192, 224, 255, 309}

func hasLaterCollation(c *Column) bool {
	return !slices.Contains(firstCollations, max(c.Type.Collate, -c.Type.Collate))
}

// Properties returns the names of the table features that this release supports beyond the first release. Gateways advertise them
// to each other.
func Properties() []string {
	names := make([]string, len(properties))
	for i, p := range properties {
		names[i] = p.name
	}
	return names
}

// RegisteredProperties returns the properties assumed for a gateway that registers in the cluster but advertises none.
func RegisteredProperties() []string { return Properties()[:registeredPropertyCount] }

// Needs returns the properties that a gateway must support to read and write the table correctly.
func (t *Table) Needs() (needs []string) {
	for _, p := range properties {
		if p.has(t) {
			needs = append(needs, p.name)
		}
	}
	return needs
}

// GuardedNeeds returns the subset of Needs without which a gateway fails to decode the table's record.
func (t *Table) GuardedNeeds() (needs []string) {
	for _, p := range properties {
		if !p.unguarded && p.has(t) {
			needs = append(needs, p.name)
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
		if !slices.ContainsFunc(properties, func(p property) bool { return p.name == name }) {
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
