package raftstore

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// proposalQueue holds a peer's proposals until the apply loop takes them over. The write loop owns it.
//
//	enqueue -> queued --nextGroup--> number, raft accepts, track -> inLog --claim--> apply loop
//	                       '--delay--> delayed --undelay--^   (admin commands)
//
// Invariants:
//   - A proposal is in at most one list, and is finished once: here by a fail method, or by the caller that removes it.
//   - inLog ascends by term and sequence number, as the log does.
//   - At most one delayed proposal is a membership change.
type proposalQueue struct {
	queued  []*proposal
	next    int // the first of queued that nextGroup has not returned; 0 between calls of peer.propose
	delayed []delayedProposal
	inLog   []*proposal

	seq         uint64 // the last sequence number
	adminSeq    uint64 // that of the last admin command or abort; no write may depend on one before it
	adminIndex  uint64 // of the last committed entry that may be an admin command
	orphanTicks int    // since the peer lost its leadership with proposals in the log
}

// delayedProposal is an admin command that waits for peer.mayReshape.
type delayedProposal struct {
	*proposal
	ticks int
}

func (q *proposalQueue) empty() bool { return len(q.queued)+len(q.delayed)+len(q.inLog) == 0 }

func (q *proposalQueue) enqueue(pr *proposal) { q.queued = append(q.queued, pr) }

// nextGroup removes the queued proposals that share the next entry. The caller must go on until it returns nil.
func (q *proposalQueue) nextGroup() []*proposal {
	rest := q.queued[q.next:]
	if len(rest) == 0 {
		clear(q.queued)
		q.queued, q.next = q.queued[:0], 0
		return nil
	}
	n := mergeable(rest)
	q.next += n
	return rest[:n]
}

// delay makes an admin command wait, while writes pass it. It refuses a second membership change.
func (q *proposalQueue) delay(pr *proposal) (ok bool) {
	if pr.change != nil && slices.ContainsFunc(q.delayed, func(d delayedProposal) bool { return d.change != nil }) {
		return false
	}
	q.delayed = append(q.delayed, delayedProposal{proposal: pr})
	return true
}

// undelay removes the first delayed proposal.
func (q *proposalQueue) undelay() *proposal {
	pr := q.delayed[0].proposal
	q.delayed = slices.Delete(q.delayed, 0, 1)
	return pr
}

// number gives sequence numbers to the proposals of one entry, and drops their payloads, which the entry has.
func (q *proposalQueue) number(group []*proposal, region, term uint64) {
	for _, pr := range group {
		q.seq++
		pr.payload, pr.term, pr.seq = nil, term, q.seq
		if pr.order != nil {
			pr.order.Place(region, term, pr.seq, pr.version)
		}
	}
	if group[0].kind.isAdmin() {
		q.cutDependencies()
	}
}

// cutDependencies keeps later writes from depending on those that are numbered so far.
func (q *proposalQueue) cutDependencies() { q.adminSeq = q.seq }

// track records that raft has accepted the entry of a group.
func (q *proposalQueue) track(group []*proposal) {
	if n := len(q.inLog); invariants.Enabled && n > 0 && (q.inLog[n-1].term > group[0].term || q.inLog[n-1].seq >= group[0].seq) {
		invariants.Failf("proposal %d of term %d is out of order", group[0].seq, group[0].term)
	}
	q.inLog = append(q.inLog, group...)
}

// claim removes the proposals that committed entries settle: those in them, and those that can no longer commit because an entry
// of a later term is in their place.
func (q *proposalQueue) claim(entries []raftpb.Entry) []*proposal {
	n, term := 0, entries[len(entries)-1].Term
	for n < len(q.inLog) && q.inLog[n].term < term {
		n++
	}
	if n < len(q.inLog) && q.inLog[n].term == term {
		for end := lastSeq(entries); n < len(q.inLog) && q.inLog[n].term == term && q.inLog[n].seq < end; {
			n++
		}
	}
	claimed := q.inLog[:n:n]
	if q.inLog = q.inLog[n:]; len(q.inLog) == 0 {
		q.inLog = nil
	}
	return claimed
}

// onAdminCommitted records that the entries up to index, which go to the apply loop, include an admin command.
func (q *proposalQueue) onAdminCommitted(index uint64) { q.adminIndex = index }

// adminApplied reports whether the leader of term has applied all admin commands, given that it has applied index in that term.
func (q *proposalQueue) adminApplied(term, index uint64) bool {
	return index >= q.adminIndex && (len(q.inLog) == 0 || q.inLog[0].term == term && q.inLog[0].seq > q.adminSeq)
}

// onElected assumes that any entry of earlier leaders is an admin command.
func (q *proposalQueue) onElected(lastIndex uint64) { q.adminIndex = max(q.adminIndex, lastIndex) }

// onDeposed fails what is not in the log. The next leader's log settles the rest, or else tickOrphans.
func (q *proposalQueue) onDeposed(err error) {
	finishAll(q.queued, err)
	q.queued, q.orphanTicks = nil, 0
	q.failDelayed(err)
}

// tickOrphans is a follower's tick. After limit of them, it gives up the proposals of its former leadership.
func (q *proposalQueue) tickOrphans(limit int) {
	if len(q.inLog) == 0 {
		return
	}
	if q.orphanTicks++; q.orphanTicks > limit {
		q.failInLog(fmt.Errorf("%w: leadership was lost", storage.ErrUndetermined))
	}
}

// tickDelayed is a leader's tick. It fails all delayed proposals if the first has waited for more than limit.
func (q *proposalQueue) tickDelayed(limit int) (failed bool) {
	if len(q.delayed) == 0 {
		return false
	}
	if q.delayed[0].ticks++; q.delayed[0].ticks <= limit {
		return false
	}
	q.failDelayed(errServerIsBusy("atomic writes of the region are unresolved"))
	return true
}

func (q *proposalQueue) failDelayed(err error) {
	for _, d := range q.delayed {
		d.finish(err)
	}
	q.delayed = nil
}

func (q *proposalQueue) failInLog(err error) {
	finishAll(q.inLog, err)
	q.inLog = nil
}

// abandon ends all proposals when the store has stopped.
func (q *proposalQueue) abandon(err error) {
	abandonAll(q.queued, err)
	q.failDelayed(err)
	abandonAll(q.inLog, err)
}

// mergeable is how many proposals from the first on go into one entry.
func mergeable(queue []*proposal) int {
	first := queue[0]
	total := len(first.payload)
	if first.kind != kindWrite || first.alone || total > mergeBytesMax || len(first.after) > 0 {
		return 1
	}
	n := 1
	for ; n < len(queue); n++ {
		q := queue[n]
		total += len(q.payload)
		if q.kind != kindWrite || q.alone || q.version != first.version || q.wanted != first.wanted ||
			len(q.payload) > mergeBytesMax || total > entryBytesMax || len(q.after) > 0 {
			break
		}
	}
	return n
}

// lastSeq is the sequence number after the last proposal of the last entry's term, 0 if there is none.
func lastSeq(entries []raftpb.Entry) uint64 {
	term := entries[len(entries)-1].Term
	for i := len(entries) - 1; i >= 0 && entries[i].Term == term; i-- {
		if h, ok := entryHeader(&entries[i]); ok {
			return h.seq + uint64(h.count)
		}
	}
	return 0
}
