package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
)

// RangeMode is a set of modes in which a transaction locks a key range. docs/internals/range-locks.md has the design.
type RangeMode uint8

// The modes. An exclusive lock on a key counts as a RangeIntent on it, and a shared one as RangeShared.
const (
	// RangeIntent announces writes in the range. Intents are compatible with each other.
	RangeIntent RangeMode = 1 << iota
	// RangeShared keeps other transactions from changing the range.
	RangeShared
	// RangeExclusive also keeps them from locking it.
	RangeExclusive

	// RangeSearch has the modes that protect a read.
	RangeSearch = RangeShared | RangeExclusive
	rangeModes  = RangeIntent | RangeSearch
)

// Conflicts returns the modes that another transaction must not hold beside m.
func (m RangeMode) Conflicts() (modes RangeMode) {
	if m&RangeIntent != 0 {
		modes |= RangeSearch
	}
	if m&RangeShared != 0 {
		modes |= RangeIntent | RangeExclusive
	}
	if m&RangeExclusive != 0 {
		modes |= rangeModes
	}
	return modes
}

// IsPoint reports whether a range of user keys has only its start.
func (r ReadRange) IsPoint() bool {
	return len(r.End) == len(r.Start)+1 && r.End[len(r.Start)] == 0 && bytes.HasPrefix(r.End, r.Start)
}

// These mutations extend KvPessimisticLock for range locks. Stores that do not know them refuse the request. All mutations of a
// request have the same operation, and ascending, disjoint and bounded ranges within its region; see RangeMutations.
//
// A request waits like one for keys, and returns the locks in its way if it times out. A range lock among these has the type
// OpLockRanges. It has no primary key: the store removes it when its lock_ttl, which counts from the request, has passed.
const (
	// OpLockRanges locks all ranges or none. If one has changed since its timestamp, the locks stay and a conflict is returned.
	OpLockRanges kvrpcpb.Op = 1100 + iota
	// OpCheckRanges is OpLockRanges without keeping the locks. Later commits in the ranges are above for_update_ts.
	OpCheckRanges
	// OpUnlockRanges removes the given modes from the transaction's locks.
	OpUnlockRanges
	// OpRenewRanges extends the life of all range locks that the transaction has in the store, and OpReleaseRanges removes them for
	// good. Both need the region and the ranges only for SetLeaderCheck.
	OpRenewRanges
	OpReleaseRanges
	// OpListRanges returns a page of the granted locks within its first range as errors; see HeldRange. They are ordered by
	// transaction and key, and begin at the key primary_lock of the transaction start_version. The last page is empty.
	OpListRanges
	// OpConfirmKeys returns TxnNotFound unless the transaction has a lock on the key with which each range begins, or has lost that in
	// a crash without harm. The mode RangeShared marks a shared lock.
	OpConfirmKeys
	// OpGrantedRanges is no request of its own, but may follow the mutations of OpLockRanges. It names the locks that the
	// transaction has been granted within those ranges. They get the check of Uninterrupted, as the new locks would hide their loss.
	OpGrantedRanges
)

// Uninterrupted is a flag in the pessimistic actions of a prewrite. The transaction must not commit if it has lost a lock, and
// another one may have had a conflicting lock since. The abort message then begins with LockInterrupted.
const (
	Uninterrupted   kvrpcpb.PrewriteRequest_PessimisticAction = 1 << 8
	LockInterrupted                                           = "LockInterrupted"
)

// SetUninterruptedCheck gives OpCheckRanges the condition of Uninterrupted, in a field that has no other use there.
func SetUninterruptedCheck(req *kvrpcpb.PessimisticLockRequest, on bool) { req.CheckExistence = on }

// IsUninterruptedCheck returns the value of SetUninterruptedCheck.
func IsUninterruptedCheck(req *kvrpcpb.PessimisticLockRequest) bool { return req.CheckExistence }

// Lapsed is a flag beside Uninterrupted. A store may have dropped a range lock of the transaction while it still led the region,
// so the grants of its successor do not show all conflicts.
const Lapsed kvrpcpb.PrewriteRequest_PessimisticAction = 1 << 9

// NeverLocked is a flag beside Uninterrupted. The transaction has had neither a lock nor an intent on this key.
const NeverLocked kvrpcpb.PrewriteRequest_PessimisticAction = 1 << 10

// SetUninterruptedUpgrade marks the request for a key that the transaction shares. It gets the check of Uninterrupted, because
// the new lock would hide the loss of the shared one from the commit.
func SetUninterruptedUpgrade(mu *kvrpcpb.Mutation) { mu.Value = []byte(upgradeMark) }

// IsUninterruptedUpgrade reports whether SetUninterruptedUpgrade has marked a mutation.
func IsUninterruptedUpgrade(mu *kvrpcpb.Mutation) bool { return string(mu.Value) == upgradeMark }

const upgradeMark = "upgrade"

