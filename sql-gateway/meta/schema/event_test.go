package schema

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Long intervals follow the wall clock through both changes of daylight saving time, and each run happens once.
func TestScheduleAcrossDaylightSavingTime(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	const layout = "2006-01-02 15:04 -07"
	for _, c := range []struct {
		every, unit, starts string
		runs                []string
	}{
		{"1", "day", "2026-03-28 02:30 +01", []string{"2026-03-29 03:00 +02", "2026-03-30 02:30 +02"}},
		{"1", "day", "2026-10-24 02:30 +02", []string{"2026-10-25 02:30 +02", "2026-10-26 02:30 +01"}},
		{"6", "hour", "2026-10-25 00:00 +02", []string{"2026-10-25 06:00 +01", "2026-10-25 12:00 +01"}},
		{"1", "hour", "2026-10-25 01:00 +02", []string{"2026-10-25 02:00 +02", "2026-10-25 02:00 +01", "2026-10-25 03:00 +01"}},
	} {
		at, err := time.Parse(layout, c.starts)
		require.NoError(t, err)
		s := &Schedule{Every: c.every, Unit: c.unit, Starts: at.UnixMicro()}
		for _, want := range c.runs {
			var ok bool
			at, ok = s.Next(at, zone)
			require.True(t, ok)
			require.Equal(t, want, at.In(zone).Format(layout))
		}
	}
}
