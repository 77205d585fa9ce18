package txn

import (
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// A prewrite may respond once the leader has synced it, and leave it to the client's follower to complete the quorum; see
// storage.Piggyback. The client can then be acknowledged before the write is applied here. No request notices that, because the
// command keeps its latches and its in-memory locks until then.

// syncedOnlyError interrupts a command that is still running. Its receiver must pass the outcome to applied.
type syncedOnlyError struct {
	at      []storage.LogPosition
	outcome <-chan error
	applied func(error) error
}

func (*syncedOnlyError) Error() string { return "the write is synced only at the leader" }

// offerToFollower lets a write respond early, if the client has asked for that and readers wait for the in-memory locks g.
func (p *prewrite) offerToFollower(g *guard, o *storage.WriteOptions) {
	if p.piggyback != nil && p.piggyback.Follower != 0 && g != nil {
		o.Synced, o.Follower = make(chan []storage.LogPosition, 1), p.piggyback.Follower
	}
}

// answerSynced returns the early response, and finishes the command in the background. If the write fails, the follower does not
// acknowledge it, and the client repeats its request.
func (p *prewrite) answerSynced(m *Manager, synced *syncedOnlyError) (*kvrpcpb.PrewriteResponse, error) {
	if invariants.Enabled && p.minCommitTS+p.onePCTS == 0 {
		invariants.Failf("transaction %d is acknowledged early without in-memory locks", p.req.StartVersion)
	}
	resp, err := p.acknowledge(m)
	if err == nil {
		p.piggyback.Synced = synced.at
	}
	go func() {
		if synced.applied(<-synced.outcome) == nil {
			p.tellWaiting(m)
		}
	}()
	return resp, err
}
