package replicas

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/storage/columnar"
)

// Stores do not know the schema. A gateway announces the columns of a large table to the leaders of its regions, and leaders
// announce the columns that they have to their followers, which may become leaders at any time. Both use dag.RequestColumns.

// Announce serves a dag.RequestColumns. Without dag.ColumnsNow it does not wait for the segments.
func (m *Manager) Announce(ctx context.Context, plan *tipb.DAGRequest, ranges []*coprocessor.KeyRange) error {
	spaces, ok := SpacesOf(ranges)
	if !ok || len(slices.Compact(spaces)) != 1 || len(plan.Executors) != 1 {
		return errors.New("an announcement of columns needs one scan, and ranges in one table or index")
	}
	space, scan := spaces[0], plan.Executors[0]
	if space.index == 0 && (scan.TblScan == nil || scan.IdxScan != nil) || space.index != 0 && scan.IdxScan == nil {
		return errors.New("the scan of an announcement of columns does not match its ranges")
	}
	columns, ok := ColumnKeys(scan)
	if !ok || len(columns) > columnsMax {
		return errors.New("an announcement has virtual columns or too many columns")
	}
	if m == nil {
		return nil
	}
	indexes, wanted := VectorIndexes(scan, columns), columns // searches return texts and filter by documents
	if len(indexes) == 0 {
		var err error
		if wanted, err = m.announcedColumns(ctx, plan, columns, space, ranges[0]); err != nil {
			return err
		}
	}
	if plan.Flags&dag.ColumnsNow != 0 {
		return m.prepareRanges(ctx, space, wanted, ranges)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if plan.Flags&dag.ColumnsInUse != 0 {
		s := m.addColumns(space, wanted, false)
		m.addIndexes(s, indexes...)
		if plan.Flags&dag.ColumnsScanned != 0 {
			s.scannedElsewhere = m.host.Now()
		}
		return nil
	}
	s := m.addColumns(space, wanted, true)
	s.indexes = indexes
	s.columns = slices.DeleteFunc(slices.Clone(s.columns), func(c columnar.ColumnKey) bool {
		return !slices.Contains(columns, c) && !isRowID(space, c)
	})
	if plan.Flags&dag.ColumnsFromLeader == 0 {
		s.followers.schema = plan
	}
	return nil
}

// followerState records what the followers of a key space know.
type followerState struct {
	schema *tipb.DAGRequest // a gateway's announcement that has not been passed on
	sent   map[uint64]sentColumns
}

// sentColumns is the last announcement to a store.
type sentColumns struct {
	columns []columnar.ColumnKey
	indexes []columnar.VectorIndex
	scanned bool
	at      time.Time
}

const (
	// announceAgain is how often an unchanged announcement is repeated, for stores that have lost it.
	announceAgain   = time.Minute
	announceTimeout = 2 * time.Second
)

// announceToFollowers keeps the followers of the regions that this store leads informed, until ctx is done.
func (m *Manager) announceToFollowers(ctx context.Context) {
	for m.host.Sleep(ctx, m.opts.Idle) == nil {
		m.mu.Lock()
		spaces := slices.SortedFunc(maps.Keys(m.spaces), KeySpace.compare)
		m.mu.Unlock()
		unreachable := map[uint64]bool{}
		for _, space := range spaces {
			m.announceSpace(ctx, space, unreachable)
		}
	}
}

// announceSpace announces a key space that is being scanned or is large.
func (m *Manager) announceSpace(ctx context.Context, space KeySpace, unreachable map[uint64]bool) {
	followers, rows := m.followersOf(space)
	m.mu.Lock()
	s, now := m.spaces[space], m.host.Now()
	if s == nil || rows == 0 || rows < preparedRows && !s.wasScanned(now) && len(s.indexes) == 0 {
		m.mu.Unlock()
		return
	}
	current := sentColumns{columns: s.columns, indexes: s.indexes, scanned: s.expectsScan(now), at: now}
	state, sent := s.followers, map[uint64]sentColumns{} // only this goroutine uses the maps
	s.followers = followerState{sent: sent}
	m.mu.Unlock()
	for _, store := range slices.Sorted(maps.Keys(followers)) {
		last := state.sent[store]
		if state.schema == nil && slices.Equal(last.columns, current.columns) && last.scanned == current.scanned &&
			slices.Equal(last.indexes, current.indexes) && now.Sub(last.at) < announceAgain {
			sent[store] = last
		} else if !unreachable[store] {
			if err := m.sendColumns(ctx, store, followers[store], state.schema, current); err != nil {
				m.host.Logger.Debug("cannot announce columns to a follower", "to", store, "err", err)
				unreachable[store] = true
				continue
			}
			sent[store] = current
		}
	}
}

// followersOf returns, for each other store, a part that this store leads and the other follows. rows counts the rows that the led
// parts have in segments.
func (m *Manager) followersOf(space KeySpace) (followers map[uint64]partRange, rows int64) {
	followers = map[uint64]partRange{}
	for _, p := range m.partsOf(space) {
		if !p.isLeader {
			continue
		}
		for _, peer := range p.descriptor.Peers {
			if peer.StoreId != m.opts.StoreID {
				followers[peer.StoreId] = p
			}
		}
		for _, g := range m.store.Segments(p.start, p.end) {
			rows += g.Rows + g.DeltaRows
		}
	}
	return followers, rows
}

// sendColumns sends a gateway's announcement, if there is one, and the columns in use.
func (m *Manager) sendColumns(ctx context.Context, store uint64, p partRange, schema *tipb.DAGRequest, c sentColumns) error {
	scan, kept, _, err := ScanOf(p.space, c.columns)
	if err != nil {
		return err
	}
	nameIndexes(scan, kept, c.indexes)
	plans := []*tipb.DAGRequest{{Executors: []*tipb.Executor{scan}, Flags: dag.ColumnsFromLeader | dag.ColumnsInUse}}
	if c.scanned {
		plans[0].Flags |= dag.ColumnsScanned
	}
	if schema != nil {
		plans = slices.Insert(plans, 0, &tipb.DAGRequest{Executors: schema.Executors, Flags: dag.ColumnsFromLeader})
	}
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	for _, plan := range plans {
		req := &coprocessor.Request{
			Context: &kvrpcpb.Context{RegionId: p.region}, Tp: dag.RequestColumns,
			Ranges: []*coprocessor.KeyRange{{Start: p.start, End: p.end}},
		}
		if req.Data, err = plan.Marshal(); err != nil {
			return err
		}
		if err := m.opts.Announce(ctx, store, req); err != nil {
			return err
		}
	}
	return nil
}
