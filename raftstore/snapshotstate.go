package raftstore

import (
	"log/slog"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage/engine"
)

// snapshotState tracks the raft snapshots that a peer receives and sends. The write loop owns it.
//
//	none --receive--> inbound --accept--> applying --onInstalled--> none
//	                     '-----discard--> none                      (raft has no use for it)
//
// Invariants:
//   - At most one snapshot is inbound or applying. It is inbound only until the end of the round.
//   - The view of an outbound snapshot is closed once: by closeOutbound, or by the caller of takeOutbound.
type snapshotState struct {
	inbound  *receivedSnapshot
	applying *metapb.Region
	outbound []*outboundSnapshot // made for raft, and not sent yet

	// splitIndex is the applied index of a split or merge that may not be durable, or 0. It keeps snapshots out; see mayLoseLog.
	splitIndex uint64
}

// outboundSnapshot is a view of the store that raft wants sent.
type outboundSnapshot struct {
	view   *engine.Snapshot
	region *metapb.Region
	index  uint64
}

// outboundMax bounds the views that a peer holds.
const outboundMax = 4

// receiving reports whether a snapshot is about to replace the log or the data.
func (s *snapshotState) receiving() bool { return s.inbound != nil || s.applying != nil }
func (s *snapshotState) idle() bool      { return !s.receiving() && len(s.outbound) == 0 }

func (s *snapshotState) receive(in *receivedSnapshot) {
	if invariants.Enabled && s.receiving() {
		invariants.Failf("region %d receives two snapshots at once", in.region.Id)
	}
	s.inbound = in
}

// discard returns the inbound snapshot, if there is one, for its chunks to be dropped.
func (s *snapshotState) discard() (in *receivedSnapshot) {
	in, s.inbound = s.inbound, nil
	return in
}

// accept returns the inbound snapshot, or nil unless it is the one at index.
func (s *snapshotState) accept(index uint64) *receivedSnapshot {
	if s.inbound == nil || s.inbound.at.index != index {
		return nil
	}
	s.applying = s.inbound.region
	return s.discard()
}

func (s *snapshotState) onInstalled()         { s.applying = nil }
func (s *snapshotState) onSplit(index uint64) { s.splitIndex = index }

// onDurable reports whether data that is durable up to index has the last split.
func (s *snapshotState) onDurable(index uint64) bool {
	if index >= s.splitIndex {
		s.splitIndex = 0
	}
	return s.splitIndex == 0
}

func (s *snapshotState) addOutbound(o *outboundSnapshot) { s.outbound = append(s.outbound, o) }

// takeOutbound removes the snapshot at index. It returns nil if there is none.
func (s *snapshotState) takeOutbound(index uint64) *outboundSnapshot {
	for i, o := range s.outbound {
		if o.index == index {
			s.outbound = slices.Delete(s.outbound, i, i+1)
			return o
		}
	}
	return nil
}

func (s *snapshotState) closeOutbound(log *slog.Logger) {
	for _, o := range s.outbound {
		o.close(log)
	}
	s.outbound = nil
}

func (o *outboundSnapshot) close(log *slog.Logger) {
	if err := o.view.Close(); err != nil {
		log.Warn("closing a snapshot", "err", err)
	}
}
