package kvclient

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/rawvalue"
)

// APIVersion detects the cluster's API version. It probes a store with each version in turn, because a store accepts requests
// marked with its own version.
func (c *Client) APIVersion(ctx context.Context) (kvrpcpb.APIVersion, error) {
	key := []byte{'r', 0, 0, 0} // valid in all API versions
	for _, version := range []kvrpcpb.APIVersion{kvrpcpb.APIVersion_V1TTL, kvrpcpb.APIVersion_V2} {
		r := c.Raw(RawOptions{API: version})
		resp, err := sendRaw(ctx, r, r.router.opts.ReadBudget, key, func(st Store, reg *Region) (*kvrpcpb.RawGetResponse, error) {
			rpc := reg.Context()
			rpc.ApiVersion = version
			return st.RawGet(ctx, &kvrpcpb.RawGetRequest{Context: rpc, Key: key})
		})
		if err != nil || resp.Error == "" {
			return version, err
		}
		if !strings.HasPrefix(resp.Error, "Api version") {
			return 0, errors.New(resp.Error)
		}
	}
	return kvrpcpb.APIVersion_V1, nil
}

// Export iterates over kr like a forward Scan. The values are in the format of package rawvalue, which includes the expiry time.
func (r *Raw) Export(ctx context.Context, kr KeyRange) Iterator {
	it := &exporter{r: r, ctx: ctx, bo: r.newBackoff(r.router.opts.ReadBudget)}
	it.pages = newPages(r.keyRange(kr), false, it.fetch)
	return it
}

type exporter struct {
	pages
	r   *Raw
	ctx context.Context
	bo  *Backoff
}

var _ Iterator = (*exporter)(nil)

func (it *exporter) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = it.pages.Next()
	if !ok {
		return nil, nil, false, err
	}
	return it.r.userKey(key), val, true, nil
}

func (it *exporter) fetch() error {
	if it.r.invalid != nil {
		return it.r.invalid
	}
	var part KeyRange
	var resp *kvrpcpb.RawCoprocessorResponse
	err := it.sendFront(it.ctx, it.bo, it.r.regions, it.r, func(st Store, reg *Region) (*errorpb.Error, error) {
		part = it.rest.intersect(reg.Range)
		var err error
		resp, err = st.RawCoprocessor(it.ctx, &kvrpcpb.RawCoprocessorRequest{
			Context: it.r.context(reg), CoprName: rawvalue.ExportName, Data: []byte(it.r.opts.ColumnFamily),
			Ranges: []*kvrpcpb.KeyRange{{StartKey: part.Start, EndKey: part.End}},
		})
		return resp.GetRegionError(), err
	})
	switch {
	case err != nil:
		return err
	case resp.Error != "":
		return errors.New(resp.Error)
	}
	page := new(kvrpcpb.RawScanResponse)
	if err := page.Unmarshal(resp.Data); err != nil {
		return err
	}
	it.take(part, page.Kvs, len(page.Kvs) == 0)
	return nil
}

// Parts splits kr at region boundaries and returns the parts in key order.
func (r *Raw) Parts(ctx context.Context, kr KeyRange) (parts []KeyRange, err error) {
	if r.invalid != nil {
		return nil, r.invalid
	}
	bo := r.newBackoff(r.router.opts.ReadBudget)
	for rest := r.keyRange(kr); ; {
		reg, err := r.regions.locateFirst(ctx, bo, rest)
		if err != nil {
			return nil, err
		}
		part := rest.intersect(reg.Range)
		last := len(part.End) == 0 || bytes.Equal(part.End, rest.End)
		own := KeyRange{Start: r.userKey(part.Start)}
		if !last || len(kr.End) > 0 {
			own.End = r.userKey(part.End)
		}
		if parts = append(parts, own); last {
			return parts, nil
		}
		rest.Start = part.End
	}
}
