package bench

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A report shows each server's results on a shared scale and escapes markup in names.
func TestReport(t *testing.T) {
	server := func(name string, rates []float64, best time.Duration, stopped bool) *Measured {
		l := newHistogram()
		require.NoError(t, l.RecordValue(1500))
		return &Measured{
			Name: name, Version: "8.0",
			Loads:   []Series{{"Point reads", 8, rates, &Result{Operations: 12345, Took: time.Second, Latency: l}}},
			Queries: []QueryResult{{Name: "q01", Best: best, Stopped: stopped}},
		}
	}
	r := &Report{Scale: "0.01", Servers: []*Measured{
		server("<here>", []float64{1000, 1900}, 30*time.Millisecond, false),
		server("there", []float64{950, 475}, 2*time.Second, true),
	}}
	var page strings.Builder
	require.NoError(t, r.Write(&page))
	text := page.String()
	require.NotContains(t, text, "<here>")
	require.Contains(t, text, "12,345")
	require.Contains(t, text, "1.50")
	require.Contains(t, text, "stopped after 2,000")
	require.Contains(t, text, `points="0.0,90.0 640.0,9.0 "`) // the y axis ends at 2,000
	require.Contains(t, text, `points="0.0,94.5 640.0,137.2 "`)
	require.InDelta(t, 100, 100*r.Bars()[0].Bars[1].Width/barWidth, 0.1)
	require.InDelta(t, 1.5, 100*r.Bars()[0].Bars[0].Width/barWidth, 0.1)
}
