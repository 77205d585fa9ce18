package transport

import (
	"time"

	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/mux"
)

// This file sends the messages of the data lanes over multiplexed connections, where the other store offers them.

const (
	batchRaftMethod = tikvService + "BatchRaft"
	// inlineBytesMax bounds the messages that Flush encodes and writes itself. The lane's goroutine sends larger batches.
	inlineBytesMax = 128 << 10
	// delayedBytesMax is the size from which a batch is not worth delaying.
	delayedBytesMax = 64 << 10
)

// RegisterMux receives raft messages on multiplexed connections. The server checks the cluster ID.
func (t *Transport) RegisterMux(server *mux.Server) {
	server.HandleOneWay(batchRaftMethod, func(decode mux.Decoder) error {
		var batch tikvpb.BatchRaftMessage
		if err := decode(&batch); err != nil {
			return err
		}
		return t.receiveAll(batch.Msgs)
	})
}

// Queue implements raftstore.BatchingTransport.
func (t *Transport) Queue(msg *raft_serverpb.RaftMessage) {
	if isUrgent(msg) {
		t.Send(msg)
		return
	}
	if l := t.lane(laneKey{store: msg.GetToPeer().GetStoreId()}); l != nil && !l.enqueue(msg) {
		t.lost(msg)
	}
}

// SendLater implements raftstore.BatchingTransport.
func (t *Transport) SendLater(msg *raft_serverpb.RaftMessage) {
	l := t.lane(laneKey{store: msg.GetToPeer().GetStoreId()})
	switch {
	case l == nil:
	case !l.enqueue(msg):
		t.lost(msg)
	case l.queuedBytes() >= delayedBytesMax:
		t.Flush(l.storeID)
	case l.delaying.CompareAndSwap(false, true):
		time.AfterFunc(t.opts.Delay, func() {
			l.delaying.Store(false)
			t.Flush(l.storeID)
		})
	}
}

func (l *lane) queuedBytes() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes
}

// Flush implements raftstore.BatchingTransport.
func (t *Transport) Flush(storeID uint64) {
	if l := t.lane(laneKey{store: storeID}); l != nil && !l.sendInline() {
		l.wakeUp()
	}
}

// sendInline sends the queue from the calling goroutine if that cannot block. It returns false if the lane's goroutine has to.
func (l *lane) sendInline() bool {
	if !l.sending.TryLock() {
		return false
	}
	defer l.sending.Unlock()
	bytes := l.queuedBytes()
	if bytes == 0 {
		return true
	}
	method, ok := l.muxMethod()
	if !ok || bytes > inlineBytesMax || method.Backlogged() {
		return false
	}
	msgs := l.take()
	if err := method.Send(&tikvpb.BatchRaftMessage{Msgs: msgs}); err != nil {
		l.t.log.Warn("cannot send raft messages", "to", l.storeID, "err", err)
		l.t.lostAll(msgs)
	}
	return true
}

func (l *lane) muxMethod() (m mux.Method, ok bool) {
	if client := l.mux.Load(); client != nil {
		return client.Method(batchRaftMethod)
	}
	return m, false
}

// setMuxAddress replaces the lane's multiplexed connection. The caller holds connMu.
func (l *lane) setMuxAddress(addr string) {
	o, conn := &l.t.opts, l.conn
	client := mux.NewClient(addr, mux.ClientOptions{
		TLS: o.TLS, Dial: o.Router.DialDirect, ClusterID: o.ClusterID, Logger: o.Logger,
		Fallback: func() *grpc.ClientConn { return conn },
	})
	if old := l.mux.Swap(client); old != nil {
		old.Close()
	}
}
