package kvutil

import (
	"bytes"

	"github.com/scree-db/scree/storage/kvclient"
)

// Subtract returns the parts of ranges that are in none of holes, in the order of ranges. Holes must have an end.
func Subtract(ranges, holes []kvclient.KeyRange) []kvclient.KeyRange {
	for _, hole := range holes {
		var rest []kvclient.KeyRange
		for _, r := range ranges {
			endsAfter := func(key []byte) bool { return len(r.End) == 0 || bytes.Compare(key, r.End) < 0 }
			if !endsAfter(hole.Start) || bytes.Compare(hole.End, r.Start) <= 0 {
				rest = append(rest, r)
				continue
			}
			if bytes.Compare(r.Start, hole.Start) < 0 {
				rest = append(rest, kvclient.KeyRange{Start: r.Start, End: hole.Start})
			}
			if endsAfter(hole.End) {
				rest = append(rest, kvclient.KeyRange{Start: hole.End, End: r.End})
			}
		}
		ranges = rest
	}
	return ranges
}
