package wire

import "time"

// timeSlice bounds how long a connection is served before it yields to others. The connection's goroutine owns it.
//
// A client on the same machine responds so fast that its next command has arrived by the time the connection reads. The goroutine
// then never blocks, and the Go scheduler lets it run for 10 ms without noticing the commands of other clients. Yielding after
// every command would be fair, but costs a third of the throughput, because the CPU caches, including the client's, have to be
// refilled.
type timeSlice struct {
	began time.Time
	last  time.Time // when the connection last started to read a command
}

const (
	// sliceDuration is the length of a time slice.
	sliceDuration = 2 * time.Millisecond
	// sliceDurationInTxn is the length of a time slice for a client in a transaction. It is longer because the client may hold
	// locks that others wait for.
	sliceDurationInTxn = 5 * time.Millisecond
)

// expired is called before each command and reports whether the connection should yield. free is true if the client is not in a
// transaction. A command that lasted a whole slice starts a new one: it has waited for a disk, a lock or a CPU, so other
// connections have had a chance to run.
func (t *timeSlice) expired(now time.Time, free bool) bool {
	took := now.Sub(t.last)
	t.last = now
	if took >= sliceDuration {
		t.began = now
		return false
	}
	served := now.Sub(t.began)
	if served < sliceDuration || served < sliceDurationInTxn && !free {
		return false
	}
	*t = timeSlice{}
	return true
}
