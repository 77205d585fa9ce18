package value

import (
	"math"
	"os"
	"strings"
	"sync"
	"time"
)

// SystemZone returns the time zone of the machine as a fixed offset or as a zone of the time zone database. Unlike time.Local,
// it has a name by which another process can load the same rules.
var SystemZone = sync.OnceValue(func() *time.Location {
	link, _ := os.Readlink("/etc/localtime") // only a hint: it may be a regular file
	_, linked, _ := strings.Cut(link, "zoneinfo/")
	return identifyZone(time.Local, time.Local.String(), linked)
})

// identifyZone finds the zone whose offsets equal those of local. It tries the likely names first. If no zone agrees at all
// times, as with an outdated zone file, it returns the one that disagrees least.
func identifyZone(local *time.Location, likely ...string) *time.Location {
	_, offset := time.Unix(0, 0).In(local).Zone()
	fixed := time.FixedZone("", offset)
	if offset == 0 {
		fixed = time.UTC
	}
	best, least := fixed, disagreement(local, fixed)
	for _, name := range append(likely, ZoneNames()...) {
		if least == 0 {
			break
		}
		if zone, err := LoadZone(name); err == nil { // a likely name may be missing from the database
			if d := disagreement(local, zone); d < least {
				best, least = zone, d
			}
		}
	}
	return best
}

// disagreement is the total time, within the range of TIMESTAMP, for which two zones have different offsets.
func disagreement(a, b *time.Location) (total time.Duration) {
	end := time.Unix(math.MaxInt32, 0)
	for t := time.Unix(0, 0); t.Before(end); {
		next := end
		var offsets [2]int
		for i, loc := range [2]*time.Location{a, b} {
			_, offsets[i] = t.In(loc).Zone()
			if _, change := t.In(loc).ZoneBounds(); change.After(t) && change.Before(next) {
				next = change
			}
		}
		if offsets[0] != offsets[1] {
			total += next.Sub(t)
		}
		t = next
	}
	return total
}
