package schema

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/invariants"
)

// property is a table feature that the last release lacks. That release would drop it in its next change of the table, or write
// rows that violate it.
type property struct {
	feature feature.Feature // its name is stored
	has     func(*Table) bool
}

// properties lists those above feature.Floor. When the floor reaches one, its name moves to formerProperties.
var properties = []property{
	{feature.CurrentRules, func(t *Table) bool { return t.Rules > FrozenRules && t.DependsOnRules() || t.hasCurrentCollation() }},
}

// formerProperties are the names that records of earlier releases have.
var formerProperties = []string{
	"DDL jobs", "CHECK OPTION of views", "foreign keys", "partitions", "FULLTEXT indexes", "generated columns",
	"expressions as defaults", "CHECK constraints", "LINEAR partitions", "triggers", "AUTO_RANDOM", "TTL", "LOCK TABLES",
	"DISABLE KEYS", "multi-valued indexes", "users", "later character sets and collations", "binary defaults", "placement policies",
	"invisible columns", "collations of expressions", "descending indexes", "subpartitions", "VECTOR columns", "materialized views",
	"LEFT JOIN, UNION ALL, COUNT(DISTINCT) and variances in materialized views", "the collations of queries in materialized views",
	"spatial types", "ST_Union, ST_Equals and the other spatial functions of 0.7.0",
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

// TableRecord is the stored form of a table: the JSON of Table, or a guardedTable if the table has Needs. A release rejects a table
// that needs a property which it does not know.
type TableRecord struct{ *Table }

type guardedTable struct {
	// ID is a string here but a number in Table, which distinguishes the two forms.
	ID    string   `json:"id"`
	Needs []string `json:"needs"`
	Table *Table   `json:"table"`
}

// MarshalJSON implements json.Marshaler.
func (r TableRecord) MarshalJSON() ([]byte, error) {
	var needs []string
	for _, f := range r.Needs() {
		needs = append(needs, f.String())
	}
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
		isCurrent := slices.ContainsFunc(properties, func(p property) bool { return p.feature.String() == name })
		if !isCurrent && !slices.Contains(formerProperties, name) {
			unknown = append(unknown, name)
		}
	}
	return unknown
}
