package schema

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// property is something that a table may have, and that a release has to know to read and write its rows rightly. A release that does
// not know it would lose the property with its next change of the table, or write rows that break it.
type property struct {
	name string // as an error of a later release's table names it; stored, so it never changes
	has  func(*Table) bool
	// plain: tables with it are stored as others are. Gateways of the first release misread them.
	plain bool
}

// properties are those that came after the first release, in their order. None may be removed.
var properties = []property{
	{name: "DDL jobs", has: func(t *Table) bool { return t.JobID != 0 }},
	{name: "CHECK OPTION of views", has: func(t *Table) bool { return t.View != nil && t.View.CheckOption != "" }},
	{name: "foreign keys", has: (*Table).InForeignKey},
	{name: "partitions", has: func(t *Table) bool { return t.Partitioning != nil }},
	{name: "FULLTEXT indexes", has: func(t *Table) bool { return len(t.Fulltext) > 0 }},
	{name: "generated columns", has: func(t *Table) bool { return t.someColumn(func(c *Column) bool { return c.Generated != nil }) }},
	{name: "expressions as defaults", has: func(t *Table) bool { return t.someColumn(func(c *Column) bool { return c.DefaultGenerated != "" }) }},
	{name: "CHECK constraints", has: func(t *Table) bool { return len(t.Checks) > 0 }},
	{name: "LINEAR partitions", has: func(t *Table) bool { return t.Partitioning != nil && t.Partitioning.Linear }},
	{name: "triggers", has: func(t *Table) bool { return len(t.Triggers) > 0 }},
	{name: "AUTO_RANDOM", has: func(t *Table) bool { return t.someColumn(func(c *Column) bool { return c.AutoRandom != nil }) }},
	{name: "TTL", has: func(t *Table) bool { return t.TTL != nil }},
	{name: "LOCK TABLES", has: func(t *Table) bool { return len(t.Locks) > 0 }},
	{name: "DISABLE KEYS", has: func(t *Table) bool { return len(t.Deferred) > 0 }},
	{name: "multi-valued indexes", has: func(t *Table) bool { return len(t.Arrays) > 0 }},
	{name: "users", has: func(t *Table) bool { return t.ID == UsersGuardID }},
	{name: "later character sets and collations", has: func(t *Table) bool { return t.someColumn(hasLaterCollation) }, plain: true},
	{name: "binary defaults", has: func(t *Table) bool { return t.someColumn(func(c *Column) bool { return !utf8.ValidString(c.Default) }) }, plain: true},
	{name: "binary log", has: func(*Table) bool { return false }, plain: true}, // gateways that know it note statements there
	{name: PolicyProperty, has: func(t *Table) bool { return len(t.PolicyNames()) > 0 || t.ID == PoliciesGuardID }},
	{name: "invisible columns", has: func(t *Table) bool { return t.someColumn(func(c *Column) bool { return c.Invisible }) }},
	{name: "collations of expressions", has: (*Table).hasExprCollation},
}

// registeredKnow is how many of the properties all gateways know that register in the cluster, and do not say which ones they do.
const registeredKnow = 18

// firstCollations are those that the first release has, by id.
var firstCollations = []int32{11, 28, 33, 45, 46, 47, 63, 65, 83, 87, 192, 224, 255, 309}

func hasLaterCollation(c *Column) bool {
	return !slices.Contains(firstCollations, max(c.Type.Collate, -c.Type.Collate))
}

// Properties names what this release knows of tables, and the first one does not. Gateways tell it each other.
func Properties() []string {
	names := make([]string, len(properties))
	for i, p := range properties {
		names[i] = p.name
	}
	return names
}

// RegisteredProperties are those of gateways that register in the cluster, and tell none.
func RegisteredProperties() []string { return Properties()[:registeredKnow] }

// Needs names what a gateway has to know to read and write the rows of a table rightly.
func (t *Table) Needs() (needs []string) {
	for _, p := range properties {
		if p.has(t) {
			needs = append(needs, p.name)
		}
	}
	return needs
}

// GuardedNeeds are the needs without which a gateway fails to read the table's record.
func (t *Table) GuardedNeeds() (needs []string) {
	for _, p := range properties {
		if !p.plain && p.has(t) {
			needs = append(needs, p.name)
		}
	}
	return needs
}

// TableRecord is a table as it is stored: the JSON of Table, which the first release reads. A table with properties is stored in a guarded
// form instead. Releases that do not know that form fail to decode it; this one refuses a table with properties that it does not know.
type TableRecord struct{ *Table }

type guardedTable struct {
	// ID is a text here, and a number in Table: so the first release cannot take the one for the other.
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
	if err := json.Unmarshal(guard.Table, &r.Table); err != nil {
		return err
	}
	unknown := slices.DeleteFunc(guard.Needs, func(name string) bool {
		return slices.ContainsFunc(properties, func(p property) bool { return p.name == name })
	})
	if len(unknown) > 0 {
		return fmt.Errorf("table %s needs a later release, which knows: %s", r.Name, strings.Join(unknown, ", "))
	}
	return nil
}

// UsersGuardID is that of a record among the tables, in no database. Releases without users fail to read it: they would let everybody in as root.
const UsersGuardID = 1

// PoliciesGuardID is that of another one, as long as there are placement policies: releases without them would drop the policy of a database with
// its next change.
const PoliciesGuardID = 2
