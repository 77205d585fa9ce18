package coprocessor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/storage/columnar"
)

// Stores do not know the schema. A gateway announces the columns of a large table to the leaders of its regions, and leaders
// announce the columns that they have to their followers, which may become leaders at any time. Both use dag.RequestColumns.

// announce serves a dag.RequestColumns. It returns at once; segments are built in the background. A store without columnar replicas
// has nothing to do.
func (r *replicas) announce(req *coprocessor.Request) (*coprocessor.Response, error) {
	plan, err := DecodeDAG(req.Data)
	if err != nil {
		return nil, err
	}
	spaces, ok := spacesOf(req.Ranges)
	if !ok || len(slices.Compact(spaces)) != 1 || len(plan.Executors) != 1 {
		return nil, errors.New("an announcement of columns needs one scan, and ranges in one table or index")
	}
	space, scan := spaces[0], plan.Executors[0]
	if space.index == 0 && (scan.TblScan == nil || scan.IdxScan != nil) || space.index != 0 && scan.IdxScan == nil {
		return nil, errors.New("the scan of an announcement of columns does not match its ranges")
	}
	columns, ok := columnKeys(scan)
	if !ok || len(columns) > columnsMax {
		return nil, errors.New("an announcement has virtual columns or too many columns")
	}
	if r == nil {
		return new(coprocessor.Response), nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if plan.Flags&dag.ColumnsInUse != 0 {
		s := r.addColumns(space, columns, false)
		if plan.Flags&dag.ColumnsScanned != 0 {
			s.scannedElsewhere = r.e.opts.Now()
		}
		return new(coprocessor.Response), nil
	}
	s := r.addColumns(space, withoutLargeObjects(scan, columns), true)
	s.columns = slices.DeleteFunc(slices.Clone(s.columns), func(c columnar.ColumnKey) bool {
		return !slices.Contains(columns, c) && !isRowID(space, c)
	})
	if plan.Flags&dag.ColumnsFromLeader == 0 {
		s.followers.schema = plan
	}
	return new(coprocessor.Response), nil
}

// withoutLargeObjects omits the columns that are too costly to build before a scan asks for them.
func withoutLargeObjects(scan *tipb.Executor, columns []columnar.ColumnKey) (out []columnar.ColumnKey) {
	for i, c := range scannedColumns(scan) {
		switch c.Tp {
		case column.TypeJSON, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		default:
			out = append(out, columns[i])
		}
	}
	return out
}

// followerState records what the followers of a key space know.
type followerState struct {
	schema *tipb.DAGRequest // a gateway's announcement that has not been passed on
	sent   map[uint64]sentColumns
}

// sentColumns is the last announcement to a store.
type sentColumns struct {
	columns []columnar.ColumnKey
	scanned bool
	at      time.Time
}

const (
	// announceAgain is how often an unchanged announcement is repeated, for stores that have lost it.
	announceAgain   = time.Minute
	announceTimeout = 2 * time.Second
)

// announceToFollowers keeps the followers of the regions that this store leads informed, until ctx is done.
func (r *replicas) announceToFollowers(ctx context.Context) {
	for r.e.opts.Sleep(ctx, r.e.opts.ColumnsIdle) == nil {
		r.mu.Lock()
		spaces := slices.SortedFunc(maps.Keys(r.spaces), keySpace.compare)
		r.mu.Unlock()
		unreachable := map[uint64]bool{}
		for _, space := range spaces {
			r.announceSpace(ctx, space, unreachable)
		}
	}
}

// announceSpace announces a key space that is being scanned or is large.
func (r *replicas) announceSpace(ctx context.Context, space keySpace, unreachable map[uint64]bool) {
	followers, rows := r.followersOf(space)
	r.mu.Lock()
	s, now := r.spaces[space], r.e.opts.Now()
	if s == nil || rows == 0 || rows < preparedRows && !s.isScanned(now) {
		r.mu.Unlock()
		return
	}
	current := sentColumns{columns: s.columns, scanned: now.Sub(s.scanned) < scannedFor, at: now}
	state, sent := s.followers, map[uint64]sentColumns{} // only this goroutine uses the maps
	s.followers = followerState{sent: sent}
	r.mu.Unlock()
	for _, store := range slices.Sorted(maps.Keys(followers)) {
		last := state.sent[store]
		if state.schema == nil && slices.Equal(last.columns, current.columns) && last.scanned == current.scanned &&
			now.Sub(last.at) < announceAgain {
			sent[store] = last
		} else if !unreachable[store] {
			if err := r.sendColumns(ctx, store, followers[store], state.schema, current); err != nil {
				r.e.opts.Logger.Debug("cannot announce columns to a follower", "to", store, "err", err)
				unreachable[store] = true
				continue
			}
			sent[store] = current
		}
	}
}

// followersOf returns, for each other store, a part that this store leads and the other follows. rows counts the rows that the led
// parts have in segments.
func (r *replicas) followersOf(space keySpace) (followers map[uint64]partRange, rows int64) {
	followers = map[uint64]partRange{}
	for _, p := range r.partsOf(space) {
		if !p.isLeader {
			continue
		}
		for _, peer := range p.descriptor.Peers {
			if peer.StoreId != r.e.opts.StoreID {
				followers[peer.StoreId] = p
			}
		}
		for _, g := range r.store.Segments(p.start, p.end) {
			rows += g.Rows + g.DeltaRows
		}
	}
	return followers, rows
}

// sendColumns sends a gateway's announcement, if there is one, and the columns in use.
func (r *replicas) sendColumns(ctx context.Context, store uint64, p partRange, schema *tipb.DAGRequest, c sentColumns) error {
	scan, _, _, err := scanOf(p.space, c.columns)
	if err != nil {
		return err
	}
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
		if err := r.e.opts.Announce(ctx, store, req); err != nil {
			return err
		}
	}
	return nil
}
