package schema

// Materialization makes a view a materialized one. Its stored rows are derived data under the view's ID.
type Materialization struct {
	// Settings are the values of DefinitionVariables with which the query is evaluated, whoever reads the view.
	Settings map[string]string `json:"settings"`
}

// DefinitionVariables are the system variables on which the result of a deterministic query can depend, apart from
// collation_connection, which every view records.
var DefinitionVariables = []string{
	"sql_mode", "time_zone", "div_precision_increment", "default_week_format", "block_encryption_mode", "max_allowed_packet",
	UTF8MB4Collation, DefaultCollations,
}

// IsMaterialized reports whether t is a materialized view.
func (t *Table) IsMaterialized() bool { return t.View != nil && t.View.Materialized != nil }
