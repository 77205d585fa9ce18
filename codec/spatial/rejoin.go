package spatial

import (
	"math"

	"github.com/peterstace/simplefeatures/geom"
)

// An overlay of the library cuts a line wherever something meets it, and between the segments that two lines share. MySQL cuts it
// only where a part is missing, so the type of the result and the number of its parts would differ.

// rejoined joins the lines of an overlay of g and h that continue each other, unless they are parts of different lines.
func rejoined(lines geom.MultiLineString, g, h geom.Geometry) geom.MultiLineString {
	pieces := lines.Dump()
	if len(pieces) < 2 {
		return lines
	}
	isStart, isEnd, isVertex := map[geom.XY]bool{}, map[geom.XY]bool{}, map[geom.XY]bool{}
	for _, operand := range []geom.Geometry{g, h} {
		if own, ok := operand.AsMultiLineString(); ok {
			for _, line := range own.Dump() {
				isStart[line.Coordinates().GetXY(0)], isEnd[lastOf(line)] = true, true
			}
			eachSegment(operand, func(p, q geom.XY) { isVertex[p], isVertex[q] = true, true })
			break
		}
	}
	var out []geom.LineString
	var path []float64
	for i, piece := range pieces {
		points, from := piece.Coordinates(), 0
		if len(path) > 0 {
			from = 1
			joint, before := points.GetXY(0), geom.XY{X: path[len(path)-4], Y: path[len(path)-3]}
			if !isVertex[joint] && isStraight(before, joint, points.GetXY(1)) {
				path = path[:len(path)-2]
			}
		}
		for k := from; k < points.Length(); k++ {
			path = append(path, points.GetXY(k).X, points.GetXY(k).Y)
		}
		if end := lastOf(piece); i+1 == len(pieces) || isEnd[end] && isStart[end] || pieces[i+1].Coordinates().GetXY(0) != end {
			out, path = append(out, lineThrough(path...)), nil
		}
	}
	return geom.NewMultiLineString(out)
}

func lastOf(line geom.LineString) geom.XY {
	points := line.Coordinates()
	return points.GetXY(points.Length() - 1)
}

// isStraight reports whether q is on the way from p to r, but for the rounding of its coordinates.
func isStraight(p, q, r geom.XY) bool {
	const tolerance = 0x1p-48
	magnitude := max(math.Abs(p.X), math.Abs(p.Y), math.Abs(r.X), math.Abs(r.Y))
	return q.Sub(p).Dot(r.Sub(q)) > 0 && math.Abs(r.Sub(p).Cross(q.Sub(p))) <= tolerance*magnitude*r.Sub(p).Length()
}
