package access

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
)

// RecordsMost is the maximum number of records that are read with point gets instead of a range scan.
const RecordsMost = 64

// RowsMost returns an upper bound on the rows of a path that has point values for all columns of the record key: the number of
// value combinations. ok is false for other paths, and if there are too many combinations.
func (p *Path) RowsMost() (n int, ok bool) {
	if p.Index != nil || len(p.Parts) != len(KeyColumns(p.Table, nil)) {
		return 0, false
	}
	n = 1
	for _, step := range p.Steps() {
		if step.Points == nil || n > keyrange.PointsMax {
			return 0, false
		}
		n *= len(step.Points)
	}
	return n, true
}

// Records returns the sorted record keys of a path that has a few point values for each column of the record key. ok is false for
// other paths, if a value has no key encoding, and if the keys do not determine their partitions.
func (p *Path) Records() (keys [][]byte, ok bool) {
	if p.Index != nil {
		return nil, false
	}
	return p.points()
}

// EntryKeys is Records for a unique index of an unpartitioned table: it returns one index key per row. ok is also false if a value
// is NULL, because a unique index may contain NULL several times.
func (p *Path) EntryKeys() (keys [][]byte, ok bool) {
	if p.Index == nil || !p.Index.Unique || p.Pruning != nil || p.allowsNull() {
		return nil, false
	}
	return p.points()
}

// allowsNull reports whether NULL is among the point values of a part.
func (p *Path) allowsNull() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return slices.Contains(part.Points, nil) })
}

// points returns the sorted, distinct keys of a path that has point values for all key columns. ok is false for other paths, and if
// there are more than RecordsMost keys.
func (p *Path) points() (keys [][]byte, ok bool) {
	if len(p.Parts) != len(KeyColumns(p.Table, p.Index)) {
		return nil, false
	}
	keys = [][]byte{p.KeyPrefix()}
	for _, step := range p.Steps() {
		if step.Points == nil || len(keys)*len(step.Points) > RecordsMost {
			return nil, false
		}
		if keys, ok = step.extend(keys, p.Form); !ok {
			return nil, false
		}
	}
	if p.Pruning != nil {
		if keys, ok = p.placeAll(keys); !ok {
			return nil, false
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), true
}
