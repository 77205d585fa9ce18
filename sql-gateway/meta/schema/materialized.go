package schema

import (
	"strings"
)

// Materialization makes a view a materialized one. Its stored rows are derived data under the view's ID.
type Materialization struct {
	// Settings are the values of DefinitionVariables with which the query is evaluated, whoever reads the view.
	Settings []Setting `json:"settings"`
	// QueryCollations is set in new views, and read only by gateways of 0.8.0. Release 0.10 deletes it.
	QueryCollations bool `json:"query_collations,omitempty"`
}

// Setting is the value of a system variable.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Lookup returns the value of one of the settings.
func (m *Materialization) Lookup(name string) (value string, ok bool) {
	for _, s := range m.Settings {
		if s.Name == name {
			return s.Value, true
		}
	}
	return "", false
}

// Get is Lookup for one of DefinitionVariables.
func (m *Materialization) Get(name string) string {
	value, _ := m.Lookup(name)
	return value
}

// DefinitionVariables are the system variables on which the result of a deterministic query can depend, apart from
// collation_connection, which every view records.
var DefinitionVariables = []string{
	"sql_mode", "time_zone", "div_precision_increment", "default_week_format", "block_encryption_mode", "max_allowed_packet",
	UTF8MB4Collation, DefaultCollations,
}

// CopiedVariables are the DefinitionVariables that a session can set, and so CREATE MATERIALIZED VIEW too.
var CopiedVariables = []string{
	"sql_mode", "time_zone", "div_precision_increment", "default_week_format", "block_encryption_mode", UTF8MB4Collation,
}

// Clause returns the words before VIEW that give a copy of the view the same settings.
func (m *Materialization) Clause() string {
	var list []string
	for _, name := range CopiedVariables {
		if value, ok := m.Lookup(name); ok {
			list = append(list, name+"="+QuoteText(value))
		}
	}
	return "MATERIALIZED (" + strings.Join(list, ", ") + ")"
}

// IsMaterialized reports whether t is a materialized view.
func (t *Table) IsMaterialized() bool { return t.View != nil && t.View.Materialized != nil }
