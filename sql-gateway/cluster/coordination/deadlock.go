package coordination

import (
	"strconv"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// deadlocked reports whether a connection waits for itself, given the entries of all locks in the order of their creation. The
// connection that closes a cycle is the one that finds it, as all others in the cycle have queued before.
func deadlocked(all []*mvccpb.KeyValue, conn uint64) bool {
	self := strconv.FormatUint(conn, 10)
	last := make(map[string]string)      // the latest connection in each queue
	waitFor := make(map[string][]string) // for each connection, those right before it in queues
	for _, e := range all {
		key := string(e.Key)
		queue, waiter := key[:strings.LastIndexByte(key, '/')], string(e.Value)
		if before, ok := last[queue]; ok {
			waitFor[waiter] = append(waitFor[waiter], before)
		}
		last[queue] = waiter
	}
	seen, next := make(map[string]bool), waitFor[self]
	for len(next) > 0 {
		conn := next[len(next)-1]
		next = next[:len(next)-1]
		if conn == self {
			return true
		}
		if !seen[conn] {
			seen[conn] = true
			next = append(next, waitFor[conn]...)
		}
	}
	return false
}