// SetLapsedCheck is SetUninterruptedCheck for Lapsed.
func SetLapsedCheck(req *kvrpcpb.PessimisticLockRequest, on bool) { req.LockOnlyIfExists = on }

// IsLapsedCheck returns the value of SetLapsedCheck.
func IsLapsedCheck(req *kvrpcpb.PessimisticLockRequest) bool { return req.LockOnlyIfExists }

// SetLeaderCheck has OpUnlockRanges, OpRenewRanges or OpReleaseRanges return a region error if another store may have or get the
// locks in its ranges. The operation takes effect on this store nevertheless. Each range lies in one region, and the first in that
// of the request.
func SetLeaderCheck(req *kvrpcpb.PessimisticLockRequest) { req.ReturnValues = true }

// HasLeaderCheck reports whether SetLeaderCheck has marked a request.
func HasLeaderCheck(req *kvrpcpb.PessimisticLockRequest) bool { return req.ReturnValues }

// SetNotKept marks the response to OpLockRanges of a store that has granted the locks without keeping them.
func SetNotKept(resp *kvrpcpb.PessimisticLockResponse) { resp.NotFounds = []bool{true} }

// IsNotKept reports whether SetNotKept has marked a response.
func IsNotKept(resp *kvrpcpb.PessimisticLockResponse) bool { return len(resp.NotFounds) > 0 }

// EscalateRange widens a bounded range to the records or the index of the table that it begins in. Other ranges stay as they are.
func EscalateRange(start, end []byte) (lower, upper []byte) {
	n := tablekey.IndexPrefixLen
	if len(start) >= tablekey.RecordPrefixLen && start[tablekey.RecordPrefixLen-1] == 'r' {
		n = tablekey.RecordPrefixLen
	}
	if len(start) < n || start[0] != 't' {
		return start, end
	}
	return start[:n:n], MaxKey(tablekey.PrefixNext(start[:n]), end)
}

// IsRangeOp reports whether op is an operation on range locks.
func IsRangeOp(op kvrpcpb.Op) bool { return op >= OpLockRanges && op <= OpGrantedRanges }

// rangeHeaderLen is the length of the mode and the timestamp, which precede the end of a range in a mutation's value.
const rangeHeaderLen = 1 + 8

// RangeMutations encodes an operation on ranges. The key of a mutation is the start of its range.
func RangeMutations(op kvrpcpb.Op, ranges []ReadRange) []*kvrpcpb.Mutation {
	size := 0
	for _, r := range ranges {
		size += rangeHeaderLen + len(r.End)
	}
	all, list, values := make([]kvrpcpb.Mutation, len(ranges)), make([]*kvrpcpb.Mutation, len(ranges)), make([]byte, 0, size)
	for i, r := range ranges {
		from := len(values)
		values = append(binary.BigEndian.AppendUint64(append(values, byte(r.Mode)), r.TS), r.End...)
		all[i] = kvrpcpb.Mutation{Op: op, Key: r.Start, Value: values[from:len(values):len(values)]}
		list[i] = &all[i]
	}
	return list
}

// ErrMalformedRanges is the error of ParseRanges.
var ErrMalformedRanges = errors.New("range locks: want one operation on ascending, disjoint and bounded ranges with valid modes")

// ParseRangeRequest returns the ranges of a request, and those of its OpGrantedRanges.
func ParseRangeRequest(mutations []*kvrpcpb.Mutation) (ranges, granted []ReadRange, err error) {
	if i := slices.IndexFunc(mutations, func(mu *kvrpcpb.Mutation) bool { return mu.GetOp() == OpGrantedRanges }); i >= 0 {
		if granted, err = ParseRanges(mutations[i:]); err != nil || mutations[0].GetOp() != OpLockRanges {
			return nil, nil, ErrMalformedRanges
		}
		mutations = mutations[:i]
	}
	ranges, err = ParseRanges(mutations)
	return ranges, granted, err
}

// ParseRanges is the inverse of RangeMutations. The ranges alias the mutations.
func ParseRanges(mutations []*kvrpcpb.Mutation) ([]ReadRange, error) {
	ranges := make([]ReadRange, len(mutations))
	for i, mu := range mutations {
		val := mu.GetValue()
		if len(val) < rangeHeaderLen || !IsRangeOp(mu.Op) || mu.Op != mutations[0].Op {
			return nil, ErrMalformedRanges
		}
		r := ReadRange{Start: mu.Key, End: val[rangeHeaderLen:], Mode: RangeMode(val[0]), TS: binary.BigEndian.Uint64(val[1:])}
		if r.Mode == 0 || r.Mode > rangeModes || bytes.Compare(r.Start, r.End) >= 0 ||
			i > 0 && bytes.Compare(ranges[i-1].End, r.Start) > 0 {
			return nil, ErrMalformedRanges
		}
		ranges[i] = r
	}
	return ranges, nil
}
