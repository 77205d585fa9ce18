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
	size, ok := measure(req, resp)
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

// measure returns how many keys and bytes a request read or wrote. ok is false for a request that accesses no keys.
func measure(req, resp any) (a hotspot.Access, ok bool) {
	switch r := req.(type) {
	case *kvrpcpb.GetRequest:
		a.Keys, a.Bytes = 1, len(r.Key)+len(resp.(*kvrpcpb.GetResponse).GetValue())
	case *kvrpcpb.RawGetRequest:
		a.Keys, a.Bytes = 1, len(r.Key)+len(resp.(*kvrpcpb.RawGetResponse).GetValue())
	case *kvrpcpb.RawPutRequest:
		a.Keys, a.Bytes = 1, len(r.Key)+len(r.Value)
	case *kvrpcpb.RawDeleteRequest:
		a.Keys, a.Bytes = 1, len(r.Key)
	case *kvrpcpb.RawCASRequest:
		a.Keys, a.Bytes = 1, len(r.Key)+len(r.Value)
	case *kvrpcpb.RawBatchPutRequest:
		a.Keys, a.Bytes = len(r.Pairs), pairBytes(r.Pairs)
	case *kvrpcpb.RawBatchDeleteRequest:
		a.Keys, a.Bytes = len(r.Keys), keyBytes(r.Keys)
	case *kvrpcpb.PrewriteRequest:
		a.Keys, a.Bytes = len(r.Mutations), mutationBytes(r.Mutations)
	case *kvrpcpb.FlushRequest:
		a.Keys, a.Bytes = len(r.Mutations), mutationBytes(r.Mutations)
	case *kvrpcpb.PessimisticLockRequest:
		a.Keys, a.Bytes = len(r.Mutations), mutationBytes(r.Mutations)
	case *kvrpcpb.CommitRequest:
		a.Keys, a.Bytes = len(r.Keys), keyBytes(r.Keys)
	case *copb.Request:
		scan := resp.(*copb.Response).GetExecDetailsV2().GetScanDetailV2()
		a.Keys, a.Bytes = int(scan.GetProcessedVersions()), int(scan.GetProcessedVersionsSize())
	default:
		var pairs []*kvrpcpb.KvPair
		pairs, ok = pairsOf(resp)
		a.Keys, a.Bytes = len(pairs), pairBytes(pairs)
		return a, ok
	}
	return a, true
}

// pairsOf returns the key-value pairs of a response. ok is false if the response type has none.
func pairsOf(resp any) (pairs []*kvrpcpb.KvPair, ok bool) {
	switch r := resp.(type) {
	case interface{ GetPairs() []*kvrpcpb.KvPair }:
		return r.GetPairs(), true
	case interface{ GetKvs() []*kvrpcpb.KvPair }:
		return r.GetKvs(), true
	}
	return nil, false
}

func pairBytes(pairs []*kvrpcpb.KvPair) (n int) {
	for _, p := range pairs {
		n += len(p.GetKey()) + len(p.GetValue())
	}
	return n
}

func keyBytes(keys [][]byte) (n int) {
	for _, k := range keys {
		n += len(k)
	}
	return n
}

func mutationBytes(mutations []*kvrpcpb.Mutation) (n int) {
	for _, m := range mutations {
		n += len(m.GetKey()) + len(m.GetValue())
	}
	return n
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
		pairs, _ := pairsOf(resp)
		for _, p := range pairs {
			add(p.GetKey())
		}
	}
	return first, last
}
