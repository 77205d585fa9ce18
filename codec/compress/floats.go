package compress

import (
	"math"
	"math/bits"
)

// The schemes of floating-point numbers. Both keep all bits, also those of -0 and NaN.
const (
	// [the bits of the values]
	floatBits byte = iota
	// ALP (Afroozeh et al., SIGMOD 2024): e, f, count, [digits], [positions of the exceptions: uint16], [their bits]. A value is its
	// digits * 10^f * 10^-e, rounded after each multiplication.
	floatDecimal
)

var (
	powers = [...]float64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

	inversePowers = [len(powers)]float64{
		1e-0, 1e-1, 1e-2, 1e-3, 1e-4, 1e-5, 1e-6, 1e-7, 1e-8, 1e-9, 1e-10, 1e-11, 1e-12, 1e-13, 1e-14, 1e-15, 1e-16, 1e-17, 1e-18,
	}
)

// exponents are the parameters of floatDecimal. Pairs with the same difference yield the same digits, but round differently, and so
// have different exceptions.
type exponents struct{ e, f int }

func decimalBits(digits int64, up, down float64) uint64 {
	return math.Float64bits(float64(float64(digits)*up) * down)
}

// digits converts the bits of a value. ok is false if they cannot be restored from the result.
func (x exponents) digits(value uint64) (digits int64, ok bool) {
	scaled := math.RoundToEven(math.Float64frombits(value) * powers[x.e] * inversePowers[x.f])
	if math.Abs(scaled) < 1<<53 { // and not NaN
		digits = int64(scaled)
		return digits, decimalBits(digits, powers[x.f], inversePowers[x.e]) == value
	}
	return 0, false
}

const (
	floatSamples = samples / 2
	// decimalBitsMax is the size of a value above which floatDecimal is not worth decoding.
	decimalBitsMax = 48
)

// chooseExponents tries all exponents on a sample. ok is false if the values are not decimal numbers.
func chooseExponents(values []uint64) (best exponents, ok bool) {
	n := min(len(values), floatSamples)
	step := (len(values)/n - 1) | 1 // odd, so that it does not follow periodic values
	least := n * decimalBitsMax
	for e := range powers {
		for f := 0; f <= e; f++ {
			low, high, size := int64(math.MaxInt64), int64(math.MinInt64), 0
			for i := 0; i < n && size < least; i++ {
				if digits, exact := (exponents{e, f}).digits(values[i*step]); exact {
					low, high = min(low, digits), max(high, digits)
				} else {
					size += 64 + positionBits
				}
			}
			if size += n * bits.Len64(uint64(high-low)); size < least {
				best, least, ok = exponents{e, f}, size, true
			}
		}
	}
	return best, ok
}

// PutFloats appends up to MaxValues float64 values, given as their bits.
func PutFloats(e *Encoder, values []uint64) {
	if len(values) == 0 {
		return
	}
	x, ok := chooseExponents(values)
	if !ok {
		e.putByte(floatBits)
		PutIntegers(e, values)
		return
	}
	a, n := &e.scratch, len(values)
	defer a.release(a.used)
	all, positions, exceptions := allocate[uint64](a, n), allocate[uint16](a, n)[:0], allocate[uint64](a, n)[:0]
	var filler uint64 // digits that occur anyway
	for i, v := range values {
		if digits, exact := x.digits(v); exact {
			all[i], filler = uint64(digits), uint64(digits)
		} else {
			positions, exceptions = append(positions, uint16(i)), append(exceptions, v)
		}
	}
	for _, at := range positions {
		if all[at] = filler; at > 0 {
			all[at] = all[at-1]
		}
	}
	e.putByte(floatDecimal)
	e.putCount(x.e)
	e.putCount(x.f)
	e.putCount(len(positions))
	PutIntegers(e, all)
	PutIntegers(e, positions)
	PutIntegers(e, exceptions)
}

// ReadFloats fills dst with the values of PutFloats.
func ReadFloats(d *Decoder, dst []uint64) {
	if len(dst) == 0 {
		return
	}
	defer d.scratch.release(d.scratch.used)
	switch d.byte() {
	case floatBits:
		ReadIntegers(d, dst)
	case floatDecimal:
		down, up, count := inversePowers[d.count(len(powers)-1)], powers[d.count(len(powers)-1)], d.count(len(dst))
		ReadIntegers(d, dst)
		for i, digits := range dst {
			dst[i] = decimalBits(int64(digits), up, down)
		}
		readExceptions(d, dst, count, allSchemes)
	default:
		d.fail("unknown scheme of floats")
	}
}
