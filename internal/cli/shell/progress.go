package shell

import (
	"fmt"
	"time"
)

// elapsedAfter is how long a statement may take before the terminal shows that it runs.
const elapsedAfter = 2 * time.Second

// showElapsed shows on the terminal how long a statement runs, until its first row or end calls stop.
func (s *shell) showElapsed(start time.Time) (stop func()) {
	s.stopElapsed()
	if !s.interactive {
		return func() {}
	}
	stopped, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		shown := false
		for {
			select {
			case <-stopped:
				if shown {
					fmt.Fprint(s.Err, "\r\x1b[K")
				}
				return
			case now := <-tick.C:
				if took := now.Sub(start); took >= elapsedAfter {
					fmt.Fprintf(s.Err, "\rrunning for %d s, Ctrl-C cancels ", int(took.Seconds()))
					shown = true
				}
			}
		}
	}()
	s.elapsed = func() {
		close(stopped)
		<-ended
	}
	return s.stopElapsed
}

// stopElapsed clears the line.
func (s *shell) stopElapsed() {
	if s.elapsed != nil {
		s.elapsed()
		s.elapsed = nil
	}
}
