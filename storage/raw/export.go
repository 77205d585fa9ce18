package raw

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/rawvalue"
	"github.com/scree-db/scree/storage"
)

// exportBytes is the size at which an export response is ended.
const exportBytes = 4 << 20

var errOneRange = &refusal{errors.New(rawvalue.ExportName + " requires exactly one range")}

// Coprocessor serves the RawCoprocessor RPC, which TiKV uses to call plugins. It has the built-in export plugin.
func (s *Service) Coprocessor(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (*kvrpcpb.RawCoprocessorResponse, error) {
	resp := &kvrpcpb.RawCoprocessorResponse{}
	if req.CoprName != rawvalue.ExportName {
		resp.Error = fmt.Sprintf("No registered coprocessor with name '%s'", req.CoprName)
		return resp, nil
	}
	pairs, err := s.export(ctx, req)
	if resp.Error, err = text(err); err != nil || resp.Error != "" {
		return resp, err
	}
	resp.Data, err = (&kvrpcpb.RawScanResponse{Kvs: pairs}).Marshal()
	return resp, err
}

// export scans a range for a backup. The request's data names the column family. The values are in the format of package rawvalue,
// which includes the expiry time. The result is a prefix of the range; an empty result means that no pairs are left.
func (s *Service) export(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) ([]*kvrpcpb.KvPair, error) {
	cf, err := s.admit(req.Context, string(req.Data))
	if err != nil {
		return nil, err
	}
	if len(req.Ranges) != 1 {
		return nil, errOneRange
	}
	start, end := req.Ranges[0].GetStartKey(), req.Ranges[0].GetEndKey()
	if err := s.checkRange(start, end); err != nil {
		return nil, &refusal{err}
	}
	var pairs []*kvrpcpb.KvPair
	size, now := 0, s.now()
	o := storage.IterOptions{CF: cf, Lower: s.bound(start), Upper: s.bound(end), NoFillCache: true}
	region, readOpts := regionOf(req.Context), readOptionsOf(req.Context)
	err = s.walkStored(ctx, region, readOpts, o, false, func(stored, storedVal []byte) (more bool, err error) {
		val, ttl, live, err := s.userValue(storedVal, now)
		if err != nil || !live {
			return err == nil, err
		}
		key, err := s.userKey(nil, stored)
		if err != nil {
			return false, err
		}
		expiry := uint64(0)
		if ttl > 0 {
			expiry = now + ttl
		}
		pairs = append(pairs, &kvrpcpb.KvPair{Key: key, Value: rawvalue.Append(nil, val, expiry)})
		size += len(key) + len(val)
		return size < exportBytes, nil
	})
	return pairs, err
}
