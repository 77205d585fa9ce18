package columnar

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sort"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
)

// The key column maps keys to row positions. A block of it omits the prefix that all its keys share. If the keys differ only in
// their last eight bytes, as those of integer handles do, it stores these as big-endian numbers, which pack into a few bytes.
// Otherwise it stores the suffixes as strings.
const numberBytes = 8

// keyEncoder converts keys to a block of the key column. It reuses its memory.
type keyEncoder struct{ numbers, strings column.Builder }

// convert returns the column of ascending keys, and the length of the omitted prefix.
func (e *keyEncoder) convert(keys *kvbatch.Strings) (a arrow.Array, kind column.Kind, prefix int) {
	first, last := keys.At(0), keys.At(keys.Len()-1)
	for prefix < min(len(first), len(last)) && first[prefix] == last[prefix] {
		prefix++
	}
	numeric := len(first) >= numberBytes && prefix >= len(first)-numberBytes
	for i := 0; numeric && i < keys.Len(); i++ {
		numeric = keys.Ends[i+1]-keys.Ends[i] == len(first)
	}
	if numeric {
		prefix, e.numbers.Kind = len(first)-numberBytes, column.Uint64
		e.numbers.Reset()
		for i := range keys.Len() {
			e.numbers.AppendUint64(binary.BigEndian.Uint64(keys.At(i)[prefix:]))
		}
		return e.numbers.Array(), column.Uint64, prefix
	}
	e.strings.Kind = column.Bytes
	e.strings.Reset()
	for i := range keys.Len() {
		e.strings.AppendBytes(keys.At(i)[prefix:])
	}
	return e.strings.Array(), column.Bytes, prefix
}

// keyBlock is a decoded block of the key column. Exactly one of packed, numbers and strings is set.
type keyBlock struct {
	rows    int
	prefix  []byte
	packed  *column.Packed
	numbers []uint64
	strings *array.Binary
}

// keyBlock loads the keys of a block. The result is valid until buf is used again.
func (b *base) keyBlock(cache *cache, block int, fill bool, buf *column.Buffer) (keyBlock, error) {
	raw, err := b.keys.load(cache, block, fill, nil)
	if err != nil {
		return keyBlock{}, err
	}
	info := b.blocks.Blocks[block]
	a, err := b.keys.decode(raw, blockKind(raw), info.Rows, buf)
	if err != nil {
		return keyBlock{}, err
	}
	k := keyBlock{rows: int(info.Rows), prefix: b.blocks.firstKey(block)[:info.Prefix]}
	switch a := a.(type) {
	case *column.Packed:
		k.packed = a
	case *array.Uint64:
		k.numbers = a.Uint64Values()
	case *array.Binary:
		k.strings = a
	default:
		return keyBlock{}, fmt.Errorf("%w: keys of type %T in %s", ErrDamaged, a, b.keys.file.name)
	}
	return k, nil
}

func (k *keyBlock) number(row int) uint64 {
	p := k.packed
	if p == nil {
		return k.numbers[row]
	}
	var n uint64
	switch p.Width {
	case 1:
		n = uint64(p.Numbers[row])
	case 2:
		n = uint64(binary.LittleEndian.Uint16(p.Numbers[2*row:]))
	case 4:
		n = uint64(binary.LittleEndian.Uint32(p.Numbers[4*row:]))
	}
	return p.Base + n<<p.Shift
}

func (k *keyBlock) appendKey(dst []byte, row int) []byte {
	dst = append(dst, k.prefix...)
	if k.strings != nil {
		return append(dst, k.strings.Value(row)...)
	}
	return binary.BigEndian.AppendUint64(dst, k.number(row))
}

// search returns the first row whose key is not less than key, and whether the two are equal.
func (k *keyBlock) search(key []byte) (row int, found bool) {
	suffix, ok := bytes.CutPrefix(key, k.prefix)
	switch {
	case !ok && bytes.Compare(key, k.prefix) < 0:
		return 0, false
	case !ok:
		return k.rows, false
	case k.strings != nil:
		return sort.Find(k.rows, func(i int) int { return bytes.Compare(suffix, k.strings.Value(i)) })
	}
	var padded [numberBytes]byte
	copy(padded[:], suffix)
	want := binary.BigEndian.Uint64(padded[:])
	row = sort.Search(k.rows, func(i int) bool { return k.number(i) >= want })
	switch {
	case row == k.rows || k.number(row) != want || len(suffix) < numberBytes:
		return row, false
	case len(suffix) > numberBytes:
		return row + 1, false
	}
	return row, true
}
