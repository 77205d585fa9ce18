package jobs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnnouncementSchedule(t *testing.T) {
	t.Parallel()
	var g growth
	var now time.Time
	rows := int64(1_000_000)
	// run adds n rows in each of some ticks, and returns the row counts of the announcements.
	run := func(ticks int, n int64) (announced []int64) {
		for range ticks {
			if now = now.Add(announceTick); n > 0 {
				rows, g.added, g.active = rows+n, g.added+n, now
			}
			if g.isDue(now) {
				announced = append(announced, rows)
				g.recordAnnouncement(rows, now)
			}
		}
		return announced
	}
	require.Equal(t, []int64{1_100_000, 1_700_000, 2_600_000}, run(20, 100_000))
	require.Equal(t, []int64{3_000_000}, run(100, 0), "once when the growth has stopped")
	for range 100 {
		require.Empty(t, append(run(1, 1), run(10, 0)...), "occasional inserts")
	}
	require.Empty(t, run(3, 10_000))
	require.Equal(t, []int64{3_030_100}, run(100, 0), "significant growth has stopped again")
	g = growth{retryAt: now.Add(10 * announceTick)}
	require.Empty(t, run(9, 0))
	require.Len(t, run(1, 0), 1)
}
