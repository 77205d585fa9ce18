package raftstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// This file connects a peer's readQueue and leaderLease with raft's read index. Raft returns the context of a request with its
// response. The context also carries the checks that follower reads need from the leader's ReadGuard:
//
//	bytes
//	16      the requester: peer ID, and the time at which its store was opened, because old responses may arrive after a restart
//	6       ID of the round
//	2       number of the attempt; a response to any attempt confirms the round
//	1       'q' on the way to the leader, 'a' on the way back; absent with what follows if no read needs a check
//	uvarint position of the read in the round       (once for each check, or for each verdict that refuses a read)
//	uvarint length, check or verdict
//
// The leader replaces the checks by their verdicts before raft gets the message, and so before it takes the read index.
//
// Raft matches acknowledgements of heartbeats to requests by their context alone. If a context came twice, a late acknowledgement
// of the first would confirm the second and all reads before it, also at a leader that has been deposed (etcd-io/etcd#20418).
// The network may duplicate a request. The leader therefore appends a nonce to the
// context of another peer, and removes it from the response.
const (
	readNameBytes   = 24
	attemptBits     = 16
	nonceBytes      = 8
	checksPayload   = 'q'
	verdictsPayload = 'a'
)

// requestReads starts a round for the queued reads that need a read index.
func (p *peer) requestReads() {
	if len(p.reads.queued) == 0 {
		return
	}
	if p.stopped || p.rn == nil || !p.initialized() {
		p.failReads(errRegionNotFound(p.regionID))
		return
	}
	p.reads.confirmKnown(p.learnPosition)
	p.reads.release(p.appliedIndex)
	if !p.isLeader {
		p.reads.refuse(p.errNotLeader(), p.leaderID != raft.None)
	}
	if round := p.reads.startRound(p.loop.now); round != nil {
		p.requestReadIndex(round)
	}
}

func (p *peer) requestReadIndex(round *readRound) {
	if p.lacksReadIndex() {
		p.reads.setPostponed(true)
		return
	}
	leads := p.raftState().RaftState == raft.StateLeader // isLeader follows only with the next Ready
	p.rn.ReadIndex(round.nextRequest(requester(p.id, p.store.openedAt), leads, p.store.guard))
}

func (p *peer) retryReads() {
	for _, round := range p.reads.requested {
		p.requestReadIndex(round)
	}
}

// lacksReadIndex reports whether the peer is the only voter, and leads without an applied entry of its term. Raft would respond
// with the commit index at once, which after a crash may lie before acknowledged writes.
func (p *peer) lacksReadIndex() bool {
	state := p.raftState()
	return state.RaftState == raft.StateLeader && p.appliedTerm != state.Term && p.onlyVoter()
}

// onReadState confirms a round. A lease counts from the start of the round: each peer of the quorum has reset its election timer
// after that.
func (p *peer) onReadState(st raft.ReadState) {
	response := st.RequestCtx
	if len(response) < readNameBytes || !bytes.Equal(response[:16], requester(p.id, p.store.openedAt)) {
		return
	}
	id := binary.BigEndian.Uint64(response[16:]) >> attemptBits
	round, err := p.reads.confirm(id, st.Index, response[readNameBytes:], p.store.guard)
	if err != nil {
		p.store.log.Warn("cannot respond to a read index request", "region", p.regionID, "err", err)
	}
	if round != nil {
		p.lease.endRenewal()
		if p.isLeader && p.lease.extend(p.term, round.issued.Add(p.store.cfg.leaseDuration())) {
			p.publishRole()
		}
	}
}

// tickReads repeats the requests after each election timeout, and gives up after four.
func (p *peer) tickReads() {
	switch age, timeout := p.reads.tick(), p.store.cfg.ElectionTicks; {
	case age > 4*timeout:
		p.failReads(errReadIndexNotReady(p.regionID, "no answer to a read index"))
	case age%timeout == 0:
		p.retryReads()
	}
}

// failReads fails the reads that wait for raft.
func (p *peer) failReads(err error) {
	p.reads.failUnconfirmed(err)
	p.lease.endRenewal()
}

