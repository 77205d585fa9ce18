package raftstore

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A store that lacks CPU time reads messages late, and would take its own delay for the silence of others. Its peers therefore skip
// ticks, which stretches their election timeouts by Deps.Slowdown. That is safe for leases for the same reason as hibernation: it
// can lengthen the time during which a follower refuses to vote, but never shorten it.
//
// All periodic work of a peer counts the ticks that the peer takes. The loop does not number its ticks, because work that is due at
// certain numbers might always fall on skipped ones.

// leaderSlowdownMax bounds the stretch for leaders, whose heartbeats follow the same ticks, and must still satisfy followers that
// are not overloaded. It is half of the default election timeout.
const leaderSlowdownMax = 4

// pace selects the ticks of its loop that a peer takes.
type pace struct {
	stride  int // it took one in this many at its last tick
	skipped int // since then
}

// takesTick is called at each tick of the loop, and reports whether the peer of a region takes it.
func (p *pace) takesTick(region uint64, stride int, leads bool) bool {
	if leads {
		stride = min(stride, leaderSlowdownMax)
	}
	if p.skipped++; p.skipped < stride {
		return false
	}
	p.skipped = 0
	if stride != p.stride { // spreads the regions over the ticks
		*p = pace{stride: stride, skipped: int(region % uint64(stride))}
	}
	return true
}

// tickRaft ticks raft. A leader that skips more than a heartbeat interval sends heartbeats at each tick that it takes. Raft's own
// would be a whole election timeout apart.
func (p *peer) tickRaft() {
	p.rn.Tick()
	if p.isLeader && p.pace.stride > p.store.cfg.HeartbeatTicks {
		p.step(raftpb.Message{Type: raftpb.MsgBeat, From: raft.LocalAppendThread}) // RawNode takes local messages only from its threads
	}
}
