package raftstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// writer validates and admits writes, ingestions and flashback commands, and turns them into proposals. It is safe for
// concurrent use: a submitted proposal belongs to the peer's write loop.
type writer struct {
	cfg       *Config
	sup       *supervisor
	router    *router
	admission *admission
	health    *health
	ingester  *ingester
}

// proposal is a command on its way through the log.
type proposal struct {
	payload []byte
	kind    commandKind
	version uint64 // of the epoch it was made for
	confVer uint64 // likewise, for a membership change
	wanted  uint64 // the term the caller believes in, 0: any
	alone   bool   // it is not merged with other writes
	change  *raftpb.ConfChangeV2
	charged *admission // that of a write
	size    int64      // bytes it counts for there

	term, seq uint64       // its name once proposed
	done      chan error   // of capacity 1: gets the outcome once
	whole     *atomicWrite // that it is a part of, and which gets the outcome instead; nil: none
	order     *storage.WriteOrder
	after     []*storage.WriteOrder
	synced    chan<- []storage.LogPosition // see storage.WriteOptions
	follower  uint64
	result    []*metapb.Region
}

func (p *proposal) finish(err error) {
	p.uncharge()
	if err != nil && p.order != nil {
		p.order.Fail()
	}
	if p.whole != nil {
		p.whole.finish(err)
		return
	}
	p.done <- err
}

func (p *proposal) uncharge() {
	if p.charged != nil {
		p.charged.pending.Add(-p.size)
	}
}

// abandonAll ends proposals of a store that has stopped, those among them that have not been finished.
func abandonAll(proposals []*proposal, err error) {
	for _, p := range proposals {
		done := p.done
		if p.whole != nil {
			done = p.whole.done
		}
		select {
		case done <- err:
		default:
		}
	}
}

// Bounds of the merging of small writes into one entry.
const (
	mergeBytesMax = 32 << 10  // of a write that is merged
	entryBytesMax = 256 << 10 // of the entry that results
)

// Write implements storage.Store.
func (wr *writer) Write(ctx context.Context, at storage.Region, mods []storage.Modify, o storage.WriteOptions) error {
	outcome, err := wr.Submit(at, mods, o)
	if err != nil {
		return err
	}
	return wr.router.await(ctx, outcome)
}

// Submit implements storage.Store.
func (wr *writer) Submit(at storage.Region, mods []storage.Modify, o storage.WriteOptions) (outcome <-chan error, err error) {
	p, pr, err := wr.newWrite(at, mods, o, 0)
	if err != nil {
		return nil, err
	}
	pr.done = make(chan error, 1)
	if o.Deferrable && !p.role.Load().alone {
		wr.router.submitDeferred(p, pr)
	} else {
		wr.router.submit(p, pr)
	}
	return pr.done, nil
}

// newWrite makes the proposal of a write that may enter, which is charged for from then on. links is the number of other
// parts that it will name, if it becomes a part of a replicated atomic write.
func (wr *writer) newWrite(at storage.Region, mods []storage.Modify, o storage.WriteOptions, links int) (*peer, *proposal, error) {
	p, region, err := wr.router.leaderFor(at)
	if err != nil {
		return nil, nil, err
	}
	if err := checkFlashback(region, o.Flashback, 0); err != nil {
		return nil, nil, err
	}
	if err := checkKeys(region, mods); err != nil {
		return nil, nil, err
	}
	size := writeBytes(mods)
	if size > wr.cfg.EntryBytesMax {
		return nil, nil, errEntryTooLarge(at.ID, size)
	}
	if err := wr.health.checkSpace(p, mods, o.DiskFullOpt); err != nil {
		return nil, nil, err
	}
	charged, err := wr.admission.enter(size, mods, o.Priority)
	if err != nil {
		return nil, nil, err
	}
	version, kind := region.RegionEpoch.Version, kindWrite
	var payload []byte
	if o.Flashback {
		kind = kindFlashbackWrite
	} else if len(mods) > 0 && mods[0].CF == storage.CFCommitMap {
		kind = kindCommitMap
	} else if links > 0 || len(o.After) > 0 { // it may become a part, which has no SSTables
		size += (links + 1) * linkBytes
	} else if t, rest := wr.ingester.extractTables(mods, size); t != nil {
		kind, payload = kindIngest, encodeIngest(t, rest, version)
		t.Recycle()
	}
	if payload == nil {
		payload = encodeWrite(kind, mods, version, size)
	}
	return p, &proposal{
		payload: payload, kind: kind, version: version, wanted: at.Term, charged: wr.admission, size: charged, order: o.Order, after: o.After,
		synced: o.Synced, follower: o.Follower,
	}, nil
}

