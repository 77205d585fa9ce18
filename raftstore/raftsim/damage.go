package raftsim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// Damage corrupts an SSTable on a random machine and reads it, so that the machine detects the corruption. The data is compacted
// first, which makes the files identical in every run. The machine must not crash until Restore has finished, because a store with
// corrupt region metadata cannot start.
func (c *Cluster) Damage() error {
	led := c.Led()
	peers := led[c.w.rng.IntN(len(led))].Region.Peers
	m := c.machine(peers[c.w.rng.IntN(len(peers))].StoreId)
	for _, cf := range families {
		if err := m.Data.Compact(context.Background(), cf, nil, nil); err != nil {
			return err
		}
	}
	c.w.bubble.Wait() // for the background work that compaction triggers
	names, err := m.disk.List("data")
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range slices.Backward(names) {
		if !strings.HasSuffix(strings.TrimSuffix(name, encryption.Suffix), ".sst") {
			continue
		}
		if noticed, err := m.damage(m.disk.PathJoin("data", name)); noticed || err != nil {
			c.w.Note("store %d: a data file is damaged", m.ID) // the file number is not deterministic, so it is not logged
			return err
		}
	}
	c.w.Note("store %d: has no data to damage", m.ID)
	return nil
}

// damageBytes is the number of bytes to overwrite. It exceeds the header of an encrypted file, which is read only once.
const damageBytes = 128

// damage overwrites the start of a file. If a scan of the regions' data does not detect that, it restores the file.
func (m *Machine) damage(path string) (noticed bool, err error) {
	f, err := m.disk.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	before := make([]byte, damageBytes)
	if _, err := f.ReadAt(before, 0); err != nil {
		return false, err
	}
	if _, err := f.WriteAt(make([]byte, len(before)), 0); err != nil {
		return false, err
	}
	if err := m.each(nil, nil, func([]byte, []byte) error { return nil }); err != nil {
		if !engine.IsDamaged(err) {
			return false, err
		}
		return true, nil
	}
	_, err = f.WriteAt(before, 0)
	return false, err
}

// Restore replaces corrupt and missing replicas, as the placement driver would, until end is called. check returns an error that
// describes a missing or corrupt replica. It returns nil once every region has all replicas up to date and can tolerate the loss of
// any one.
func (c *Cluster) Restore(o Mischief) (check func() error, end func()) {
	if o.NewPeer == nil {
		o.NewPeer = c.driver.id
	}
	over := false
	c.w.Every(func() time.Duration { return orderInterval }, func() {
		if over {
			return
		}
		for _, r := range c.Led() {
			if order := c.nextRepair(r.Region, o); order != nil {
				c.give(r, "restore", order)
			}
		}
	})
	return func() error { return c.checkRestored(o) }, func() { over = true }
}

func (c *Cluster) checkRestored(o Mischief) error {
	for _, m := range c.machines {
		if !m.Up() {
			return fmt.Errorf("store %d is down", m.ID)
		}
		if n := len(m.Data.DamagedTables()); n > 0 {
			return fmt.Errorf("store %d has %d damaged tables, and reports damaged regions %v", m.ID, n, m.Raft.Health().Damaged)
		}
	}
	led := c.Led()
	for _, r := range led {
		if order := c.nextRepair(r.Region, o); order != nil {
			return fmt.Errorf("region %d waits for %v", r.Region.Id, order)
		}
		for _, p := range r.Region.Peers {
			if p.Role != metapb.PeerRole_Voter {
				return fmt.Errorf("region %d: peer %d is %v", r.Region.Id, p.Id, p.Role)
			}
			if replica, _ := c.machine(p.StoreId).Raft.Region(r.Region.Id); replica.AppliedIndex != r.LastIndex {
				return fmt.Errorf("region %d: store %d has applied %d of %d", r.Region.Id, p.StoreId, replica.AppliedIndex, r.LastIndex)
			}
		}
	}
	return covered(led)
}

// nextRepair returns the next operator for a region with a corrupt or missing replica, or nil if it needs none.
func (c *Cluster) nextRepair(r *metapb.Region, o Mischief) *pdpb.RegionHeartbeatResponse {
	for i, p := range r.Peers {
		m := c.machine(p.StoreId)
		if !m.Up() || !slices.Contains(m.Raft.Health().Damaged, r.Id) {
			continue
		}
		if leader, _ := c.Leader(r.Id); leader == m {
			return &pdpb.RegionHeartbeatResponse{TransferLeader: &pdpb.TransferLeader{Peer: r.Peers[(i+1)%len(r.Peers)]}}
		}
		return &pdpb.RegionHeartbeatResponse{ChangePeer: &pdpb.ChangePeer{ChangeType: eraftpb.ConfChangeType_RemoveNode, Peer: p}}
	}
	learner := slices.ContainsFunc(r.Peers, func(p *metapb.Peer) bool { return p.Role == metapb.PeerRole_Learner })
	if len(r.Peers) < o.Replicas || learner {
		return &pdpb.RegionHeartbeatResponse{
			ChangePeer: &pdpb.ChangePeer{ChangeType: eraftpb.ConfChangeType_AddNode, Peer: c.missing(r, o)},
		}
	}
	return nil
}
