package compress

import (
	"math/bits"

	"github.com/scree-db/scree/internal/simd"
)

// The schemes of integers. Sequences in brackets are compressed in turn, with the schemes that are not in use above them.
// Arithmetic is modulo the size of the type.
const (
	// width, base, factor, numbers; see frame
	intPacked byte = iota
	// start, step, [increments]: each value is the previous one, or start, plus step plus its increment
	intDelta
	// count, [values], [lengths: uint16]
	intRuns
	// count, [entries], [codes: uint16]
	intDictionary
	// count, [all values, with any in place of the exceptions], [positions of the exceptions: uint16], [exceptions]
	intExceptions
	intSchemes
)

// schemeSet has a bit for each scheme.
type schemeSet uint8

const allSchemes schemeSet = 1<<intSchemes - 1

func (s schemeSet) has(scheme byte) bool          { return s>>scheme&1 != 0 }
func (s schemeSet) without(scheme byte) schemeSet { return s &^ (1 << scheme) }

const (
	// The other schemes decode more slowly than bit packing. They must save a quarter of its size, and at least savedBitsMin.
	savedBitsMin = 256
	// runLengthMin is the average length from which runs are fast to decode.
	runLengthMin = 8
	// positionBits is the estimated size of a position or of the length of a run.
	positionBits = 12
	// samples is the number of values from which a scheme is ruled out.
	samples = 64
)

// PutIntegers appends up to MaxValues integers.
func PutIntegers[T Integer](e *Encoder, values []T) { putIntegers(e, values, allSchemes) }

func putIntegers[T Integer](e *Encoder, values []T, allowed schemeSet) {
	if len(values) == 0 {
		return
	}
	defer e.scratch.release(e.scratch.used)
	p := integerPlan[T]{e: e, values: values, frame: frameOf(values)}
	p.numbers = p.frame.numbers(&e.scratch, values)
	scheme := p.choose(allowed)
	e.putByte(scheme)
	switch rest := allowed.without(scheme); scheme {
	case intDelta:
		e.putUvarint(uint64(values[0] - p.step - p.increments[0]))
		e.putUvarint(uint64(p.step))
		putIntegers(e, p.increments, rest)
	case intRuns:
		p.putRuns(rest)
	case intDictionary:
		e.putCount(len(p.entries))
		putIntegers(e, p.entries, rest)
		putIntegers(e, p.codes, rest)
	case intExceptions:
		p.putExceptions(rest)
	default:
		putPacked(e, p.frame, p.numbers)
	}
}

// integerPlan estimates the size of a sequence in each scheme, and keeps what writing it needs.
type integerPlan[T Integer] struct {
	e       *Encoder
	values  []T
	frame   frame[T]
	numbers []T

	step        T
	increments  []T
	entries     []T
	codes       []uint16
	commonWidth int // of the numbers that are not exceptions
}

func (p *integerPlan[T]) choose(allowed schemeSet) (best byte) {
	packed := len(p.values) * p.frame.width
	least := packed - max(packed/4, savedBitsMin)
	for scheme := intPacked + 1; scheme < intSchemes && least > 0; scheme++ {
		if !allowed.has(scheme) {
			continue
		}
		if size, ok := p.estimate(scheme, least); ok && size <= least {
			best, least = scheme, size-1
		}
	}
	return best
}

// estimate returns the size in bits. It may give up if that would exceed limit.
func (p *integerPlan[T]) estimate(scheme byte, limit int) (size int, ok bool) {
	n, width := len(p.values), p.frame.width
	switch scheme {
	case intDelta:
		return p.estimateDelta()
	case intRuns:
		runs := 1
		for i := 1; i < n && runs*runLengthMin <= n; i++ {
			runs += differs(p.values[i], p.values[i-1])
		}
		return runs * (width + positionBits), runs*runLengthMin <= n
	case intDictionary:
		ok = limit >= n && p.buildDictionary(min(n/2, 1<<min(limit/n, positionBits)))
		return len(p.entries)*width + n*bits.Len(uint(len(p.entries)-1)), ok
	}
	// An exception costs more than width bits, so the other numbers must have at most limit/n.
	wide := 0
	for i := range samples {
		wide += differs(p.numbers[i*n/samples]>>(limit/n), 0)
	}
	if wide*(width+positionBits)*n > limit*samples {
		return 0, false
	}
	p.commonWidth, size = bestWidth(p.numbers, width)
	return size, true
}

