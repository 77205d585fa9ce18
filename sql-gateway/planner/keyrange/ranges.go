package keyrange

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// AppendRanges appends the ranges of the keys that begin with pre and satisfy r, which has bounds. exact is that of Between.
func (f Form) AppendRanges(list []kvclient.KeyRange, pre []byte, r Restriction) (_ []kvclient.KeyRange, exact bool) {
	if column.IsGeometry(f.Type) {
		return f.appendWindowRanges(list, pre, r), false
	}
	if f.Suffix {
		pre = append(slices.Clip(pre), datum.FlagInt)
	}
	if f.Bare && scalar.IsUnsigned(f.Type) {
		return f.appendUnsignedRanges(list, pre, r.Bounds)
	}
	rest, ok, exact := f.Between(pre, r.Bounds)
	if !ok {
		return list, exact
	}
	var excluded [][]byte
	for _, pt := range r.Except {
		excluded, _ = f.AppendKeys(excluded, pre, pt) // unknown keys stay in the ranges
	}
	slices.SortFunc(excluded, bytes.Compare)
	for _, key := range excluded {
		if bytes.Compare(key, rest.Start) >= 0 && bytes.Compare(key, rest.End) < 0 {
			list, rest.Start = appendRange(list, rest.Start, key), tablekey.PrefixNext(key)
		}
	}
	return appendRange(list, rest.Start, rest.End), exact
}

// appendRange appends a range unless it is empty. A nil end is unbounded.
func appendRange(list []kvclient.KeyRange, start, end []byte) []kvclient.KeyRange {
	if end != nil && bytes.Compare(start, end) >= 0 {
		return list
	}
	return append(list, kvclient.KeyRange{Start: start, End: end})
}

// appendUnsignedRanges is AppendRanges for an unsigned handle. Keys store it as a signed number, so that the values from 2^63 on
// precede the others.
func (f Form) appendUnsignedRanges(list []kvclient.KeyRange, pre []byte, bounds []*scalar.Expr) ([]kvclient.KeyRange, bool) {
	r, ok, exact := Form{Type: f.Type}.Between(nil, bounds)
	if !ok {
		return list, exact
	}
	handleKey := func(unsigned []byte) []byte { return slices.Concat(pre, []byte{unsigned[1] ^ 0x80}, unsigned[2:]) }
	appendHalf := func(start, end, keysEnd []byte) {
		if bytes.Compare(r.Start, start) > 0 {
			start = r.Start
		}
		if r.End != nil && bytes.Compare(r.End, end) < 0 {
			end, keysEnd = r.End, handleKey(r.End)
		}
		if bytes.Compare(start, end) < 0 {
			list = append(list, kvclient.KeyRange{Start: handleKey(start), End: keysEnd})
		}
	}
	appendHalf(uintKey(0), []byte{datum.FlagUint, 0x80}, tablekey.PrefixNext(pre))
	if f.Type.Tp == column.TypeLongLong {
		appendHalf(uintKey(1<<63), []byte{datum.FlagUint + 1}, handleKey(uintKey(0)))
	}
	return list, exact
}
