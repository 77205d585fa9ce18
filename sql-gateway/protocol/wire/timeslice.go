package wire

import "time"

// timeSlice bounds how long a connection is served before it yields to others. The connection's goroutine owns it.
//
// A client on the same machine responds so fast that its next command has arrived by the time the connection reads. The goroutine
// then never blocks, and the Go scheduler lets it run for 10 ms without noticing the commands of other clients. Yielding after
// every command would be fair, but costs a fifth of the throughput, because the CPU caches, including the client's, have to be
// refilled. A slice of a few point reads recovers most of that.
type timeSlice struct {
	began time.Time
	last  time.Time // when the connection last started to read a command
}

const (
	// sliceDuration is the length of a time slice.
	sliceDuration = 250 * time.Microsecond
	// blockedDuration is how long a command must take to have probably waited for a disk, a lock or a CPU.
	blockedDuration = 2 * time.Millisecond
)

// expired is called before each command and reports whether the connection should yield. A command that has blocked starts a new
// slice, because other connections have had a chance to run.
func (t *timeSlice) expired(now time.Time) bool {
	took := now.Sub(t.last)
	t.last = now
	if took >= blockedDuration {
		t.began = now
		return false
	}
	if now.Sub(t.began) < sliceDuration {
		return false
	}
	*t = timeSlice{}
	return true
}
