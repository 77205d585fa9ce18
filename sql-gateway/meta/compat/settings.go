package compat

import (
	"cmp"
	"fmt"
)

// The values of scree_default_collations.
const (
	MySQLCollations  = "mysql"
	BinaryCollations = "binary"
)

// The values of explain_format with which a cluster can be created.
const (
	MySQLColumns = "TRADITIONAL"
	TiDBColumns  = "ROW"
)

// DefaultCollation is MySQL's default collation of utf8mb4.
const DefaultCollation = "utf8mb4_0900_ai_ci"

// Settings are the defaults of system variables that a cluster keeps in its catalog, and so in its backups. An empty field stands
// for MySQL's value.
type Settings struct {
	// DefaultCollations is the value of scree_default_collations.
	DefaultCollations string
	// ExplainFormat is the default of explain_format.
	ExplainFormat string
}

// Preset returns the settings for a value of the option compatibility, which may be empty.
func Preset(name string) (Settings, error) {
	switch name {
	case "":
		return Settings{}, nil
	case "mysql":
		return Settings{MySQLCollations, MySQLColumns}, nil
	case "none":
		return Settings{BinaryCollations, TiDBColumns}, nil
	}
	return Settings{}, fmt.Errorf("unknown compatibility %q: want none or mysql", name)
}

// Complete returns the settings without empty fields.
func (s Settings) Complete() Settings {
	return Settings{cmp.Or(s.DefaultCollations, MySQLCollations), cmp.Or(s.ExplainFormat, MySQLColumns)}
}

// Collation returns the default collation of utf8mb4.
func (s Settings) Collation() string {
	if s.DefaultCollations == BinaryCollations {
		return "utf8mb4_bin"
	}
	return DefaultCollation
}

// GreetingCollation returns the ID of Collation, which the handshake announces. Some clients adopt it for their connection.
func (s Settings) GreetingCollation() uint8 {
	if s.DefaultCollations == BinaryCollations {
		return 46
	}
	return 255
}

// Defaults returns the default values of the system variables that depend on the settings.
func (s Settings) Defaults() map[string]string {
	s = s.Complete()
	vars := map[string]string{"scree_default_collations": s.DefaultCollations, "explain_format": s.ExplainFormat}
	for _, name := range []string{"default_collation_for_utf8mb4", "collation_server", "collation_database", "collation_connection"} {
		vars[name] = s.Collation()
	}
	return vars
}
