package kvservice

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/tikvpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage/txn"
)

// deleteRange serves KvDeleteRange.
func (s *Service) deleteRange(ctx context.Context, req *kvrpcpb.DeleteRangeRequest) (resp *kvrpcpb.DeleteRangeResponse, err error) {
	if req.NotifyOnly {
		return s.d.Txn.DeleteRange(ctx, req)
	}
	err = s.d.History.Around(ctx, tablekey.Range{Start: req.StartKey, End: req.EndKey}, func() (err error) {
		resp, err = s.d.Txn.DeleteRange(ctx, req)
		return err
	})
	return resp, err
}

const (
	// destroyPatience is how long UnsafeDestroyRange tries a region that has no working leader, and destroyRetry how often.
	destroyPatience = 10 * time.Second
	destroyRetry    = 100 * time.Millisecond
	// forwardedSource marks an UnsafeDestroyRange that a follower sends to the leader of one region.
	forwardedSource = "scree_forwarded"
)

// unsafeDestroyRange serves UnsafeDestroyRange: all versions and locks of a range go, without regard to transactions, and
// so do raw pairs with keys in it.
//
// Clients send it to every store, and a store succeeds only if the range is deleted in every region that it has a replica of. The
// leader deletes it by replication: a deletion behind its back would come undone when the log is replayed, or leave replicas that
// differ. A follower cannot count on the client's request to the leader, which may have come before the election.
func (s *Service) unsafeDestroyRange(ctx context.Context, req *kvrpcpb.UnsafeDestroyRangeRequest) (*kvrpcpb.UnsafeDestroyRangeResponse, error) {
	var err error
	switch {
	case len(req.EndKey) > 0 && bytes.Compare(req.StartKey, req.EndKey) >= 0:
	case req.Context.GetRequestSource() == forwardedSource:
		err = s.destroyAsLeader(ctx, req)
	default:
		err = s.destroyInAllRegions(ctx, req.StartKey, req.EndKey)
	}
	if err != nil && ctx.Err() == nil {
		return &kvrpcpb.UnsafeDestroyRangeResponse{Error: err.Error()}, nil
	}
	return &kvrpcpb.UnsafeDestroyRangeResponse{}, ctx.Err()
}

// regionVersion identifies a region with its bounds.
type regionVersion struct{ id, version uint64 }

// destroyInAllRegions lists the regions again after each failure, because one may have split or moved.
func (s *Service) destroyInAllRegions(ctx context.Context, start, end []byte) error {
	done := map[regionVersion]bool{}
	for deadline := time.Now().Add(destroyPatience); ; {
		before := len(done)
		err := s.destroyInRest(ctx, start, end, done)
		if len(done) > before {
			deadline = time.Now().Add(destroyPatience)
		}
		if err == nil || time.Now().After(deadline) || clock.Sleep(ctx, destroyRetry) != nil {
			return err
		}
	}
}

// destroyInRest deletes the range in the regions that are not done, up to the first that fails.
func (s *Service) destroyInRest(ctx context.Context, start, end []byte, done map[regionVersion]bool) error {
	for _, r := range s.d.Splitter.Regions() {
		id := regionVersion{r.Region.GetId(), r.Region.GetRegionEpoch().GetVersion()}
		if r.Region == nil || done[id] || !overlaps(r.Region, start, end) && !s.d.Raw.Overlaps(r.Region, start, end) {
			continue
		}
		if err := s.destroyInRegion(ctx, &r, start, end); err != nil {
			return fmt.Errorf("region %d: %w", id.id, err)
		}
		done[id] = true
	}
	return nil
}

func (s *Service) destroyInRegion(ctx context.Context, r *raftstore.RegionStatus, start, end []byte) error {
	ctx, cancel := context.WithTimeout(ctx, destroyPatience)
	defer cancel()
	req := &kvrpcpb.UnsafeDestroyRangeRequest{StartKey: start, EndKey: end, Context: &kvrpcpb.Context{
		RegionId: r.Region.Id, RegionEpoch: r.Region.RegionEpoch, RequestSource: forwardedSource,
	}}
	switch {
	case r.IsLeader:
		return s.destroyAsLeader(ctx, req)
	case r.Leader == nil:
		return errors.New("it has no leader")
	}
	conn, err := s.d.Peer(ctx, r.Leader.StoreId)
	if err != nil {
		return err
	}
	resp, err := tikvpb.NewTikvClient(conn).UnsafeDestroyRange(ctx, req)
	if err == nil && resp.Error != "" {
		err = errors.New(resp.Error)
	}
	if err != nil {
		return fmt.Errorf("its leader on store %d: %w", r.Leader.StoreId, err)
	}
	return nil
}

// destroyAsLeader deletes the part of a range that is in the region of the request's context.
func (s *Service) destroyAsLeader(ctx context.Context, req *kvrpcpb.UnsafeDestroyRangeRequest) error {
	if err := s.d.Raw.Destroy(ctx, txn.RegionOf(req.Context), req.StartKey, req.EndKey); err != nil {
		return err
	}
	_, err := s.deleteRange(ctx, &kvrpcpb.DeleteRangeRequest{Context: req.Context, StartKey: req.StartKey, EndKey: req.EndKey})
	return err
}

// overlaps says whether a region has keys of a range of user keys.
func overlaps(r *metapb.Region, start, end []byte) bool {
	return (len(r.EndKey) == 0 || bytes.Compare(memcmp.AppendBytes(nil, start), r.EndKey) < 0) &&
		(len(end) == 0 || bytes.Compare(r.StartKey, memcmp.AppendBytes(nil, end)) < 0)
}
