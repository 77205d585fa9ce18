package raftsim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// Audit runs consistency checks of random regions, and fails the world if one of them accuses a replica that Corrupt has not
// changed.
type Audit struct {
	c         *Cluster
	over      bool
	corrupted map[uint64]bool // by store id
	// Compared counts the checks in which several replicas returned digests, and Discarded the replicas that they discarded.
	Compared, Discarded int
}

// Audit starts the checks. pause is the longest time between two of them.
func (c *Cluster) Audit(pause time.Duration) *Audit {
	a := &Audit{c: c, corrupted: map[uint64]bool{}}
	c.w.Every(func() time.Duration { return time.Duration(c.w.rng.Int64N(int64(pause))) }, func() {
		if led := c.Led(); len(led) > 0 && !a.over {
			a.check(led[c.w.rng.IntN(len(led))].Region.Id)
		}
	})
	return a
}

// End starts no further checks.
func (a *Audit) End() { a.over = true }

func (a *Audit) check(region uint64) {
	m, _ := a.c.Leader(region)
	store, over := m.Raft, m.Life()
	m.Tasks.Go(func() {
		result, err := store.CheckRegion(WithName(context.Background(), fmt.Sprintf("check of %d", region)), region, auditedStores{a})
		if err == nil && !over() {
			a.judge(result)
		}
	})
}

func (a *Audit) judge(result *raftstore.Comparison) {
	compared := 0
	for _, r := range result.Replicas {
		if r.Verdict != raftstore.Unchecked {
			compared++
		}
		if (result.Unconfirmed || r.Verdict == raftstore.Undecided) && len(a.corrupted) == 0 {
			a.c.w.Fail(fmt.Errorf("false alarm in region %d at index %d: %+v", result.Region.Id, result.Index, result))
		}
	}
	if compared > 1 {
		a.Compared++
	}
}

// auditedStores implements raftstore.Replicas by calling the machines directly.
type auditedStores struct{ a *Audit }

func (s auditedStores) Digest(ctx context.Context, region uint64, replica *metapb.Peer, index uint64) (raftstore.Digest, error) {
	m := s.a.c.machine(replica.StoreId)
	if !m.Up() {
		return raftstore.Digest{}, errNowhere
	}
	return m.Raft.Digest(ctx, region, replica, index, func(context.Context, int) error { return nil })
}

func (s auditedStores) Discard(_ context.Context, region *metapb.Region, replica *metapb.Peer) error {
	m := s.a.c.machine(replica.StoreId)
	if !s.a.corrupted[m.ID] {
		s.a.c.w.Fail(fmt.Errorf("the correct replica of region %d on store %d is discarded", region.Id, m.ID))
	}
	if !m.Up() {
		return errNowhere
	}
	s.a.c.w.Note("store %d: discards its replica of region %d", m.ID, region.Id)
	s.a.Discarded++
	return m.Raft.Discard(region, replica)
}

// Corrupt silently changes the data of one replica of a random region, the leader's in half of the cases: it adds a pair that
// clients do not use. Every region must have all its replicas. The returned function reports an error while any store has the
// pair.
func (a *Audit) Corrupt() (remains func() error, err error) {
	c := a.c
	led := c.Led()
	region := led[c.w.rng.IntN(len(led))].Region
	m, _ := c.Leader(region.Id)
	if c.w.rng.IntN(2) == 0 {
		m = c.machine(region.Peers[c.w.rng.IntN(len(region.Peers))].StoreId)
	}
	cf, key := families[c.w.rng.IntN(len(families))], append(slices.Clone(region.StartKey), "\x00corrupt"...)
	c.w.Note("store %d: its replica of region %d is corrupted in family %c", m.ID, region.Id, cf)
	a.corrupted[m.ID] = true
	b := m.Data.NewBatch()
	b.Put(cf, key, []byte("corrupt"))
	return func() error { return c.findPair(cf, key) }, errors.Join(b.Commit(false), b.Close())
}

func (c *Cluster) findPair(cf storage.CF, key []byte) error {
	for _, m := range c.machines {
		if !m.Up() {
			return fmt.Errorf("store %d is down", m.ID)
		}
		if value, err := m.Data.Get(cf, key); err != nil || value != nil {
			return errors.Join(fmt.Errorf("store %d has the corrupt pair", m.ID), err)
		}
	}
	return nil
}
