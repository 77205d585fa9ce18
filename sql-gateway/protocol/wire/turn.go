package wire

import "time"

// turn bounds for how long a connection is served before others are. A client on the same machine answers so fast that its next command is there as
// soon as the connection looks for it. The connection's goroutine then never waits, and Go's scheduler lets it go on for 10 ms, while the commands of
// other clients have not even been noticed. To pass the turn on after each command would be fair, but costs a third of the throughput: processor
// caches, the client's included, have to be filled anew.
type turn struct {
	began time.Time
	last  time.Time // when the connection looked for the last command
}

const (
	// turnTime is how long a turn takes.
	turnTime = 2 * time.Millisecond
	// turnTimeMax bounds it for clients within a transaction. They keep their turn for longer, as they may have locks that others wait for.
	turnTimeMax = 5 * time.Millisecond
)

// over is called before each command, and reports whether others come first now. free: the client is in no transaction. A command that took
// as long as a turn has waited for a disk, a lock or a processor, so others have had theirs.
func (t *turn) over(now time.Time, free bool) bool {
	took := now.Sub(t.last)
	t.last = now
	if took >= turnTime {
		t.began = now
		return false
	}
	served := now.Sub(t.began)
	if served < turnTime || served < turnTimeMax && !free {
		return false
	}
	*t = turn{}
	return true
}
