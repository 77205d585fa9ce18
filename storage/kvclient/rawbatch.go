package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

const (
	// rawKeysMax and rawBytesMax limit the size of one batch request.
	rawKeysMax  = 1024
	rawBytesMax = 1 << 20
)

// eachKey groups keys by region and runs do on the groups concurrently. It regroups and retries the keys of regions that have
// changed.
func (r *Raw) eachKey(
	ctx context.Context, bo *Backoff, keys [][]byte, do func(context.Context, Store, *Region, [][]byte) (*errorpb.Error, error),
) error {
	if r.invalid != nil {
		return r.invalid
	}
	return r.eachRegion(ctx, bo, keys, rawKeysMax, func(ctx context.Context, bo *Backoff, b batch) error {
		done, err := r.sendTo(ctx, bo, b.region, func(st Store, reg *Region) (*errorpb.Error, error) { return do(ctx, st, reg, b.keys) })
		if err != nil || done {
			return unavailable(b.keys[0], err)
		}
		return r.eachKey(ctx, bo, b.keys, do)
	})
}

// keys returns the stored forms of user keys, sorted and without duplicates.
func (r *Raw) keys(keys [][]byte) [][]byte {
	own := make([][]byte, len(keys))
	for i, k := range keys {
		own[i] = r.key(k)
	}
	return sortedSet(own)
}

// BatchGet returns the values of keys. Keys that do not exist are absent from the map.
func (r *Raw) BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error) {
	var mu sync.Mutex
	out := make(map[string][]byte, len(keys))
	bo := r.newBackoff(r.router.opts.ReadBudget)
	err := r.eachKey(ctx, bo, r.keys(keys), func(ctx context.Context, st Store, reg *Region, keys [][]byte) (*errorpb.Error, error) {
		resp, err := st.RawBatchGet(ctx, &kvrpcpb.RawBatchGetRequest{Context: r.context(reg), Cf: r.opts.ColumnFamily, Keys: keys})
		if err != nil || resp.RegionError != nil {
			return resp.GetRegionError(), err
		}
		if err := pairsError(resp.Pairs); err != nil {
			return nil, permanent{err}
		}
		mu.Lock()
		defer mu.Unlock()
		for _, p := range resp.Pairs {
			out[string(r.userKey(p.Key))] = nonNil(p.Value)
		}
		return nil, nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// pairsError returns the error of a response that has no error field. The store reports it in the first pair.
func pairsError(pairs []*kvrpcpb.KvPair) error {
	if len(pairs) == 0 || pairs[0].Error == nil {
		return nil
	}
	return keyError(pairs[0].Error)
}

// BatchPut writes pairs. If a key occurs more than once, the last pair wins. BatchPut is not atomic: after an error any subset of
// the pairs may have been written.
func (r *Raw) BatchPut(ctx context.Context, pairs []Pair) error {
	byKey := make(map[string]*Pair, len(pairs))
	keys := make([][]byte, len(pairs))
	for i := range pairs {
		keys[i] = r.key(pairs[i].Key)
		byKey[string(keys[i])] = &pairs[i]
	}
	bo, keys := r.newBackoff(r.router.opts.WriteBudget), sortedSet(keys)
	return r.eachKey(ctx, bo, keys, func(ctx context.Context, st Store, reg *Region, keys [][]byte) (*errorpb.Error, error) {
		for len(keys) > 0 {
			req := &kvrpcpb.RawBatchPutRequest{Context: r.writeContext(reg), Cf: r.opts.ColumnFamily, ForCas: r.opts.Atomic}
			for size := 0; len(keys) > 0 && size < rawBytesMax; keys = keys[1:] {
				p := byKey[string(keys[0])]
				req.Pairs = append(req.Pairs, &kvrpcpb.KvPair{Key: keys[0], Value: p.Value})
				req.Ttls = append(req.Ttls, seconds(p.TTL))
				size += len(keys[0]) + len(p.Value)
			}
			resp, err := st.RawBatchPut(ctx, req)
			if stop, err := rawErrors(resp, err); stop != nil || err != nil {
				return stop, err
			}
		}
		return nil, nil
	})
}

// rawErrors returns the region error or other error of a raw request. An error message in the response is permanent.
func rawErrors[R rawResponse](resp R, err error) (*errorpb.Error, error) {
	switch {
	case err != nil:
		return nil, err
	case resp.GetError() != "":
		return nil, permanent{errors.New(resp.GetError())}
	}
	return resp.GetRegionError(), nil
}

// BatchDelete removes keys, ignoring those that do not exist. It is not atomic: after an error some keys may remain.
func (r *Raw) BatchDelete(ctx context.Context, keys [][]byte) error {
	bo := r.newBackoff(r.router.opts.WriteBudget)
	return r.eachKey(ctx, bo, r.keys(keys), func(ctx context.Context, st Store, reg *Region, keys [][]byte) (*errorpb.Error, error) {
		resp, err := st.RawBatchDelete(ctx, &kvrpcpb.RawBatchDeleteRequest{
			Context: r.context(reg), Cf: r.opts.ColumnFamily, ForCas: r.opts.Atomic, Keys: keys,
		})
		return rawErrors(resp, err)
	})
}

// Scan returns an iterator over kr in ascending key order, or descending if reverse is set. It does not read a snapshot: concurrent
// writes may or may not be seen.
func (r *Raw) Scan(ctx context.Context, kr KeyRange, reverse bool) Iterator {
	it := &rawScanner{r: r, ctx: ctx, bo: r.newBackoff(r.router.opts.ReadBudget)}
	it.pages = newPages(r.keyRange(kr), reverse, it.fetch)
	return it
}

type rawScanner struct {
	pages
	r   *Raw
	ctx context.Context
	bo  *Backoff
}

func (it *rawScanner) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = it.pages.Next()
	if !ok {
		return nil, nil, false, err
	}
	return it.r.userKey(key), nonNil(val), true, nil
}

func (it *rawScanner) fetch() error {
	if it.r.invalid != nil {
		return it.r.invalid
	}
	var part KeyRange
	var resp *kvrpcpb.RawScanResponse
	err := it.sendFront(it.ctx, it.bo, it.r.regions, it.r, func(st Store, reg *Region) (*errorpb.Error, error) {
		part = it.rest.intersect(reg.Range)
		req := &kvrpcpb.RawScanRequest{
			Context: it.r.context(reg), Cf: it.r.opts.ColumnFamily, StartKey: part.Start, EndKey: part.End, Limit: it.limit,
		}
		if it.reverse {
			req.StartKey, req.EndKey, req.Reverse = part.End, part.Start, true
		}
		var err error
		resp, err = st.RawScan(it.ctx, req)
		return resp.GetRegionError(), err
	})
	if err == nil {
		err = pairsError(resp.Kvs)
	}
	if err == nil {
		it.take(part, resp.Kvs, len(resp.Kvs) < int(it.limit))
	}
	return err
}

var _ Iterator = (*rawScanner)(nil)

// sortedSet returns keys sorted and without duplicates. It does not modify its argument.
func sortedSet(keys [][]byte) [][]byte {
	if len(keys) < 2 {
		return keys
	}
	keys = slices.Clone(keys)
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}
