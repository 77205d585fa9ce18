package sysvar

import (
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// linked returns the other variables that change when name is set to the validated value val: its alias, and variables derived from
// it. get reads current values.
func linked(name, val string, get func(string) string) map[string]string {
	out := make(map[string]string) // on the caller's stack, because this function is inlined
	addLinked(out, name, val, get)
	return out
}

func addLinked(out map[string]string, name, val string, get func(string) string) {
	if d, ok := definitions[name]; ok && d.alias != "" {
		out[d.alias] = val
	}
	switch name {
	case "super_read_only", "tidb_super_read_only":
		if val == "ON" {
			out["read_only"] = "ON"
		}
	case "read_only":
		if val == "OFF" {
			out["super_read_only"], out["tidb_super_read_only"] = "OFF", "OFF"
		}
	case "max_join_size":
		out["sql_big_selects"] = "OFF"
		if val == definitions[name].Default {
			out["sql_big_selects"] = "ON"
		}
	case "long_query_time":
		d, _ := ParseSeconds(val) // already validated
		out["tidb_slow_log_threshold"] = strconv.FormatInt(d.Milliseconds(), 10)
	case "tidb_slow_log_threshold":
		ms, _ := strconv.ParseInt(val, 10, 64) // already validated
		out["long_query_time"] = FormatSeconds(time.Duration(ms) * time.Millisecond)
	case "character_set_connection", "character_set_server", "character_set_database":
		co, err := schema.DefaultCollation(val, get)
		if err != nil {
			co = &value.Collation{} // val is empty for a reset, which uses only the linked names
		}
		out[strings.Replace(name, "character_set", "collation", 1)] = co.Name
	case "collation_connection", "collation_server", "collation_database":
		co, err := value.CollationByName(val)
		if err != nil {
			co = &value.Collation{}
		}
		out[strings.Replace(name, "collation", "character_set", 1)] = co.Charset
	}
}
