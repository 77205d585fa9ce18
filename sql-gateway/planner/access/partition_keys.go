package access

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Spread maps key ranges with the logical table ID to ranges in the partitions that may contain them. The result is sorted and
// disjoint.
func (p *Path) Spread(ranges []kvclient.KeyRange) []kvclient.KeyRange {
	if p.Pruning == nil {
		return SortRanges(ranges)
	}
	marked := p.Pruning.marked()
	located := p.locator()
	var out []kvclient.KeyRange
	for _, r := range ranges {
		// a wider range may be merged from adjacent keys
		if at, ok := located(r.Start); ok && bytes.Equal(r.End, tablekey.PrefixNext(r.Start)) {
			if at >= 0 && marked[at] {
				out = append(out, p.inPartition(r, at))
			}
			continue
		}
		for at, m := range marked {
			if m {
				out = append(out, p.inPartition(r, at))
			}
		}
	}
	return SortRanges(out)
}

// inPartition returns r with the physical table ID of the partition at index at.
func (p *Path) inPartition(r kvclient.KeyRange, at int) kvclient.KeyRange {
	id := p.Table.Partitioning.Partitions[at].ID
	return kvclient.KeyRange{Start: inTable(r.Start, id), End: inTable(r.End, id)}
}

// inTable returns a copy of key with another table ID.
func inTable(key []byte, id int64) []byte {
	out := tablekey.AppendTablePrefix(make([]byte, 0, len(key)), id)
	return append(out, key[tablekey.TablePrefixLen:]...)
}

// placeAll returns record keys with the physical table IDs of their partitions. It omits keys that belong to no partition that is
// read. ok is false if no key remains, or if a key does not determine its partition and pruning has not left exactly one.
func (p *Path) placeAll(keys [][]byte) (out [][]byte, ok bool) {
	located, marked := p.locator(), p.Pruning.marked()
	for _, key := range keys {
		at, ok := located(key)
		if !ok {
			if count(marked) != 1 {
				return nil, false
			}
			at = slices.Index(marked, true)
		}
		if at >= 0 && marked[at] {
			out = append(out, inTable(key, p.Table.Partitioning.Partitions[at].ID))
		}
	}
	return out, len(out) > 0
}

// locator returns a function that finds the partition of a key of the path. Its result at is -1 if no partition accepts the key. ok
// is false unless the key contains all partitioning columns and the table is partitioned by plain columns.
func (p *Path) locator() func(key []byte) (at int, ok bool) {
	t := p.Table
	never := func([]byte) (int, bool) { return 0, false }
	if t.Partitioning.Function != "" || p.isLossy() {
		return never
	}
	var positions []int
	for _, off := range t.PartitionColumns() {
		i := slices.IndexFunc(p.Parts, func(part Part) bool { return part.offset == off && part.IsPoint() })
		if i < 0 {
			return never
		}
		positions = append(positions, i)
	}
	prefix := len(p.KeyPrefix())
	return func(key []byte) (int, bool) {
		columns, ok := p.splitKey(key[prefix:])
		if !ok {
			return 0, false
		}
		var partition []byte
		for _, i := range positions {
			partition = append(partition, columns[i]...)
		}
		return t.Locate(partition), true
	}
}

// splitKey splits key, without its prefix, into one value per part of the path, each in ascending key encoding. ok is false if the
// key has fewer values.
func (p *Path) splitKey(key []byte) (list [][]byte, ok bool) {
	if p.IntHandle() {
		v, _, err := memcmp.DecodeInt64(key)
		if err != nil {
			return nil, false
		}
		d := datum.NewInt64(v)
		if scalar.IsUnsigned(p.PartType(p.Parts[0])) {
			d = datum.NewUint64(uint64(v))
		}
		one, err := datum.AppendKey(nil, d, p.PartType(p.Parts[0]))
		return [][]byte{one}, err == nil
	}
	for range p.Parts {
		if len(key) == 0 {
			return nil, false
		}
		one, rest, err := datum.AppendAscending(nil, key)
		if err != nil {
			return nil, false
		}
		list, key = append(list, one), rest
	}
	return list, true
}

// ByTable groups sorted ranges by their physical table.
func ByTable(ranges []kvclient.KeyRange) (out [][]kvclient.KeyRange) {
	for len(ranges) > 0 {
		id, n := ranges[0].Start[:tablekey.TablePrefixLen], 1
		for n < len(ranges) && bytes.HasPrefix(ranges[n].Start, id) {
			n++
		}
		out, ranges = append(out, ranges[:n:n]), ranges[n:]
	}
	return out
}
