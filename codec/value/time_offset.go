package value

import (
	"bytes"
	"time"
)

// probeZone is an arbitrary zone other than UTC. A string parses differently in the two zones only if it has an explicit offset.
var probeZone = time.FixedZone("", 3600)

// IsSecondPass reports whether the time s has an explicit offset and denotes the second occurrence of an ambiguous wall-clock time
// in loc, that is, the one after the clocks were set back. See Time.Local.
func IsSecondPass(s []byte, fsp int, loc *time.Location) bool {
	if !bytes.ContainsAny(s[min(len(s), len("YYYY-MM-DD")):], "+-Zz") {
		return false
	}
	utc, _, ok := parseTime(s, fsp, time.UTC, false)
	if probe, _, _ := parseTime(s, fsp, probeZone, false); !ok || probe == utc {
		return false
	}
	_, again, err := utc.Local(loc)
	return err == nil && again
}
