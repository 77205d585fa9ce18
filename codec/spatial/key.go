package spatial

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// A spatial index has one entry for each row, whose key is a cell of a loose quadtree in Z-order.
//
// Coordinates have no fixed range, so there is a tree for each power of two. Shell s is the square from -2^s to 2^s with a grid of
// 2^48 by 2^48 leaves. It has the shapes whose greatest absolute coordinate is at least 2^(s-1) and less than 2^s.
//
// A shape within one leaf has the key of that leaf. Any other has the key of a cell that holds its lower left corner and is larger
// than the shape, so it reaches at most into the next cell to the right and above. Only every second level has shapes, because a
// search reads up to four cells of each level above the size of its window. Shapes that are large for their shell are kept apart.
// They are the only ones that can reach further in than the next shell.
//
//	shell u16 | Z-order of the cell's lower left leaf, 96 bits | level u8 | bounding box, 4 × u8, unless the cell is a leaf
//
// The keys of a cell and its descendants are therefore contiguous. The box is in 128ths of the cell, and lets a search discard most
// entries without reading their rows. Keys are computed with exact operations only, so all processors agree on them.
const (
	leafLevel       = 48
	firstShapeLevel = 3
	lastShapeLevel  = 31
	boxBits         = 7

	minShell   = -1074 // has only the origin
	largeShape = 1 << 15

	cellKeyLen = 15
)

// cellKey is a key without its box.
type cellKey [cellKeyLen]byte

// gridBox is a closed rectangle of leaves.
type gridBox struct{ minX, minY, maxX, maxY uint64 }

func (b gridBox) intersects(o gridBox) bool {
	return b.minX <= o.maxX && o.minX <= b.maxX && b.minY <= o.maxY && o.minY <= b.maxY
}

func (b gridBox) covers(o gridBox) bool {
	return b.minX <= o.minX && o.maxX <= b.maxX && b.minY <= o.minY && o.maxY <= b.maxY
}

func shellOf(magnitude float64) int {
	if magnitude == 0 {
		return minShell
	}
	_, exponent := math.Frexp(magnitude)
	return exponent
}

// onGrid maps b to the leaves of a shell. The mapping is monotonic, so boxes that intersect still do.
func (b Box) onGrid(shell int) gridBox {
	const half = 1 << (leafLevel - 1)
	leaf := func(v float64) uint64 {
		return uint64(min(max(math.Floor(math.Ldexp(v, leafLevel-1-shell)), -half), half-1) + half)
	}
	return gridBox{leaf(b.MinX), leaf(b.MinY), leaf(b.MaxX), leaf(b.MaxY)}
}

// cell is a node of the quadtree of a shell. x and y are those of its lower left leaf.
type cell struct {
	shell, level int
	x, y         uint64
}

// side returns the length of a cell's side at a level, in leaves.
func side(level int) uint64 { return 1 << (leafLevel - level) }

func (c cell) key() (k cellKey) {
	const halfBits = leafLevel / 2
	high, low := interleave(c.x>>halfBits, c.y>>halfBits), interleave(c.x&(1<<halfBits-1), c.y&(1<<halfBits-1))
	binary.BigEndian.PutUint64(k[6:], low) // the next line overwrites its two zero bytes
	binary.BigEndian.PutUint64(k[:], uint64(c.shell-minShell)<<leafLevel|high)
	k[cellKeyLen-1] = byte(c.level)
	return k
}

// largeKey returns the key of the large shapes of a shell.
func largeKey(shell int) cellKey { return cell{shell: shell + largeShape}.key() }

// cellOf reverses cell.key and largeKey.
func cellOf(key []byte) cell {
	const halfBits, mask = leafLevel / 2, 1<<leafLevel - 1
	high, low := binary.BigEndian.Uint64(key), binary.BigEndian.Uint64(key[6:])&mask
	return cell{
		shell: int(high>>leafLevel&^largeShape) + minShell, level: int(key[cellKeyLen-1]),
		x: evenBits(high&mask)<<halfBits | evenBits(low), y: evenBits(high&mask>>1)<<halfBits | evenBits(low>>1),
	}
}

// bitGroups are the masks that select every second group of 1, 2, 4 ... bits.
var bitGroups = [...]uint64{
	0x5555555555555555, 0x3333333333333333, 0x0f0f0f0f0f0f0f0f, 0x00ff00ff00ff00ff, 0x0000ffff0000ffff, 0x00000000ffffffff,
}

// interleave puts x at the even bits and y at the odd ones. Both have at most 32 bits.
func interleave(x, y uint64) uint64 {
	for i := len(bitGroups) - 2; i >= 0; i-- {
		x, y = (x|x<<(1<<i))&bitGroups[i], (y|y<<(1<<i))&bitGroups[i]
	}
	return x | y<<1
}

func evenBits(z uint64) uint64 {
	z &= bitGroups[0]
	for i := range len(bitGroups) - 1 {
		z = (z | z>>(1<<i)) & bitGroups[i+1]
	}
	return z
}

// AppendIndexKey appends the key of a stored value in a spatial index. That of an empty collection is empty, and in no window.
func AppendIndexKey(dst, data []byte) ([]byte, error) {
	v, ok := Parse(data)
	switch {
	case !ok:
		return nil, ErrNoGeometry()
	case v.IsEmpty():
		return dst, nil
	}
	return appendBoxKey(dst, v.bounds), nil
}

func appendBoxKey(dst []byte, b Box) []byte {
	shell := shellOf(b.magnitude())
	g := b.onGrid(shell)
	extent := max(g.maxX-g.minX, g.maxY-g.minY)
	if extent == 0 {
		key := cell{shell, leafLevel, g.minX, g.minY}.key()
		return append(dst, key[:]...)
	}
	c, key := cell{shell: shell}, largeKey(shell)
	if level := min(leafLevel-bits.Len64(extent), lastShapeLevel); level >= firstShapeLevel {
		c.level = level - (level-firstShapeLevel)%2
		c.x, c.y = g.minX&^(side(c.level)-1), g.minY&^(side(c.level)-1)
		key = c.key()
	}
	unit := side(c.level + boxBits)
	return append(append(dst, key[:]...),
		byte((g.minX-c.x)/unit), byte((g.minY-c.y)/unit), byte((g.maxX-c.x)/unit), byte((g.maxY-c.y)/unit))
}

// boxOfKey returns the shell of an index key, and leaves that include those of its shape. ok is false if it is no such key.
func boxOfKey(key []byte) (shell int, _ gridBox, ok bool) {
	if len(key) < cellKeyLen {
		return 0, gridBox{}, false
	}
	c, box := cellOf(key), key[cellKeyLen:]
	if len(box) != 4 || c.level > lastShapeLevel {
		return c.shell, gridBox{c.x, c.y, c.x, c.y}, len(box) == 0
	}
	unit := side(c.level + boxBits)
	at := func(corner uint64, i int) uint64 { return corner + uint64(box[i])*unit }
	return c.shell, gridBox{at(c.x, 0), at(c.y, 1), at(c.x, 2) + unit - 1, at(c.y, 3) + unit - 1}, true
}
