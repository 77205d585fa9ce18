package kvservice

import (
	"bytes"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/server/hotspot"
)

// recordLoad adds a request to the load statistics of its region, if the request accesses keys.
func (s *Service) recordLoad(c *command, req, resp any) {
	if s.d.Load == nil {
		return
	}
	size, ok := hotspot.Measure(req, resp)
	if !ok {
		return
	}
	size.Region, size.IsWrite = req.(request).GetContext().GetRegionId(), c.access == writes
	sample := s.d.Load.Record(size)
	if sample == nil {
		return
	}
	first, last := keyBounds(req, resp)
	if len(first) == 0 {
		return
	}
	encode := func(key []byte) []byte { return memcmp.AppendBytes(nil, key) }
	if s.d.API == kvrpcpb.APIVersion_V1TTL || s.d.API == kvrpcpb.APIVersion_V1 && (!c.transactional || isRawSelect(req)) {
		encode = bytes.Clone
	}
	sample.First, sample.Last = encode(first), encode(last)
	if prewrite, ok := req.(*kvrpcpb.PrewriteRequest); ok {
		sample.OnePhase = prewrite.TryOnePc
	}
	sample.Keep()
}

// keyBounds returns the smallest and the largest key that a request accesses. They are empty if the keys are unknown.
func keyBounds(req, resp any) (first, last []byte) {
	add := func(key []byte) {
		if first == nil || bytes.Compare(key, first) < 0 {
			first = key
		}
		if bytes.Compare(key, last) > 0 {
			last = key
		}
	}
	switch r := req.(type) {
	case interface{ GetKey() []byte }:
		add(r.GetKey())
	case interface{ GetKeys() [][]byte }:
		for _, k := range r.GetKeys() {
			add(k)
		}
	case interface{ GetMutations() []*kvrpcpb.Mutation }:
		for _, m := range r.GetMutations() {
			add(m.GetKey())
		}
	case *copb.Request:
		for _, kr := range r.Ranges {
			add(kr.Start)
			add(kr.End)
		}
	case interface{ GetPairs() []*kvrpcpb.KvPair }:
		for _, p := range r.GetPairs() {
			add(p.GetKey())
		}
	default:
		pairs, _ := hotspot.PairsOf(resp)
		for _, p := range pairs {
			add(p.GetKey())
		}
	}
	return first, last
}

// recordStreamLoad is recordLoad for a stream. The regions of a batch get equal shares of what it has read.
func (s *Service) recordStreamLoad(req *copb.Request, resp *copb.Response) {
	if scan, n := resp.GetExecDetailsV2().GetScanDetailV2(), uint64(len(req.Tasks)+1); scan != nil && n > 1 {
		resp = &copb.Response{ExecDetailsV2: &kvrpcpb.ExecDetailsV2{ScanDetailV2: &kvrpcpb.ScanDetailV2{
			ProcessedVersions: scan.ProcessedVersions / n, ProcessedVersionsSize: scan.ProcessedVersionsSize / n,
		}}}
		for _, t := range req.Tasks {
			s.recordLoad(coprocessorCommand, &copb.Request{Context: &kvrpcpb.Context{RegionId: t.RegionId}, Ranges: t.Ranges}, resp)
		}
	}
	s.recordLoad(coprocessorCommand, req, resp)
}
