package priority

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// clock is a fake clock that sleep advances.
type clock struct {
	at    time.Time
	slept time.Duration
	wake  func() // called after each sleep
}

func (c *clock) now() time.Time { return c.at }

func (c *clock) sleep(ctx context.Context, d time.Duration) error {
	c.at, c.slept = c.at.Add(d), c.slept+d
	if c.wake != nil {
		c.wake()
	}
	return ctx.Err()
}

// compute simulates a request that runs for d and then pauses if it must. It returns the length of the pause.
func compute(t *testing.T, c *clock, p *Pacer, d time.Duration) time.Duration {
	t.Helper()
	c.at, c.slept = c.at.Add(d), 0
	if pause := p.Due(c.at); pause > 0 {
		require.NoError(t, p.Pause(context.Background(), pause))
	}
	return c.slept
}

func TestOutrankedRequestsPause(t *testing.T) {
	c := &clock{at: time.Unix(1000, 0)}
	s := NewScheduler(c.now, c.sleep)
	report := s.Pacer(Low, c.at)
	require.Zero(t, compute(t, c, &report, time.Second), "no other request is active")

	c.wake = func() { s.Note(0, c.at) }
	c.wake()
	require.Zero(t, compute(t, c, &report, computeMin/2), "no pause before computeMin")
	require.Equal(t, 9*2*time.Millisecond, compute(t, c, &report, 2*time.Millisecond-computeMin/2),
		"an outranked request runs a tenth of the time")

	require.Equal(t, 9*computeMax, compute(t, c, &report, computeMax+time.Millisecond),
		"time beyond computeMax counts as waiting for a CPU")

	urgent := s.Pacer(High, c.at)
	require.Zero(t, compute(t, c, &urgent, time.Second), "nothing outranks it")
	medium := s.Pacer(Medium, c.at)
	require.NotZero(t, compute(t, c, &medium, 5*time.Millisecond), "a high-priority request was just active")
}

func TestPauseEndsWhenUrgentRequestsAreGone(t *testing.T) {
	c := &clock{at: time.Unix(1000, 0)}
	s := NewScheduler(c.now, c.sleep)
	report := s.Pacer(Low, c.at)
	c.at = c.at.Add(time.Second)
	s.Note(High, c.at)
	require.Equal(t, activeFor, compute(t, c, &report, 0))
}

func TestPauseEndsWithItsContext(t *testing.T) {
	c := &clock{at: time.Unix(1000, 0)}
	s := NewScheduler(c.now, c.sleep)
	report := s.Pacer(Low, c.at)
	s.Note(High, c.at)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	require.ErrorIs(t, report.Pause(ctx, time.Second), context.Canceled)
}
