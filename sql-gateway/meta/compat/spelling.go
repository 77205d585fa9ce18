package compat

import "strings"

// Definitions are stored with the older spellings, which statements may use too. This file converts them to those of MySQL 8.4.

// Charset spells the name of a character set or a collation. Other texts remain unchanged.
func Charset(name string) string {
	if rest, ok := strings.CutPrefix(name, "utf8"); ok && (rest == "" || rest[0] == '_') {
		return "utf8mb3" + rest
	}
	return name
}

// Value spells the value of a system variable, or of a column of a system table or of SHOW. name is that of the variable or the
// column, and says whether the value is a character set or a collation.
func Value(name, value string) string {
	spelled := Charset(value)
	if spelled == value {
		return value
	}
	name = strings.ToLower(name)
	if strings.Contains(name, "collat") || strings.Contains(name, "character_set_") || name == "charset" {
		return spelled
	}
	return value
}

// EventStatus spells the status of an event.
func EventStatus(status string) string {
	if status == "SLAVESIDE_DISABLED" {
		return "REPLICA_SIDE_DISABLED"
	}
	return status
}
