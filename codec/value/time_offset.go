package value

import (
	"bytes"
	"time"
)

// probeZone is any zone but UTC. A text is parsed differently for the two only if it has an offset.
var probeZone = time.FixedZone("", 3600)

// IsSecondPass reports whether the time s has an explicit offset, and names a moment at which the clocks of loc repeat an earlier
// time because they were set back. See Time.Local.
func IsSecondPass(s []byte, fsp int, loc *time.Location) bool {
	if !bytes.ContainsAny(s[min(len(s), len("YYYY-MM-DD")):], "+-") {
		return false
	}
	utc, _, ok := parseTime(s, fsp, time.UTC, false)
	if probe, _, _ := parseTime(s, fsp, probeZone, false); !ok || probe == utc {
		return false
	}
	_, again, err := utc.Local(loc)
	return err == nil && again
}