func differs[T Integer](a, b T) int {
	if a != b {
		return 1
	}
	return 0
}

// hasSmallDeltas reports whether most numbers of a sample are close to their predecessors.
func (p *integerPlan[T]) hasSmallDeltas() bool {
	far := 0
	for i := range samples {
		at := 1 + i*(len(p.numbers)-1)/samples
		a, b := p.numbers[at-1], p.numbers[at]
		far += differs((max(a, b)-min(a, b))>>(p.frame.width*3/4), 0)
	}
	return far <= samples/8
}

func (p *integerPlan[T]) estimateDelta() (size int, ok bool) {
	values, sign := p.values, signBit[T]()
	if !p.hasSmallDeltas() {
		return 0, false
	}
	p.increments = allocate[T](&p.e.scratch, len(values))
	low := uint64(^T(0))
	for i := 1; i < len(values); i++ {
		d := values[i] - values[i-1]
		p.increments[i], low = d, min(low, uint64(d^sign))
	}
	p.step = T(low) ^ sign
	p.increments[0] = p.step
	for i := range p.increments {
		p.increments[i] -= p.step
	}
	f := frameOf(p.increments)
	_, size = bestWidth(f.numbers(&p.e.scratch, p.increments), f.width)
	return size, true
}

// bestWidth returns the width for which the numbers take the fewest bits if wider ones are exceptions, and these bits.
func bestWidth[T Integer](numbers []T, width int) (best, size int) {
	var counts [2][65]int32 // two, so that consecutive increments do not wait for each other
	for i, number := range numbers {
		counts[i&1][bits.Len64(uint64(number))]++
	}
	best, size = width, len(numbers)*width
	for w, exceptions := width-1, 0; w >= 0; w-- {
		exceptions += int(counts[0][w+1] + counts[1][w+1])
		if s := len(numbers)*w + exceptions*(width+positionBits); s < size {
			best, size = w, s
		}
	}
	return best, size
}

// buildDictionary numbers the distinct values, and reports whether there are at most limit.
func (p *integerPlan[T]) buildDictionary(limit int) bool {
	p.entries, p.codes = allocate[T](&p.e.scratch, limit)[:0], allocate[uint16](&p.e.scratch, len(p.values))
	var table codeTable
	for i, v := range p.values {
		at := slotOf(uint64(v) * hashFactor)
		for table[at] != 0 && p.entries[table[at]-1] != v {
			at = nextSlot(at)
		}
		if table[at] == 0 {
			if len(p.entries) == limit || isMostlyDistinct(len(p.entries), i) {
				return false
			}
			p.entries = append(p.entries, v)
			table[at] = uint16(len(p.entries))
		}
		p.codes[i] = table[at] - 1
	}
	return true
}

// codeTable is a hash table with linear probing for the entries of a dictionary, which has at most MaxValues/2. A slot is 0, or 1
// plus a code.
type codeTable [MaxValues]uint16

const hashFactor = 0x9e3779b97f4a7c15

func slotOf(hash uint64) int { return int(hash >> 52) }
func nextSlot(slot int) int  { return (slot + 1) % MaxValues }

// isMostlyDistinct reports whether so few of the first values repeat that a dictionary is unlikely to help.
func isMostlyDistinct(distinct, values int) bool { return values >= 512 && distinct > values-values/16 }

func (p *integerPlan[T]) putRuns(allowed schemeSet) {
	a, n := &p.e.scratch, len(p.values)
	values, lengths := allocate[T](a, n)[:0], allocate[uint16](a, n)[:0]
	for i, v := range p.values {
		if i == 0 || v != p.values[i-1] {
			values, lengths = append(values, v), append(lengths, 0)
		}
		lengths[len(lengths)-1]++
	}
	p.e.putCount(len(values))
	putIntegers(p.e, values, allowed)
	putIntegers(p.e, lengths, allowed)
}

