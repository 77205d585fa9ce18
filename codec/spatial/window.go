package spatial

import (
	"bytes"
	"math"

	"github.com/pingcap/tipb/go-tipb"
)

// Window is the rectangle in which a spatial index is searched. It finds the keys of all shapes whose bounding boxes intersect it,
// and some others. It is not safe for concurrent use.
type Window struct {
	box        Box
	pointsOnly bool // the index has no other shapes

	// grid is box on the grid of shell, for the last key that MayMatch has seen.
	shell int
	grid  gridBox
}

// IsSearchable reports whether an index on a column of this type can be searched. Keys have the bounds of the coordinates, which
// are those of a shape only in a plane.
func IsSearchable(ft *tipb.FieldType) bool {
	srid, _ := SRIDOf(ft)
	return isPlanar(srid) || srid == WGS84 && KindOf(ft) == Point
}

// WindowOf returns the window for the values of a column of type ft whose rectangles intersect that of a stored value. It returns
// nil if every row must be read, also so that the predicate reports what is wrong with the value.
func WindowOf(data []byte, ft *tipb.FieldType) *Window {
	v, ok := Parse(data)
	if !ok {
		return nil
	}
	box, err := v.MBR()
	srid, isFixed := SRIDOf(ft)
	switch {
	case err != nil, v.IsEmpty(), isFixed && srid != v.SRID():
		return nil
	case v.SRID() == WGS84 && (KindOf(ft) != Point || !box.isInterior()):
		return nil
	}
	return newWindow(box, KindOf(ft) == Point)
}

func newWindow(box Box, pointsOnly bool) *Window {
	return &Window{box: box, pointsOnly: pointsOnly, grid: box.onGrid(0)}
}

// Box returns the rectangle.
func (w *Window) Box() Box { return w.box }

// MayMatch reports whether the shape that has an index key may intersect the window.
func (w *Window) MayMatch(key []byte) bool {
	shell, box, ok := boxOfKey(key)
	if shell != w.shell {
		w.shell, w.grid = shell, w.box.onGrid(shell)
	}
	return !ok || w.grid.intersects(box)
}

// KeyRange is the keys from Start up to End, which is excluded.
type KeyRange struct{ Start, End [cellKeyLen]byte }

// A window is covered by about compactCells cells. One that is long and narrow gets up to maxCells, until they have at most
// maxWaste times its area. A range costs a seek, and an entry outside the window far less.
const (
	compactCells = 9
	maxCells     = 512
	maxWaste     = 8
)

// Ranges returns ascending and disjoint ranges that have the keys of all shapes in the window.
func (w *Window) Ranges() []KeyRange {
	b := w.box
	innermost := shellOf(max(b.MinX, b.MinY, -b.MaxX, -b.MaxY, 0))
	outermost := shellOf(b.magnitude())
	c := covering{pointsOnly: w.pointsOnly}
	// A level in the outermost shell has cells of the same size as the level before it in the next shell inside.
	depth := coveringLevel(b.onGrid(outermost))
	whole := max(outermost-depth, minShell) // this shell and those inside it are no larger than one cell
	if innermost <= whole {
		c.add(cell{shell: innermost}.key(), cell{shell: whole + 1}.key())
	}
	last := outermost
	if !w.pointsOnly {
		last++
	}
	for shell := max(innermost, whole+1); shell <= last; shell++ {
		c.window, c.depth = b.onGrid(shell), min(depth+shell-outermost, leafLevel)
		c.descend(cell{shell: shell})
	}
	if !w.pointsOnly {
		c.add(largeKey(innermost), cellKey{math.MaxUint8})
	}
	return c.ranges
}

// coveringLevel returns the level of the cells that cover a window.
func coveringLevel(b gridBox) int {
	cells := func(level int) float64 {
		return float64(b.maxX/side(level)-b.minX/side(level)+1) * float64(b.maxY/side(level)-b.minY/side(level)+1)
	}
	area := cells(leafLevel)
	for level := range leafLevel {
		isTight := cells(level)*float64(side(level))*float64(side(level)) <= maxWaste*area
		if next := cells(level + 1); next > maxCells || next > compactCells && isTight {
			return level
		}
	}
	return leafLevel
}

// covering collects key ranges in ascending order.
type covering struct {
	pointsOnly bool
	window     gridBox // in the current shell
	depth      int     // the level at which cells of the current shell are no longer divided
	ranges     []KeyRange
}

// innerShells are the leaves of a shell in which no coordinate is large enough for it.
var innerShells = gridBox{side(2) + 1, side(2) + 1, 3*side(2) - 1, 3*side(2) - 1}

// descend adds the keys of a cell and its descendants whose shapes can intersect the window.
func (c *covering) descend(at cell) {
	size := side(at.level)
	own := gridBox{at.x, at.y, at.x + size - 1, at.y + size - 1}
	reach, shapeLevel := own, max(at.level|1, firstShapeLevel) // the levels with shapes are odd
	hasShapes := !c.pointsOnly && shapeLevel <= lastShapeLevel
	if hasShapes {
		reach.maxX, reach.maxY = own.maxX+side(shapeLevel), own.maxY+side(shapeLevel)
	}
	if !reach.intersects(c.window) || innerShells.covers(reach) {
		return
	}
	// The range starts before the keys of ancestors with the same corner. They are added in any case.
	start := cell{shell: at.shell, x: at.x, y: at.y}.key()
	if at.level >= c.depth || c.window.covers(own) {
		c.add(start, nextLeaf(cell{shell: at.shell, x: own.maxX, y: own.maxY}.key()))
		return
	}
	if hasShapes && at.level == shapeLevel {
		c.add(start, cell{at.shell, at.level + 1, at.x, at.y}.key())
	}
	for quadrant := range uint64(4) {
		c.descend(cell{at.shell, at.level + 1, at.x + quadrant&1*size/2, at.y + quadrant>>1*size/2})
	}
}

// nextLeaf returns the least key of the leaf that follows that of k, whose level is 0.
func nextLeaf(k cellKey) cellKey {
	for i := cellKeyLen - 2; ; i-- {
		if k[i]++; k[i] != 0 {
			return k
		}
	}
}

// add appends a range that ends after all earlier ones.
func (c *covering) add(start, end cellKey) {
	if n := len(c.ranges); n > 0 && bytes.Compare(start[:], c.ranges[n-1].End[:]) <= 0 {
		c.ranges[n-1].End = end
		return
	}
	c.ranges = append(c.ranges, KeyRange{start, end})
}
