package spatial

import (
	"errors"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/peterstace/simplefeatures/rtree"
)

func segmentBox(p, q geom.XY) rtree.Box {
	return rtree.Box{MinX: min(p.X, q.X), MinY: min(p.Y, q.Y), MaxX: max(p.X, q.X), MaxY: max(p.Y, q.Y)}
}

var errEnough = errors.New("spatial: enough records")

// search calls visit with the records whose boxes intersect a box, until it returns false. It reports whether it has visited all.
func search(tree *rtree.RTree, box rtree.Box, visit func(record int) bool) bool {
	return tree.RangeSearch(box, func(record int) error {
		if !visit(record) {
			return errEnough
		}
		return nil
	}) == nil
}

// eachIntersectingPair calls visit with the indexes i < k of boxes that intersect, until it returns false.
func eachIntersectingPair(boxes []rtree.Box, visit func(i, k int) bool) {
	items := make([]rtree.BulkItem, len(boxes))
	for i, box := range boxes {
		items[i] = rtree.BulkItem{Box: box, RecordID: i}
	}
	tree := rtree.BulkLoad(items)
	for i, box := range boxes {
		if !search(tree, box, func(k int) bool { return k <= i || visit(i, k) }) {
			return
		}
	}
}
