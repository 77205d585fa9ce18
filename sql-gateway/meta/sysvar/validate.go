package sysvar

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func checkCharset(name, val string) (string, error) {
	set := charset.Find(val)
	switch {
	case set == nil:
		return "", sqlerr.New(mysql.ErrUnknownCharacterSet, val)
	case name == "character_set_client" && !set.ForClients():
		return "", WrongValue(name, set.Name)
	}
	return set.Name, nil
}

func checkCollation(_, val string) (string, error) {
	if _, err := schema.CollationID(val); err != nil {
		return "", err
	}
	return strings.ToLower(val), nil
}

func checkOptimizations(name, val string) (string, error) {
	disabled, err := optimization.Parse(val)
	if unknown := (*optimization.UnknownError)(nil); errors.As(err, &unknown) {
		return "", WrongValue(name, unknown.Name)
	}
	return disabled.String(), err
}

func checkZone(_, val string) (string, error) {
	loc, err := ParseZone(val)
	switch {
	case err != nil:
		return "", err
	case isSystemZone(val):
		return "SYSTEM", nil
	case loc.String() != "":
		return loc.String(), nil
	}
	return time.Unix(0, 0).In(loc).Format("-07:00"), nil
}

func isSystemZone(name string) bool { return name == "" || strings.EqualFold(name, "SYSTEM") }

// ParseZone parses time_zone: SYSTEM, a UTC offset, or a case-insensitive name from the time zone database.
func ParseZone(name string) (*time.Location, error) {
	if isSystemZone(name) {
		return value.SystemZone(), nil
	}
	if name[0] == '+' || name[0] == '-' {
		return parseOffset(name)
	}
	loc, err := value.LoadZone(name)
	if err != nil {
		return nil, sqlerr.Newf(mysql.ErrUnknownTimeZone, "Unknown or incorrect time zone: '%s'", name)
	}
	return loc, nil
}

// ZoneOrUTC returns the time zone of a stored name, or UTC if this process does not know it.
func ZoneOrUTC(name string) *time.Location {
	if name != "" {
		if zone, err := ParseZone(name); err == nil {
			return zone
		}
	}
	return time.UTC
}

// Bounds of a UTC offset in minutes: -13:59 to +14:00.
const (
	minOffset = -13*60 - 59
	maxOffset = 14 * 60
)

func parseOffset(name string) (*time.Location, error) {
	hours, minutes, ok := strings.Cut(name[1:], ":")
	h, herr := strconv.Atoi(hours)
	m, merr := strconv.Atoi(minutes)
	total := h*60 + m
	if name[0] == '-' {
		total = -total
	}
	if !ok || herr != nil || merr != nil || h < 0 || m < 0 || m > 59 || total < minOffset || total > maxOffset {
		return nil, sqlerr.Newf(mysql.ErrUnknownTimeZone, "Unknown or incorrect time zone: '%s'", name)
	}
	return time.FixedZone("", total*60), nil // for an unnamed zone, plans carry the offset
}

// mergePurged adds a GTID set that begins with "+", as in a dump, to the current one.
func mergePurged(current, val string) string {
	if added, ok := strings.CutPrefix(strings.TrimSpace(val), "+"); ok {
		return current + "," + added
	}
	return val
}

// checkPurged returns a GTID set without white space, and without the "+" that release 0.8.0 stored.
func checkPurged(_, val string) (string, error) {
	return strings.Trim(strings.Join(strings.Fields(val), ""), "+,"), nil
}

// checkRatio validates a fraction of modified rows, which must not be 0.
func checkRatio(name, val string) (string, error) {
	v, err := strconv.ParseFloat(val, 64)
	if err != nil || v == 0 {
		return "", WrongValue(name, val)
	}
	return strconv.FormatFloat(v, 'f', -1, 64), nil
}

// ParseSeconds parses a duration in fractional seconds, as used by long_query_time.
func ParseSeconds(val string) (time.Duration, error) {
	v, err := strconv.ParseFloat(val, 64)
	if err != nil || !(v >= 0) || v > YearSeconds {
		return 0, fmt.Errorf("%q is not a time in seconds", val)
	}
	return time.Duration(v * float64(time.Second)), nil
}

// FormatSeconds is the inverse of ParseSeconds.
func FormatSeconds(d time.Duration) string { return fmt.Sprintf("%.6f", d.Seconds()) }

// timeOfDayLayouts are the accepted formats of a time of day. Without an offset, the server's time zone applies.
var timeOfDayLayouts = []string{"15:04 -0700", "15:04"}

func checkTimeOfDay(name, val string) (string, error) {
	for _, form := range timeOfDayLayouts {
		if t, err := time.ParseInLocation(form, val, time.Local); err == nil {
			return t.Format(timeOfDayLayouts[0]), nil
		}
	}
	return "", WrongValue(name, val)
}

// InWindow reports whether the time of day of now lies in the window between the variables named from and to. The last minute is
// included, and the window may span midnight.
func (v Values) InWindow(now time.Time, from, to string) bool {
	now = now.UTC()
	at := time.Duration(now.Hour())*time.Hour + time.Duration(now.Minute())*time.Minute
	start, end := timeOfDay(v.Text(from)), timeOfDay(v.Text(to))
	if start <= end {
		return start <= at && at <= end
	}
	return at >= start || at <= end
}

// timeOfDay converts a validated time of day to the time since midnight UTC.
func timeOfDay(val string) time.Duration {
	t, err := time.Parse(timeOfDayLayouts[0], val)
	if err != nil {
		return 0
	}
	t = t.UTC()
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute
}

// ZoneOrSystem returns the zone of a time_zone that was checked when it was set, or else the system's zone.
func ZoneOrSystem(name string) *time.Location {
	if zone, err := ParseZone(name); err == nil {
		return zone
	}
	return value.SystemZone()
}

// OnOff returns the text of a boolean variable.
func OnOff(on bool) string {
	if on {
		return "ON"
	}
	return "OFF"
}

// checkUTF8MB4Collation accepts the collations that TiDB or a MySQL version uses as the default for utf8mb4.
func checkUTF8MB4Collation(name, val string) (string, error) {
	switch val {
	case "utf8mb4_bin", "utf8mb4_general_ci", "utf8mb4_0900_ai_ci":
		return val, nil
	}
	if _, err := schema.CollationID(val); err != nil {
		return "", err
	}
	return "", sqlerr.Newf(codeUTF8MB4Collation,
		"Invalid default collation %s: utf8mb4_bin, utf8mb4_general_ci or utf8mb4_0900_ai_ci expected", val)
}

// codeUTF8MB4Collation is MySQL's error code for an invalid default_collation_for_utf8mb4.
const codeUTF8MB4Collation = 3721
