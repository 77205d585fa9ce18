package raftstore

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/disk_usage"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// The reserve of a disk is given out in steps, so that each kind of write leaves room for the kinds that lead out of a full disk:
//
//	free space below   fullness          refuses
//	the reserve        diskAlmostFull    NotAllowedOnFull: new data
//	3/4 of it          diskLow           AllowedOnAlmostFull with long values: the binary log of deletions
//	3/8 of it          diskAlreadyFull   AllowedOnAlmostFull: deletions of rows
//	1/8 of it                            compactions; see engine.Disk
//
// The rest is for AllowedOnAlreadyFull, for writes that remove records, and for raft. Every raft message has the fullness of its
// sender. A leader refuses a write unless it has room itself, and so has a majority. A minority may lack room, so the leader
// sends no entries to a follower whose disk is already full, unless it needs them for a quorum.

// fullness is a step of that table. A greater one has less space.
type fullness int32

const (
	diskNormal fullness = iota
	diskAlmostFull
	diskLow
	diskAlreadyFull
)

// usageLow stands for diskLow in raft messages, for which TiKV has no value.
const usageLow disk_usage.DiskUsage = 3

// usages has the value of each fullness in raft messages.
var usages = [...]disk_usage.DiskUsage{
	diskNormal: disk_usage.DiskUsage_Normal, diskAlmostFull: disk_usage.DiskUsage_AlmostFull, diskLow: usageLow,
	diskAlreadyFull: disk_usage.DiskUsage_AlreadyFull,
}

func (f fullness) String() string {
	return [...]string{diskNormal: "normal", diskAlmostFull: "almost full", diskLow: "low", diskAlreadyFull: "already full"}[f]
}

const (
	// smallSnapshotBytes is the size up to which a store takes a snapshot however full its disk is. That of an emptied region frees
	// space.
	smallSnapshotBytes = 4 << 20
	// fullSnapshotTicks is the least time between two snapshots for one peer on a full disk, which may refuse them.
	fullSnapshotTicks = 100
)

var errNoRoomForSnapshot = errors.New("the disk is too full for the snapshot")

func (h *health) fullness() fullness { return fullness(h.usage.Load()) }

// diskUsage returns the fullness of this store's disk for a raft message.
func (h *health) diskUsage() disk_usage.DiskUsage { return usages[h.fullness()] }

// noteUsage notes what a raft message says of another store's disk.
func (h *health) noteUsage(store uint64, u disk_usage.DiskUsage) {
	if u != disk_usage.DiskUsage_Normal {
		f := fullness(slices.Index(usages[:], u))
		if f < 0 {
			f = diskAlreadyFull
		}
		if _, known := h.others.Swap(store, f); !known {
			h.fullStores.Add(1)
		}
	} else if h.fullStores.Load() > 0 {
		if _, known := h.others.LoadAndDelete(store); known {
			h.fullStores.Add(-1)
		}
	}
}

// usageOf is how full the disk of a store is, as far as it is known.
func (h *health) usageOf(store uint64) fullness {
	if store == h.cfg.StoreID {
		return h.fullness()
	}
	if h.fullStores.Load() > 0 {
		if f, known := h.others.Load(store); known {
			return f.(fullness)
		}
	}
	return diskNormal
}

// hasMoreSpace reports whether another store's disk is less full than this one's.
func (h *health) hasMoreSpace(store uint64) bool { return h.usageOf(store) < h.fullness() }

// fullFor is how long the disk has been full.
func (h *health) fullFor() time.Duration {
	if h.fullness() == diskNormal {
		return 0
	}
	return time.Duration(h.clock.Now().UnixNano() - h.fullSince.Load())
}

// fullestFor returns how full a disk may be to take a write.
func fullestFor(mods []storage.Modify, opt kvrpcpb.DiskFullOpt) fullness {
	switch {
	case opt == kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull || deletes(mods):
		return diskAlreadyFull
	case opt != kvrpcpb.DiskFullOpt_AllowedOnAlmostFull:
		return diskNormal
	case slices.ContainsFunc(mods, func(m storage.Modify) bool { return m.CF == storage.CFDefault }):
		return diskAlmostFull
	}
	return diskLow
}

