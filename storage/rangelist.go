package storage

import "github.com/pingcap/kvproto/pkg/kvrpcpb"

// HeldRange is a range lock that a transaction holds, as OpListRanges reports it.
type HeldRange struct {
	Txn        uint64 // start timestamp
	Start, End []byte
	Mode       RangeMode
}

// Info encodes the lock for the response to OpListRanges.
func (h HeldRange) Info() *kvrpcpb.LockInfo {
	return &kvrpcpb.LockInfo{LockType: OpLockRanges, LockVersion: h.Txn, Key: h.Start, PrimaryLock: h.End, TxnSize: uint64(h.Mode)}
}

// HeldRangeOf is the inverse of HeldRange.Info.
func HeldRangeOf(info *kvrpcpb.LockInfo) HeldRange {
	return HeldRange{Txn: info.LockVersion, Start: info.Key, End: info.PrimaryLock, Mode: RangeMode(info.TxnSize) & rangeModes}
}
