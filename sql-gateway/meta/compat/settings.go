package compat

// DefaultCollation is MySQL's default collation of utf8mb4.
const DefaultCollation = "utf8mb4_0900_ai_ci"

// Settings are what a cluster stores about its compatibility.
type Settings struct {
	Mode Mode
	// MySQLCollations selects MySQL's default collations in any mode. It is fixed when the cluster is created.
	MySQLCollations bool
}

// HasMySQLCollations reports whether character sets have MySQL's default collations rather than the binary ones.
func (s Settings) HasMySQLCollations() bool { return s.MySQLCollations || s.Mode.Has(IgnoresCase) }

// Collation returns the default collation of utf8mb4.
func (s Settings) Collation() string {
	if s.HasMySQLCollations() {
		return DefaultCollation
	}
	return "utf8mb4_bin"
}

// Defaults returns the default values of the system variables that depend on the settings. Variables that it omits have their usual
// defaults. number and release are the arguments of Mode.Version.
func (s Settings) Defaults(number, release string) map[string]string {
	vars := map[string]string{Variable: s.Mode.String(), "version": s.Mode.Version(number, release), "innodb_version": s.Mode.number()}
	if !s.HasMySQLCollations() {
		vars["scree_default_collations"] = "binary"
		for _, name := range []string{"default_collation_for_utf8mb4", "collation_server", "collation_database", "collation_connection"} {
			vars[name] = s.Collation()
		}
	}
	if !s.Mode.Has(ExplainsAsMySQL) {
		vars["explain_format"] = "ROW"
	}
	return vars
}
