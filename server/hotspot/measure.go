package hotspot

import (
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// Measure returns how many keys and bytes a request read or wrote. ok is false for a request that accesses no keys.
func Measure(req, resp any) (a Access, ok bool) {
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
		pairs, ok = PairsOf(resp)
		a.Keys, a.Bytes = len(pairs), pairBytes(pairs)
		return a, ok
	}
	return a, true
}

// PairsOf returns the key-value pairs of a response. ok is false if the response type has none.
func PairsOf(resp any) (pairs []*kvrpcpb.KvPair, ok bool) {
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
