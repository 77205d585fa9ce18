package sysvar

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// currentModes are the supported SQL modes of MySQL 8, in the order in which it lists them. The parser also knows those that
// MySQL 8 has removed, such as NO_AUTO_CREATE_USER. They are accepted for the sake of older dumps, and have no effect of their own.
var currentModes = []string{
	"REAL_AS_FLOAT", "PIPES_AS_CONCAT", "ANSI_QUOTES", "IGNORE_SPACE", "ONLY_FULL_GROUP_BY", "NO_UNSIGNED_SUBTRACTION",
	"NO_DIR_IN_CREATE", "ANSI", "NO_AUTO_VALUE_ON_ZERO", "NO_BACKSLASH_ESCAPES", "STRICT_TRANS_TABLES", "STRICT_ALL_TABLES",
	"NO_ZERO_IN_DATE", "NO_ZERO_DATE", "ALLOW_INVALID_DATES", "ERROR_FOR_DIVISION_BY_ZERO", "TRADITIONAL", "HIGH_NOT_PRECEDENCE",
	"NO_ENGINE_SUBSTITUTION",
}

// refusedModes are the other modes of MySQL 8, with what to do instead.
var refusedModes = map[string]string{
	"PAD_CHAR_TO_FULL_LENGTH":  "use RPAD() to pad CHAR values",
	"TIME_TRUNCATE_FRACTIONAL": "fractions of seconds are rounded",
}

// SQLModeInForce returns a recorded value of sql_mode without the modes that SET refuses. A stored program may have them from a
// replication source or an earlier release.
func SQLModeInForce(val string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(val, ","), func(name string) bool { return refusedModes[name] != "" }), ",")
}

// PortableSQLMode spells a value of sql_mode as MySQL 8 does, without the modes that it refuses. Stored programs are shown with it,
// because a dump repeats their mode.
func PortableSQLMode(val string) string {
	names := strings.Split(val, ",")
	absent := func(name string) bool { return !slices.Contains(names, name) }
	return strings.Join(slices.DeleteFunc(slices.Clone(currentModes), absent), ",")
}

// checkSQLMode returns the portable spelling, followed by the removed modes that val names itself.
func checkSQLMode(_, val string) (string, error) {
	text, _, err := ParseSQLMode(val)
	given := strings.Split(strings.ToUpper(strings.TrimSpace(val)), ",")
	for _, name := range slices.Concat(given, strings.Split(text, ",")) {
		if instead := refusedModes[name]; instead != "" {
			return "", refuse("sql_mode = "+name, "want a value without this mode ("+instead+")")
		}
	}
	if err != nil {
		return "", err
	}
	names := []string{PortableSQLMode(text)}
	for name := range strings.SplitSeq(text, ",") {
		if !slices.Contains(currentModes, name) && slices.Contains(given, name) {
			names = append(names, name)
		}
	}
	return strings.Trim(strings.Join(names, ","), ","), nil
}

// ParseSQLMode parses sql_mode, given as text or as the bit mask that old clients set.
func ParseSQLMode(val string) (string, mysql.SQLMode, error) {
	if n, err := strconv.ParseUint(val, 10, 64); err == nil {
		val = modeText(mysql.SQLMode(n))
	}
	val = mysql.FormatSQLModeStr(val)
	mode, err := mysql.GetSQLMode(val)
	if err != nil {
		return "", 0, WrongValue("sql_mode", val)
	}
	return val, mode, nil
}

func modeText(mode mysql.SQLMode) string {
	var names []string
	for name, bit := range mysql.Str2SQLMode {
		if bit != 0 && mode&bit == bit && bit&(bit-1) == 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ",")
}
