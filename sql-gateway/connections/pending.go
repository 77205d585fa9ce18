package connections

import (
	"container/list"
	"net"
	"sync"
)

// pendingConns tracks the connections whose clients have not logged in yet. Beyond PendingMax, a new connection evicts the oldest
// one, so that clients that never log in cannot lock others out. connect_timeout also closes them.
//
// It is safe for concurrent use. mu guards byID and all, which contain the same connections.
type pendingConns struct {
	mu   sync.Mutex
	byID map[uint64]*list.Element
	all  list.List // of pendingConn, oldest first
}

type pendingConn struct {
	id uint64
	net.Conn
}

// PendingMax is the maximum number of connections whose clients have not logged in.
const PendingMax = 1024

// add registers a connection, and closes the oldest one if there are too many.
func (p *pendingConns) add(id uint64, conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byID == nil {
		p.byID = make(map[uint64]*list.Element)
	}
	p.byID[id] = p.all.PushBack(pendingConn{id, conn})
	if p.all.Len() > PendingMax {
		oldest := p.all.Remove(p.all.Front()).(pendingConn)
		delete(p.byID, oldest.id)
		oldest.Close() // the connection's goroutine notices and cleans up
	}
}

// remove unregisters a connection whose client has logged in or disconnected.
func (p *pendingConns) remove(id uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := p.byID[id]; at != nil {
		p.all.Remove(at)
		delete(p.byID, id)
	}
}