// stepReadIndex gives raft a request for the read index that has come from another store. The error says that it cannot be read.
func (p *peer) stepReadIndex(m raftpb.Message) error {
	switch {
	case len(m.Entries) != 1 || len(m.Entries[0].Data) < readNameBytes:
		return fmt.Errorf("%w: read index without name", errBadCommand)
	case p.raftState().RaftState != raft.StateLeader:
		p.step(m) // raft forwards it to the leader
	case m.From == p.id || m.From == raft.None: // forwarded back to the peer that has asked, which has since been elected
		p.retryReads()
	case p.lacksReadIndex(): // the learner asks again
	default:
		request, err := runChecks(m.Entries[0].Data, p.store.guard)
		if err != nil {
			return err
		}
		m.Entries[0].Data = binary.BigEndian.AppendUint64(slices.Clip(request), p.reads.nextID())
		p.step(m)
	}
	return nil
}

// requester returns the first 16 bytes of a context.
func requester(id uint64, opened time.Time) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, readNameBytes), id), uint64(opened.UnixNano()))
}

// nextRequest appends the rest of the context for another attempt. A leader checks the reads itself.
func (r *readRound) nextRequest(request []byte, leads bool, guard ReadGuard) []byte {
	r.attempt++
	request = binary.BigEndian.AppendUint64(request, r.id<<attemptBits|uint64(r.attempt))
	if leads {
		r.checkLocally(guard)
	} else {
		request = appendChecks(request, r.reads)
	}
	r.guarded = len(request) > readNameBytes
	return request
}

// appendChecks adds the checks that the reads need, if any.
func appendChecks(dst []byte, reads []*read) []byte {
	began := false
	for i, rd := range reads {
		if rd.context == nil {
			continue
		}
		if !began {
			dst, began = append(dst, checksPayload), true
		}
		dst = appendBytes(binary.AppendUvarint(dst, uint64(i)), rd.context)
	}
	return dst
}

// eachItem calls fn for the checks or verdicts of a payload.
func eachItem(payload []byte, fn func(position uint64, text []byte) error) error {
	for len(payload) > 0 {
		position, rest, err := takeUvarint(payload)
		if err != nil {
			return err
		}
		text, rest, err := takeBytes(rest)
		if err != nil {
			return err
		}
		if err := fn(position, text); err != nil {
			return err
		}
		payload = rest
	}
	return nil
}

// removeNonce restores the requester's context in a response to a request for the read index.
func removeNonce(m *raftpb.Message) {
	request := m.Entries[0].Data
	m.Entries = []raftpb.Entry{{Data: request[:len(request)-nonceBytes]}}
}

// runChecks returns the context of a request with its checks replaced by their verdicts.
func runChecks(request []byte, guard ReadGuard) ([]byte, error) {
	name, payload := request[:readNameBytes], request[readNameBytes:]
	if len(payload) == 0 || payload[0] != checksPayload {
		return request, nil
	}
	data := append(append(make([]byte, 0, readNameBytes+1), name...), verdictsPayload)
	err := eachItem(payload[1:], func(position uint64, check []byte) error {
		verdict, err := guard.Ask(check)
		if err == nil && verdict != nil {
			data = appendBytes(binary.AppendUvarint(data, position), verdict)
		}
		return err
	})
	return data, err
}

// checkLocally fails the reads that the guard of this store, which leads, refuses.
func (r *readRound) checkLocally(guard ReadGuard) {
	r.reads = slices.DeleteFunc(r.reads, func(rd *read) bool {
		if rd.context == nil {
			return false
		}
		verdict, err := guard.Ask(rd.context)
		if err == nil && verdict == nil {
			return false
		}
		if err == nil {
			err = guard.Refusal(verdict)
		}
		rd.done <- err
		return true
	})
}

// applyVerdicts fails the reads that the leader's guard has refused. It returns false if the payload has no valid verdicts.
func (r *readRound) applyVerdicts(payload []byte, guard ReadGuard) (bool, error) {
	if len(payload) == 0 || payload[0] != verdictsPayload {
		return false, nil
	}
	refused := make(map[uint64]error)
	err := eachItem(payload[1:], func(position uint64, verdict []byte) error {
		refused[position] = guard.Refusal(verdict)
		return nil
	})
	if err != nil || len(refused) == 0 {
		return err == nil, err
	}
	passed := make([]*read, 0, len(r.reads))
	for i, rd := range r.reads {
		if err := refused[uint64(i)]; err != nil {
			rd.done <- err
		} else {
			passed = append(passed, rd)
		}
	}
	r.reads = passed
	return true, nil
}
