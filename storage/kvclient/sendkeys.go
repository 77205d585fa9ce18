package kvclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// sendKeys is one request about keys of a region.
type sendKeys func(context.Context, Store, *Region, [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error)

// sendKeys runs do for ascending keys by region until each got through.
func (c *Client) sendKeys(ctx context.Context, bo *Backoff, keys [][]byte, do sendKeys) error {
	return c.sendKeysBy(ctx, bo, keys, commitKeysMax, do)
}

// sendKeysBy is sendKeys with at most limit keys in a request.
func (c *Client) sendKeysBy(ctx context.Context, bo *Backoff, keys [][]byte, limit int, do sendKeys) error {
	var each func(context.Context, *Backoff, batch) error
	each = func(ctx context.Context, bo *Backoff, b batch) error {
		var refused *kvrpcpb.KeyError
		done, err := c.sendTo(ctx, bo, b.region, func(st Store, r *Region) (regionErr *errorpb.Error, err error) {
			regionErr, refused, err = do(ctx, st, r, b.keys)
			return regionErr, err
		})
		switch {
		case err != nil:
			return err
		case !done:
			return c.eachRegion(ctx, bo, b.keys, limit, each)
		case refused != nil:
			return keyError(refused)
		}
		return nil
	}
	if len(keys) == 0 {
		return nil
	}
	return c.eachRegion(ctx, bo, keys, limit, each)
}

// rollbackRequest is the request that rolls back prewritten keys.
func rollbackRequest(startTS uint64) sendKeys {
	return func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		resp, err := st.KvBatchRollback(ctx, &kvrpcpb.BatchRollbackRequest{Context: r.Context(), StartVersion: startTS, Keys: keys})
		return resp.GetRegionError(), resp.GetError(), err
	}
}

// backgroundCommitRequest is the request that turns the locks of a committed transaction into versions.
func backgroundCommitRequest(startTS, commitTS uint64, priority kvrpcpb.CommandPri) sendKeys {
	return func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		req := &kvrpcpb.CommitRequest{Context: r.Context(), StartVersion: startTS, Keys: keys, CommitVersion: commitTS}
		req.Context.Priority, req.Context.RequestSource = priority, storage.BackgroundCommitSource
		resp, err := st.KvCommit(ctx, req)
		return resp.GetRegionError(), resp.GetError(), err
	}
}