// checkSpace refuses a write that this store, or a majority of the region's, has no space for.
func (h *health) checkSpace(p *peer, mods []storage.Modify, opt kvrpcpb.DiskFullOpt) error {
	own := h.fullness()
	if own == diskNormal && h.fullStores.Load() == 0 {
		return nil
	}
	limit := fullestFor(mods, opt)
	voters, full := 0, []uint64(nil)
	for _, m := range p.region.Load().GetPeers() {
		if m.Role != metapb.PeerRole_Voter {
			continue
		}
		voters++
		if h.usageOf(m.StoreId) > limit {
			full = append(full, m.StoreId)
		}
	}
	switch {
	case len(full) > (voters-1)/2:
		return errDiskFull(full...)
	case own <= limit:
		return nil
	case h.fullFor() < movingFor:
		return errServerIsBusy("the disk is full, and another store is about to lead the region")
	}
	return errDiskFull(h.cfg.StoreID)
}

// withholds reports whether a leader keeps a message from a follower for the sake of its disk. Raft treats that as a loss.
func (p *peer) withholds(m *raftpb.Message, to *metapb.Peer) bool {
	h := p.store.health
	if m.Type != raftpb.MsgApp || len(m.Entries) == 0 || h.usageOf(to.StoreId) != diskAlreadyFull || isJoint(p.descriptor()) {
		return false
	}
	voters, willing := 0, 0
	for _, other := range p.descriptor().GetPeers() {
		if other.Role != metapb.PeerRole_Voter {
			continue
		}
		heard := p.loop.now.Sub(p.members.lastHeard[other.Id]) <= p.store.cfg.electionTime()
		if voters++; other.Id == p.id || heard && h.usageOf(other.StoreId) != diskAlreadyFull {
			willing++
		}
	}
	return willing > voters/2
}

// missesDeletion reports whether a follower whose log ends at match has no room for the entries up to a range deletion. A snapshot
// gets it past them.
func (p *peer) missesDeletion(id, match uint64) bool {
	return match < p.rangeDeletion.Load() && p.store.health.usageOf(p.findPeer(id).GetStoreId()) == diskAlreadyFull
}

// checkDisk finds out how full the disk is, and reports whether it has ample space.
func (h *health) checkDisk() (ample bool) {
	defer h.freeSpace()
	space, known, err := h.data.Space()
	if err != nil {
		h.log.Warn("cannot determine free disk space", "err", err)
	}
	if !known {
		h.staging.Store(math.MaxUint64)
		return true
	}
	reserve := space.Reserve(h.cfg.DiskReserveBytes)
	h.staging.Store(space.Free - min(space.Free, reserve/4))
	ample = space.Free >= spaceAmple*reserve
	if !ample { // compactions give back about as much as they take, or fail
		space.Free += h.data.Pressure().CompactingBytes + h.raftLog.Pressure().CompactingBytes
	}
	if now, before := h.fullnessFor(space.Free, reserve), h.fullness(); now != before {
		if before == diskNormal {
			h.fullSince.Store(h.clock.Now().UnixNano())
		}
		h.usage.Store(int32(now))
		h.log.Warn("disk usage changed", "usage", now, "free_bytes", space.Free)
	}
	return ample
}

// fullnessFor classifies the disk. What is in memory will need space. A disk leaves a step only with some space beyond it, so that
// leaders do not come and go.
func (h *health) fullnessFor(free, reserve uint64) fullness {
	unflushed := h.data.UnflushedBytes() + h.raftLog.UnflushedBytes()
	below := func(step fullness, eighths uint64) bool {
		if h.fullness() >= step {
			eighths++
		}
		return free < unflushed+reserve/8*eighths
	}
	switch {
	case below(diskAlreadyFull, 3):
		return diskAlreadyFull
	case below(diskLow, 6) && h.knowsLow():
		return diskLow
	case below(diskAlmostFull, 8):
		return diskAlmostFull
	}
	return diskNormal
}

// hasRoomFor reports whether a snapshot may grow beyond the bytes that are stored of it. Its installation takes as much again.
func (h *health) hasRoomFor(snapshotBytes uint64) bool {
	return snapshotBytes <= max(smallSnapshotBytes, h.staging.Load())
}

// freeSpace has range deletions take effect. Their space comes back once they are flushed, and only then can the log be cut for a
// follower that misses them.
func (h *health) freeSpace() {
	var err error
	switch {
	case h.fullness() != diskNormal:
		err = errors.Join(h.data.FlushRangeDeletions(), h.raftLog.FlushRangeDeletions())
	case h.fullStores.Load() > 0:
		err = h.data.FlushRangeDeletions()
	}
	if err != nil {
		h.log.Warn("cannot flush to free disk space", "err", err)
	}
}
