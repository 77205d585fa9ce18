package kvclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
)

// Split cuts regions at the given user keys and returns once the stores serve the new ones.
func (c *Client) Split(ctx context.Context, keys [][]byte) error {
	_, _, err := c.SplitRegions(ctx, keys)
	return err
}

// splitKeysMax bounds the keys at which one request splits a region.
const splitKeysMax = 256

// SplitRegions is Split, and returns the ids of the regions that have a key at one of their bounds. made is how many there were not before.
func (c *Client) SplitRegions(ctx context.Context, keys [][]byte) (regions []uint64, made int, err error) {
	keys = slices.Clone(keys)
	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)
	for len(keys) > 0 {
		var parts []*metapb.Region
		var refusals []*kvrpcpb.KeyError
		n := 0
		err := c.send(ctx, c.newBackoff(c.opts.WriteBudget), keys[0], func(st Store, r *Region) (*errorpb.Error, error) {
			n = 1
			for n < min(len(keys), splitKeysMax) && r.Range.contains(keys[n]) {
				n++
			}
			if parts = []*metapb.Region{r.Meta}; n == 1 && bytes.Equal(r.Range.Start, keys[0]) {
				return nil, nil
			}
			resp, err := st.SplitRegion(ctx, &kvrpcpb.SplitRegionRequest{Context: r.Context(), SplitKeys: keys[:n]})
			if err == nil && resp.RegionError == nil {
				parts, refusals = resp.Regions, resp.Errors
				c.regions.drop(r)
			}
			return resp.GetRegionError(), err
		})
		if err == nil && len(refusals) > 0 {
			err = keyError(refusals[0])
		}
		if err != nil {
			return regions, made, fmt.Errorf("split at %x: %w", keys[0], err)
		}
		made += len(parts) - 1
		for _, p := range parts {
			if !slices.Contains(regions, p.Id) {
				regions = append(regions, p.Id)
			}
		}
		keys = keys[n:]
	}
	return regions, made, nil
}

// DeleteRange removes all versions of all keys in r: for ranges that nobody reads any more, such as a dropped table's. If
// transactions have written keys both inside and outside r, call ResolvePrimariesIn first.
func (c *Client) DeleteRange(ctx context.Context, r KeyRange) error {
	for rest := r; ; {
		bo := c.newBackoff(c.opts.WriteBudget)
		var part KeyRange
		var resp *kvrpcpb.DeleteRangeResponse
		err := c.send(ctx, bo, rest.Start, func(st Store, reg *Region) (*errorpb.Error, error) {
			part = rest.intersect(reg.Range)
			var err error
			resp, err = st.KvDeleteRange(ctx, &kvrpcpb.DeleteRangeRequest{Context: reg.Context(), StartKey: part.Start, EndKey: part.End})
			return resp.GetRegionError(), err
		})
		if err == nil && resp.Error != "" {
			err = errors.New(resp.Error)
		}
		if err != nil {
			return fmt.Errorf("delete range [%x, %x): %w", part.Start, part.End, err)
		}
		if len(part.End) == 0 || bytes.Equal(part.End, r.End) {
			return nil
		}
		rest.Start = part.End
	}
}

// Do runs one request of the caller's own against key's region: for tools and tests that speak to stores themselves. f
// returns the response's region error, on which it is called again.
func (c *Client) Do(ctx context.Context, key []byte, f func(Store, *kvrpcpb.Context) (*errorpb.Error, error)) error {
	return c.send(ctx, c.newBackoff(c.opts.WriteBudget), key, func(st Store, r *Region) (*errorpb.Error, error) {
		return f(st, r.Context())
	})
}
