package replica

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/scree-db/scree/codec/value"
)

// The system time zone of a source is identified by its UTC offsets, because a source reports only an ambiguous abbreviation.
// Sample n is the offset in seconds at the start of week n after firstSample.
var firstSample = time.Date(1971, time.January, 1, 0, 0, 0, 0, time.UTC)

const week = 7 * 24 * time.Hour

const (
	digits = "(SELECT 0 AS d UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 " +
		"UNION SELECT 7 UNION SELECT 8 UNION SELECT 9)"
	samplesQuery = "SELECT TIMESTAMPDIFF(SECOND, t, CONVERT_TZ(t, '+00:00', 'SYSTEM')) AS value FROM (" +
		"SELECT TIMESTAMP('1971-01-01') + INTERVAL (a.d * 1000 + b.d * 100 + c.d * 10 + e.d) WEEK AS t FROM " +
		digits + " a, " + digits + " b, " + digits + " c, " + digits + " e) weeks WHERE t < '%s' ORDER BY t"
)

// systemZoneOf returns the value of time_zone that corresponds to SYSTEM at the source, judged by its offsets up to a given time.
// It returns "" if no zone has them.
func systemZoneOf(ctx context.Context, ch *Channel, until time.Time) (string, error) {
	c := connect(ctx, ch)
	defer c.Close()
	if c.value("@@global.system_time_zone") == "UTC" {
		return zoneWithOffsets(make([]int, max(until.Sub(firstSample)/week, 1)), value.SystemZone()), nil
	}
	var offsets []int
	for _, row := range c.query(fmt.Sprintf(samplesQuery, until.UTC().Format(time.DateOnly))) {
		offset, err := strconv.Atoi(cmp.Or(row["value"], "0"))
		offsets, c.err = append(offsets, offset), cmp.Or(c.err, err)
	}
	return zoneWithOffsets(offsets, value.SystemZone()), c.err
}

// zoneWithOffsets returns the name of a zone that has the sampled offsets, or "". It prefers the gateway's own zone, local.
func zoneWithOffsets(offsets []int, local *time.Location) string {
	matches := func(zone *time.Location) bool {
		for i, want := range offsets {
			if _, offset := firstSample.Add(time.Duration(i) * week).In(zone).Zone(); offset != want {
				return false
			}
		}
		return true
	}
	switch {
	case len(offsets) == 0:
		return ""
	case matches(local):
		return "SYSTEM"
	case slices.Min(offsets) == slices.Max(offsets):
		return firstSample.In(time.FixedZone("", offsets[0])).Format("-07:00")
	}
	for _, name := range value.ZoneNames() {
		if zone, err := value.LoadZone(name); err == nil && matches(zone) {
			return name
		}
	}
	return ""
}