// checkKeys returns KeyNotInRegion unless all changes lie in region.
func checkKeys(region *metapb.Region, mods []storage.Modify) error {
	for i := range mods {
		m := &mods[i]
		if !contains(region, m.Key) {
			return errKeyNotInRegion(m.Key, region)
		}
		if m.Op == storage.OpDeleteRange && !coversEnd(region, m.EndKey) {
			return errKeyNotInRegion(m.EndKey, region)
		}
		if m.Op > storage.OpDeleteRange || m.CF == cfLocal {
			return fmt.Errorf("raftstore: change with operation %d in family %q", m.Op, byte(m.CF))
		}
	}
	return nil
}

// coversEnd tells whether a range may end at end in region.
func coversEnd(region *metapb.Region, end []byte) bool {
	if len(region.EndKey) == 0 {
		return true
	}
	return len(end) > 0 && string(end) <= string(region.EndKey)
}

// propose puts the queued proposals into the log, merging neighbours that are small writes.
func (p *peer) propose() {
	p.proposeDelayed()
	for group := p.proposals.nextGroup(); group != nil; group = p.proposals.nextGroup() {
		if !group[0].kind.isAdmin() {
			p.proposeEntry(group)
			continue
		}
		if p.proposals.delay(group[0]) {
			p.acceptsParts.Store(false)
		} else {
			group[0].finish(errChangeUnderWay(p.regionID))
		}
		p.proposeDelayed()
	}
}

// proposeEntry proposes one entry for the proposals of a group.
func (p *peer) proposeEntry(group []*proposal) {
	first := group[0]
	if err := p.admit(first); err != nil {
		finishAll(group, err)
		return
	}
	if len(first.after) > 0 && first.kind == kindWrite && p.hasPreparedPart() { // it must be aborted with that part
		first.kind, first.payload = kindPart, asPart(first.payload, partHeader{coordinator: true})
	}
	payload := first.payload
	if len(group) > 1 {
		payload = merge(group)
	}
	p.proposals.number(group, p.regionID, p.term)
	seal(payload, len(group), first.seq)
	if first.kind == kindPart {
		setConfVer(payload, p.region.Load().RegionEpoch.ConfVer)
	}
	var err error
	if first.change != nil {
		first.change.Context = payload
		err = p.rn.ProposeConfChange(*first.change)
	} else {
		err = p.rn.Propose(payload)
	}
	if err != nil {
		if first.change != nil {
			p.members.endChange()
		}
		finishAll(group, p.dropped(err))
		return
	}
	p.parts.onProposed()
	for _, pr := range group {
		if pr.synced != nil {
			p.expectSync(pr)
		}
	}
	p.proposals.track(group)
	p.store.metrics.proposals[first.kind].Inc()
	p.store.metrics.group.Observe(float64(len(group)))
}

func merge(group []*proposal) []byte {
	total := headerBytes
	for _, pr := range group {
		total += len(pr.payload) - headerBytes
	}
	b := append(make([]byte, 0, total), group[0].payload...)
	for _, pr := range group[1:] {
		b = append(b, pr.payload[headerBytes:]...)
	}
	return b
}

// admit returns why a proposal cannot be made, or nil.
func (p *peer) admit(pr *proposal) error {
	region := p.region.Load()
	switch {
	case p.stopped || region == nil:
		return errRegionNotFound(p.regionID)
	case !p.isLeader:
		return p.errNotLeader()
	case pr.wanted != 0 && pr.wanted != p.term:
		return errStaleCommand()
	case pr.version != region.RegionEpoch.Version:
		return p.store.regions.epochNotMatch(region, pr.version)
	case pr.change != nil:
		return p.admitChange(pr.confVer)
	}
	// What decides whether an entry is applied, the epoch and the region's state, changes by other commands than writes. With none of
	// them between two writes for the same epoch, the later is applied only if the earlier is.
	for _, o := range pr.after {
		if !o.Precedes(p.regionID, p.term, pr.version, p.proposals.adminSeq) {
			return errStaleCommand()
		}
	}
	return nil
}

// dropped converts raft's refusal of a proposal.
func (p *peer) dropped(err error) error {
	if !errors.Is(err, raft.ErrProposalDropped) {
		return err
	}
	if p.raftState().LeadTransferee != raft.None {
		return errServerIsBusy("leadership is being transferred")
	}
	return errServerIsBusy("the raft log is behind")
}

// entryHeader reads the header of an entry's payload; false if it has none.
func entryHeader(e *raftpb.Entry) (header, bool) {
	payload := e.Data
	if e.Type != raftpb.EntryNormal {
		cc, err := decodeChange(e)
		if err != nil {
			return header{}, false
		}
		payload = cc.Context
	}
	h, _, err := decodeHeader(payload)
	return h, err == nil
}

func finishAll(proposals []*proposal, err error) {
	for _, pr := range proposals {
		pr.finish(err)
	}
}
