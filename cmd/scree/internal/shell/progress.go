package shell

import (
	"fmt"
	"time"
)

// elapsedAfter is how long a statement runs before the terminal shows its elapsed time.
const elapsedAfter = 2 * time.Second

// showElapsed starts a goroutine that displays the elapsed time of a statement. The caller calls stop when the first row arrives or
// the statement ends; stop waits for the goroutine to exit.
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

// stopElapsed stops the display of the elapsed time and clears its line.
func (s *shell) stopElapsed() {
	if s.elapsed != nil {
		s.elapsed()
		s.elapsed = nil
	}
}
