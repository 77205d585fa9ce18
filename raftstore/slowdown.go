package raftstore

// A store that lacks CPU time reads messages late, and would take its own delay for the silence of others. Its peers therefore skip
// ticks, which stretches their election timeouts by Deps.Slowdown. That is safe for leases for the same reason as hibernation: it
// can lengthen the time during which a follower refuses to vote, but never shorten it.

// leaderSlowdownMax bounds the stretch for leaders, whose heartbeats follow the same ticks, and must still satisfy followers that
// are less overloaded.
const leaderSlowdownMax = 4

// skipsTick reports whether a peer leaves out the loop's current tick.
func (l *writeLoop) skipsTick(p *peer) bool {
	every := l.slowdown
	if p.isLeader {
		every = min(every, leaderSlowdownMax)
	}
	return (l.tickCount+p.regionID)%uint64(every) != 0 // the regions take turns
}
