package raftstore

import (
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
)

// Gate keeps the messages of stores that run on older copies of their directories from raft: *claim.Witness. Its methods are called
// concurrently and must not block.
type Gate interface {
	// Header returns what accompanies a raft message to a store.
	Header(to uint64) []byte
	// Admit reports whether a message with this header may be delivered, and whether its sender needs a header in response.
	Admit(from uint64, header []byte) (admit, respond bool)
}

type noGate struct{}

func (noGate) Header(uint64) []byte                       { return nil }
func (noGate) Admit(uint64, []byte) (admit, respond bool) { return true, false }

// SendHeader sends a store an empty message with the gate's header.
func (rt *router) SendHeader(to uint64) {
	rt.sender.Send(&raft_serverpb.RaftMessage{
		FromPeer: &metapb.Peer{StoreId: rt.cfg.StoreID}, ToPeer: &metapb.Peer{StoreId: to}, ExtraCtx: rt.gate.Header(to),
	})
}

// passesGate reports whether a message, which has a sender, may be delivered.
func (rt *router) passesGate(msg *raft_serverpb.RaftMessage) bool {
	admit, respond := rt.gate.Admit(msg.FromPeer.StoreId, msg.ExtraCtx)
	if respond {
		rt.SendHeader(msg.FromPeer.StoreId)
	}
	return admit
}
