package mysqlimport

import (
	"fmt"
	"slices"
	"strings"
)

// attributeQueries select the kind, the name and the attributes of views and stored programs. The database's name follows.
var attributeQueries = []string{
	"SELECT 'view', table_name, definer, security_type, check_option FROM information_schema.views WHERE table_schema = ",
	"SELECT routine_type, routine_name, definer, security_type, is_deterministic, sql_data_access, sql_mode, collation_connection" +
		" FROM information_schema.routines WHERE routine_schema = ",
	"SELECT 'trigger', trigger_name, definer, sql_mode, collation_connection FROM information_schema.triggers WHERE trigger_schema = ",
	// Servers normalize an interval of several units, such as DAY_HOUR, in their own ways.
	"SELECT 'event', event_name, definer, sql_mode, collation_connection, time_zone, execute_at, starts, ends, on_completion," +
		" interval_field, IF(LOCATE('_', interval_field), NULL, interval_value) AS interval_value" +
		" FROM information_schema.events WHERE event_schema = ",
}

// idleModes are the SQL modes that have no effect of their own in a stored program of the cluster.
var idleModes = []string{
	"", "ANSI", "TRADITIONAL", "NO_AUTO_CREATE_USER", "NO_ENGINE_SUBSTITUTION", "NO_DIR_IN_CREATE", "IGNORE_BAD_TABLE_OPTIONS",
	"NO_KEY_OPTIONS", "NO_TABLE_OPTIONS", "NO_FIELD_OPTIONS",
}

// normalizeAttribute returns the value of an attribute in a spelling that does not depend on the server.
func normalizeAttribute(name, value string) string {
	switch name {
	case "definer":
		at := strings.LastIndexByte(value, '@') + 1
		if at == len(value) { // a role of MariaDB
			return value + "%"
		}
		return value[:at] + strings.ToLower(value[at:])
	case "sql_mode":
		modes := slices.DeleteFunc(strings.Split(value, ","), func(mode string) bool { return slices.Contains(idleModes, mode) })
		slices.Sort(modes)
		return strings.Join(modes, ",")
	case "collation_connection":
		return strings.Replace(value, "utf8_", "utf8mb3_", 1)
	}
	return value
}

// compareAttributes describes how the views and stored programs of a database differ, among those that exist on both sides.
func (m *migration) compareAttributes(db string) (differences []string) {
	key := func(row []string) string { return strings.ToLower(row[0] + " " + row[1]) }
	for _, query := range attributeQueries {
		names, source := m.from.table(query + quoteText(db))
		copies := map[string][]string{}
		for _, row := range m.to.rows(query + quoteText(db)) {
			copies[key(row)] = row
		}
		for _, row := range source {
			copied := copies[key(row)]
			for i := 2; i < len(copied); i++ {
				name := strings.ToLower(names[i])
				there, here := normalizeAttribute(name, row[i]), normalizeAttribute(name, copied[i])
				if there != here && (name != "time_zone" || there != "SYSTEM") { // a channel gives SYSTEM a name
					differences = append(differences, fmt.Sprintf("%s differs: its %s is '%s' at the source, '%s' in the cluster",
						object{strings.ToLower(row[0]), db, row[1]}, name, there, here))
				}
			}
		}
	}
	return differences
}
