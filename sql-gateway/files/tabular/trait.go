package tabular

import "slices"

// traits is a set of properties of a cell or a value. Readers only state them: roundtrip.go decides which of them prevent a type,
// and loss.go which are reported.
type traits uint64

// Traits of a cell, whatever its notation is.
const (
	hasValue     traits = 1 << iota // neither empty nor missing
	nullCell                        // NULL in the file
	blank                           // empty, without quotes
	emptyString                     // empty, and the file distinguishes that from NULL
	missing                         // n/a, NaN
	nonFinite                       // NaN or an infinity in a typed format
	infinite                        // an infinity
	nullInJSON                      // a JSON column stores NULL for it
	inexactJSON                     // a JSON column loses digits or a repeated key
	padding                         // surrounding spaces that are not part of the value
	ownSpaces                       // surrounding spaces that are
	endsInSpace                     // the text to be stored ends with a space
	binaryString                    // not text
	controlByte                     // begins with a control character
	typedString                     // a string in a format that has other types too
	typedOther                      // a number, boolean or nested value in JSON
	notMember                       // not spelled as in the column's ENUM or SET
	digitEnds                       // begins and ends with a digit
)

// Traits of a cell as one notation reads it.
const (
	dependent traits = 1 << iota // the value depends on the decimal separator or the date order
	notSQL                       // SQL spells the value differently
	quantity                     // more than integers between punctuation: -1, 1.05, 1,234.5, 5 kg, 01.02.26

	negative
	zero
	fractional
	plusSign      // +12
	parentheses   // (12)
	trailingMinus // 12-
	dashFraction  // 12.-
	decimalComma  // 1,5
	thousands     // 123,456
	unevenGroups  // 1,234 or 123,045
	fourGroups    // 1.234.567.890
	leadingZeros  // 007
	scientific    // 1E20
	huge          // too large or too small for DECIMAL
	beyondInt
	beyondBigint
	beyondUnsigned
	beyondFloat    // FLOAT does not print its digits back
	beyondDouble   // nor does DOUBLE
	inexactInteger // DOUBLE stores another integer

	hasDate
	hasClock
	daytime      // not midnight
	noSeconds    // 3:45 without a date
	twelveHours  // 3:45 PM
	monthName    // 31 Dec 2026
	yearLast     // 31/12/2026
	swappable    // day and month would be valid in the other order too
	shortYear    // two digits that stand for a year
	zeroYear     // a zero that YEAR stores as 0000
	shortFields  // 1.2.10, 20-11-45, 2026.1.2
	zoned        // has a time zone
	shifted      // has one other than UTC
	beyondEpoch  // outside the range of TIMESTAMP
	beyondMicros // finer than a microsecond

	disputed // shifted left by a notation: that notation reads another value
)

// has reports whether t has any of the given traits.
func (t traits) has(some traits) bool { return t&some != 0 }

// set adds traits if a condition holds.
func (t *traits) set(more traits, condition bool) {
	if condition {
		*t |= more
	}
}

// histogram counts cells by their traits. Its own traits are the union of theirs.
type histogram struct {
	traits
	buckets []bucket // in the order of their first cells
}

type bucket struct {
	traits
	tally
}

func (h *histogram) add(t traits, text []byte, at *position) {
	i := 0
	for i < len(h.buckets) && h.buckets[i].traits != t {
		i++
	}
	if i == len(h.buckets) {
		h.traits, h.buckets = h.traits|t, append(h.buckets, bucket{traits: t})
	}
	h.buckets[i].add(text, at)
}

// with returns the number of cells that have all the given traits, and the first of them.
func (h *histogram) with(all traits) (sum tally) {
	for _, b := range slices.Backward(h.buckets) {
		if b.traits&all == all {
			sum = tally{sum.n + b.n, b.value, b.at}
		}
	}
	return sum
}