func (p *integerPlan[T]) putExceptions(allowed schemeSet) {
	a, n := &p.e.scratch, len(p.values)
	common, positions, exceptions := allocate[T](a, n), allocate[uint16](a, n)[:0], allocate[T](a, n)[:0]
	for i, v := range p.values {
		if common[i] = v; p.numbers[i]>>p.commonWidth != 0 {
			common[i], positions, exceptions = p.frame.base, append(positions, uint16(i)), append(exceptions, v)
		}
	}
	p.e.putCount(len(positions))
	putIntegers(p.e, common, allowed)
	putIntegers(p.e, positions, allowed)
	putIntegers(p.e, exceptions, allowed)
}

// ReadIntegers fills dst with the values of PutIntegers.
func ReadIntegers[T Integer](d *Decoder, dst []T) { readIntegers(d, dst, allSchemes) }

func readIntegers[T Integer](d *Decoder, dst []T, allowed schemeSet) {
	if len(dst) == 0 {
		return
	}
	scheme := d.byte()
	if !allowed.has(scheme) { // which also bounds the recursion
		d.fail("unknown or repeated scheme of integers")
		return
	}
	defer d.scratch.release(d.scratch.used)
	switch rest := allowed.without(scheme); scheme {
	case intDelta:
		value, step := T(d.uvarint()), T(d.uvarint())
		readIntegers(d, dst, rest)
		simd.Accumulate(dst, value, step)
	case intRuns:
		readRuns(d, dst, rest)
	case intDictionary:
		readDictionary(d, dst, rest)
	case intExceptions:
		count := d.count(len(dst))
		readIntegers(d, dst, rest)
		readExceptions(d, dst, count, rest)
	default:
		readPacked(d, dst)
	}
}

func readRuns[T Integer](d *Decoder, dst []T, allowed schemeSet) {
	count := d.count(len(dst))
	values, lengths := allocate[T](&d.scratch, count), allocate[uint16](&d.scratch, count)
	readIntegers(d, values, allowed)
	readIntegers(d, lengths, allowed)
	for i, n := range lengths {
		if int(n) > len(dst) {
			d.fail("runs are too long")
			return
		}
		fill(dst[:n], values[i])
		dst = dst[n:]
	}
	if len(dst) > 0 {
		d.fail("runs are too short")
	}
}

func readDictionary[T Integer](d *Decoder, dst []T, allowed schemeSet) {
	entries, codes := allocate[T](&d.scratch, d.count(len(dst))), allocate[uint16](&d.scratch, len(dst))
	readIntegers(d, entries, allowed)
	readIntegers(d, codes, allowed)
	for i, code := range codes[:len(dst)] {
		if int(code) >= len(entries) {
			d.fail("code without an entry")
			return
		}
		dst[i] = entries[code]
	}
}

// readExceptions reads count positions and values, and stores these in dst.
func readExceptions[T Integer](d *Decoder, dst []T, count int, allowed schemeSet) {
	positions, values := allocate[uint16](&d.scratch, count), allocate[T](&d.scratch, count)
	readIntegers(d, positions, allowed)
	readIntegers(d, values, allowed)
	for i, at := range positions {
		if int(at) >= len(dst) {
			d.fail("position of an exception")
			return
		}
		dst[at] = values[i]
	}
}

// PutWide appends up to MaxValues integers of several words each. The words at each position are one sequence.
func PutWide(e *Encoder, values []uint64, words int) {
	defer e.scratch.release(e.scratch.used)
	part := allocate[uint64](&e.scratch, len(values)/words)
	for word := range words {
		for i := range part {
			part[i] = values[i*words+word]
		}
		PutIntegers(e, part)
	}
}

// ReadWide fills dst with the values of PutWide.
func ReadWide(d *Decoder, dst []uint64, words int) {
	defer d.scratch.release(d.scratch.used)
	part := allocate[uint64](&d.scratch, len(dst)/words)
	for word := range words {
		ReadIntegers(d, part)
		for i, v := range part {
			dst[i*words+word] = v
		}
	}
}
