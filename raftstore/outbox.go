package raftstore

import (
	"slices"

	"github.com/pingcap/kvproto/pkg/raft_serverpb"
)

// outbox passes the raft messages of a turn to the transport, so that those for one store share a network write. The write loop
// owns it.
type outbox struct {
	transport Transport
	batching  BatchingTransport // transport, or nil if it does not batch
	stores    []uint64          // that have queued messages
}

func newOutbox(t Transport) outbox {
	batching, _ := t.(BatchingTransport)
	return outbox{transport: t, batching: batching}
}

func (o *outbox) add(msg *raft_serverpb.RaftMessage, mayDelay bool) {
	if o.batching == nil {
		o.transport.Send(msg)
		return
	}
	if mayDelay {
		o.batching.SendLater(msg)
		return
	}
	if !slices.Contains(o.stores, msg.ToPeer.StoreId) {
		o.stores = append(o.stores, msg.ToPeer.StoreId)
	}
	o.batching.Queue(msg)
}

func (o *outbox) flush() {
	for _, store := range o.stores {
		o.batching.Flush(store)
	}
	o.stores = o.stores[:0]
}
