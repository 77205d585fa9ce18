package raftstore

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// A snapshot travels as a raft message, whose data is a raft_serverpb.RaftSnapshotData with the region, and chunks of
// about 1 MiB. Its only pair, if it has one, holds the encoded atomicState. A chunk is records, ascending by family and key over
// all chunks:
//
//	1 family, uvarint length of key, key, uvarint length of value, value

const (
	snapshotsOut = 3 // limit on concurrent outgoing snapshots
	chunkBytes   = 1 << 20
)

// snapshotter receives raft snapshots and limits the number being sent. It is safe for concurrent use.
type snapshotter struct {
	cfg     *Config
	raftLog *raftlog.Log // holds received chunks until they are installed
	sup     *supervisor
	router  *router
	health  *health

	receipts atomic.Uint64 // last receipt number given to a received snapshot
	sending  chan struct{} // semaphore with one slot for each outgoing snapshot
}

// makeSnapshot answers raft: what is applied now. The view is kept until raft sends the message, in the same round.
func (p *peer) makeSnapshot() (raftpb.Snapshot, error) {
	if p.stopped || p.diverged.Load() && !p.onlyVoter() || len(p.snapshots.outbound) >= outboundMax {
		return raftpb.Snapshot{}, raft.ErrSnapshotTemporarilyUnavailable
	}
	view := p.store.data.NewSnapshot()
	snap, err := p.describe(view)
	if err != nil {
		p.store.log.Error("cannot create a snapshot", "region", p.regionID, "err", errors.Join(err, view.Close()))
		return raftpb.Snapshot{}, raft.ErrSnapshotTemporarilyUnavailable
	}
	return snap, nil
}

func (p *peer) describe(view *engine.Snapshot) (raftpb.Snapshot, error) {
	st, err := loadState(view, p.regionID)
	if err != nil {
		return raftpb.Snapshot{}, err
	}
	region, at := st.Region, st.at
	if region == nil || at.index < p.log.Truncated() {
		return raftpb.Snapshot{}, fmt.Errorf("the data is at %d, the log begins after %d", at.index, p.log.Truncated())
	}
	if st.State == raft_serverpb.PeerState_Merging { // the state does not travel, and nobody needs it: the log is kept
		return raftpb.Snapshot{}, errMergingMode(region)
	}
	head := raft_serverpb.RaftSnapshotData{Region: region}
	if at.atomic != "" {
		head.Data = []*raft_serverpb.KeyValue{{Value: []byte(at.atomic)}}
	}
	data, err := head.Marshal()
	if err != nil {
		return raftpb.Snapshot{}, err
	}
	p.snapshots.addOutbound(&outboundSnapshot{view, region, at.index})
	return raftpb.Snapshot{Data: data, Metadata: raftpb.SnapshotMetadata{
		Index: at.index, Term: at.term, ConfState: confState(region),
	}}, nil
}

// sendSnapshot has a snapshot streamed, or reports a failure to raft when too many are under way, or the last one for a full disk
// is recent.
func (p *peer) sendSnapshot(m *raftpb.Message, msg *raft_serverpb.RaftMessage) {
	s, to := p.store, m.To
	o := p.snapshots.takeOutbound(m.Snapshot.Metadata.Index)
	if o == nil {
		p.reportSnapshot(to, false)
		return
	}
	f := p.followers.get(to)
	recent := p.loop.now.Sub(f.snapshotAt) < fullSnapshotTicks*s.cfg.TickInterval
	if recent && s.health.usageOf(msg.ToPeer.StoreId) != diskNormal || !s.snapshotter.beginSending() {
		o.close(s.log)
		p.reportSnapshot(to, false)
		return
	}
	f.snapshotAt = p.loop.now
	s.transport.SendSnapshot(msg, &snapshotSource{view: o.view, region: o.region}, func(err error) {
		<-s.snapshotter.sending
		if err != nil {
			s.log.Warn("cannot send a snapshot", "region", p.regionID, "to", to, "err", err)
		}
		p.reportSnapshot(to, err == nil)
	})
}

// beginSending takes a slot for an outgoing snapshot, if there is one.
func (sn *snapshotter) beginSending() bool {
	select {
	case sn.sending <- struct{}{}:
		return true
	default:
		return false
	}
}

// reportSnapshot tells raft, in a later turn, what became of a snapshot.
func (p *peer) reportSnapshot(to uint64, ok bool) {
	status := raft.SnapshotFinish
	if !ok {
		status = raft.SnapshotFailure
	}
	p.loop.post(func(l *writeLoop) {
		if !p.stopped {
			p.rn.ReportSnapshot(to, status)
			l.touch(p)
		}
	})
}

// snapshotSource reads a region's data in chunks.
type snapshotSource struct {
	view   *engine.Snapshot
	region *metapb.Region
	family int // the next in dataFamilies to open
	it     storage.Iterator
	chunk  []byte
}

var _ SnapshotSource = (*snapshotSource)(nil)

// Next implements SnapshotSource.
func (s *snapshotSource) Next() ([]byte, error) {
	s.chunk = s.chunk[:0]
	for len(s.chunk) < chunkBytes {
		if s.it != nil && s.it.Valid() {
			s.chunk = append(s.chunk, byte(dataFamilies[s.family-1]))
			s.chunk = appendBytes(s.chunk, s.it.Key())
			s.chunk = appendBytes(s.chunk, s.it.Value())
			s.it.Next()
			continue
		}
		if more, err := s.nextFamily(); err != nil {
			return nil, err
		} else if !more {
			break
		}
	}
	if len(s.chunk) == 0 {
		return nil, io.EOF
	}
	return s.chunk, nil
}

func (s *snapshotSource) nextFamily() (bool, error) {
	if err := s.closeIterator(); err != nil || s.family == len(dataFamilies) {
		return false, err
	}
	it, err := s.view.NewIterator(storage.IterOptions{
		CF: dataFamilies[s.family], Lower: s.region.StartKey, Upper: s.region.EndKey, NoFillCache: true,
	})
	if err != nil {
		return false, err
	}
	s.it = it
	s.family++
	it.First()
	return true, nil
}

func (s *snapshotSource) closeIterator() error {
	if s.it == nil {
		return nil
	}
	err := errors.Join(s.it.Error(), s.it.Close())
	s.it = nil
	return err
}

// Close implements SnapshotSource.
func (s *snapshotSource) Close() error { return errors.Join(s.closeIterator(), s.view.Close()) }
