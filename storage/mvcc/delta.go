package mvcc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/crlib/crbytes"
)

// Delta is a long value that is stored as its difference from an older value of the key, its base. An update of a few columns
// beside a large blob thus logs, replicates and compacts a few bytes. Its form is
//
//	varuint(start_ts of the base), then for each part of the value: varuint(n), n new bytes, varuint(offset), varuint(length)
//
// where offset and length select the bytes of the base that follow the new ones.
//
// The base is a whole value in CFDefault, so a read applies one delta at most. It is the value that the key's previous put has or
// uses. The puts that share a base are therefore consecutive, and garbage collection deletes the base with the last of them.
type Delta []byte

const (
	// deltaShare and deltaBytesMax bound a delta: to an eighth of the value, and to what a write record can hold without slowing
	// scans.
	deltaShare    = 8
	deltaBytesMax = 32 << 10
	// deltaGrowthMax is how many times as long as its base a value may be.
	deltaGrowthMax = 2
	// anchorBytes is the length of the substrings by which NewDelta finds its place in the base again after a difference.
	anchorBytes = 32
)

// NewDelta returns the difference of value from base, which was written at baseTS. It returns nil if they differ too much.
func NewDelta(baseTS uint64, base, value []byte) Delta {
	if len(value) > deltaGrowthMax*len(base) {
		return nil
	}
	budget := min(len(value)/deltaShare, deltaBytesMax)
	d := binary.AppendUvarint(nil, baseTS)
	for from := 0; len(value) > 0; {
		n, offset, length := nextMatch(base, from, value, budget-len(d))
		if len(d)+n > budget {
			return nil
		}
		d = append(binary.AppendUvarint(d, uint64(n)), value[:n]...)
		d = binary.AppendUvarint(binary.AppendUvarint(d, uint64(offset)), uint64(length))
		value, from = value[n+length:], offset+length
	}
	return d
}

// nextMatch finds a substring that begins at value[n] and at base[offset], near base[from]. It probes value at growing distances up
// to reach, so that unrelated values are rejected quickly. If there is none, n is the length of value.
func nextMatch(base []byte, from int, value []byte, reach int) (n, offset, length int) {
	for ; n <= reach && n+anchorBytes <= len(value); n = max(n+anchorBytes/4, min(2*n, reach)) {
		anchor := value[n : n+anchorBytes]
		if offset = indexNear(base, anchor, from, 2*reach+anchorBytes); offset < 0 {
			continue
		}
		for n > 0 && offset > 0 && value[n-1] == base[offset-1] {
			n, offset = n-1, offset-1
		}
		return n, offset, crbytes.CommonPrefix(value[n:], base[offset:])
	}
	return len(value), 0, 0
}

// indexNear returns the position of anchor in the window after base[from], or else in the one before it, or -1.
func indexNear(base, anchor []byte, from, window int) int {
	if i := bytes.Index(base[from:min(from+window, len(base))], anchor); i >= 0 {
		return from + i
	}
	start := max(from-window, 0)
	if i := bytes.Index(base[start:from], anchor); i >= 0 {
		return start + i
	}
	return -1
}

// BaseTS returns the start timestamp under which CFDefault has the base.
func (d Delta) BaseTS() uint64 {
	ts, _ := binary.Uvarint(d)
	return ts
}

// Apply appends the value to dst.
func (d Delta) Apply(dst, base []byte) ([]byte, error) {
	size := 0
	if err := d.each(base, func(part []byte) { size += len(part) }); err != nil {
		return nil, err
	}
	if size > deltaGrowthMax*len(base) {
		return nil, fmt.Errorf("%w: delta of %d bytes on a base of %d", ErrCorrupt, size, len(base))
	}
	dst = slices.Grow(dst, size)
	err := d.each(base, func(part []byte) { dst = append(dst, part...) })
	return dst, err
}

// each visits the parts of the value in order.
func (d Delta) each(base []byte, visit func([]byte)) error {
	p := parts{b: d}
	for p.varuint(); len(p.b) > 0; {
		visit(p.bytes(p.varuint()))
		offset, length := p.varuint(), p.varuint()
		if offset > uint64(len(base)) || length > uint64(len(base))-offset {
			p.fail("delta reaches beyond its base")
			break
		}
		visit(base[offset : offset+length])
	}
	return p.err
}

func appendDeltaPart(dst []byte, d Delta) []byte {
	if d == nil {
		return dst
	}
	return append(binary.AppendUvarint(append(dst, 'B'), uint64(len(d))), d...)
}
