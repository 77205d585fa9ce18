package mysqlimport

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func TestUncertainRuns(t *testing.T) {
	const day, offset = 24 * time.Hour, 2 * time.Hour
	noon := time.Date(2030, 6, 2, 12, 0, 0, 0, time.UTC)
	daily := schema.Schedule{Status: "ENABLED", Every: "1", Unit: "day", Starts: noon.Add(-9 * day).UnixMicro()}
	often := schema.Schedule{Status: "ENABLED", Every: "'1:0'", Unit: "hour_minute", Starts: daily.Starts}
	once, done := schema.Schedule{Status: "ENABLED", At: noon.UnixMicro()}, schema.Schedule{Status: "DISABLED", At: noon.UnixMicro()}
	const due, started = ": due at 2030-06-02 12:00:00 (", ": started at 2030-06-02 12:00:00 ("
	for name, c := range map[string]struct {
		schedule       schema.Schedule
		last           time.Time
		read           time.Duration // after noon; the switch takes two seconds
		busy, readOnly bool
		want           string
	}{
		"due during the switch": {schedule: daily, last: noon.Add(-day), read: -time.Second, want: due},
		"due afterwards":        {schedule: daily, last: noon.Add(-day), read: -3 * time.Second},
		"completed":             {schedule: daily, last: noon, read: time.Minute},
		"just started":          {schedule: daily, last: noon, read: time.Second, want: started},
		"still running":         {schedule: done, last: noon, read: time.Minute, busy: true, want: started},
		"read-only before":      {schedule: daily, last: noon, read: time.Minute, readOnly: true, want: started},
		"overdue":               {schedule: once, read: time.Hour, want: due},
		"disabled":              {schedule: done, read: -time.Second},
		"scheduler off":         {schedule: often, last: noon.Add(-day), want: "22:00:00, and all later ones until 2030-06-02 12:00:02"},
	} {
		e := sourceEvent{schedule: c.schedule, offset: offset, readAt: noon.Add(c.read), lastExecuted: c.last, busy: c.busy}
		got := e.uncertainRuns(e.readAt.Add(2*time.Second-offset), c.readOnly)
		if c.want == "" {
			require.Empty(t, got, name)
		}
		require.Contains(t, got, c.want, name)
	}
}

func TestEnableDelay(t *testing.T) {
	now := time.Date(2030, 6, 2, 12, 0, 0, 3e8, time.UTC)
	ran := func(status string, last time.Time) sourceEvent {
		return sourceEvent{schedule: schema.Schedule{Status: status}, readAt: now, lastExecuted: last}
	}
	events := []sourceEvent{ran("ENABLED", time.Time{}), ran("ENABLED", now.Add(-time.Minute)), ran("DISABLED", now)}
	require.Zero(t, enableDelay(events))
	require.Equal(t, 900*time.Millisecond, enableDelay(append(events, ran("ENABLED", now.Truncate(time.Second)))))
}
