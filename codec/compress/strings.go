package compress

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"
)

// The schemes of strings.
const (
	// [lengths: uint32], the strings
	stringsPlain byte = iota
	// [lengths: uint32], a symbol table, the number of codes: 4 bytes, the codes of all strings; see symbolTable
	stringsSymbols
	// For strings of one length, such as keys: a sequence of big-endian uint64 for each 8 bytes of a string, of which the first may
	// be shorter.
	stringsFixed
	// count, the bytes of the entries, [entries, in another scheme], [codes: uint16]
	stringsDictionary
	// the size of a sequence in another scheme, the size of its Zstandard frame, the frame; see documents.go
	stringsZstd
)

// fixedBytesMax bounds the strings of stringsFixed.
const fixedBytesMax = 64

// PutStrings appends up to MaxValues strings, which data holds one after the other. model belongs to their column.
func PutStrings(e *Encoder, lengths []uint32, data []byte, model *TextModel) {
	if len(lengths) == 0 {
		return
	}
	defer e.scratch.release(e.scratch.used)
	dict, ok := newStringDictionary(&e.scratch, lengths, data)
	if !ok {
		putDistinctStrings(e, lengths, data, model)
		return
	}
	e.putByte(stringsDictionary)
	e.putCount(len(dict.lengths))
	e.putCount(len(dict.data))
	putDistinctStrings(e, dict.lengths, dict.data, model)
	PutIntegers(e, dict.codes)
}

// stringDictionary has distinct strings, and the index of each of a sequence's strings among them.
type stringDictionary struct {
	lengths []uint32
	data    []byte
	codes   []uint16
}

// newStringDictionary fails unless it halves the number of strings and their bytes.
func newStringDictionary(a *arena, lengths []uint32, data []byte) (dict stringDictionary, ok bool) {
	limit, size := len(lengths)/2, 0
	dict.lengths, dict.codes = allocate[uint32](a, limit)[:0], allocate[uint16](a, len(lengths))
	starts := allocate[uint32](a, limit)[:0]
	entry := func(code int) []byte { return data[starts[code]:][:dict.lengths[code]] }
	var table codeTable
	var start uint32
	for i, n := range lengths {
		s := data[start:][:n]
		at := slotOf(xxh3.Hash(s))
		for table[at] != 0 && !bytes.Equal(entry(int(table[at]-1)), s) {
			at = nextSlot(at)
		}
		if table[at] == 0 {
			if size += len(s); len(starts) == limit || size > len(data)/2 || isMostlyDistinct(len(starts), i) {
				return dict, false
			}
			starts, dict.lengths = append(starts, start), append(dict.lengths, n)
			table[at] = uint16(len(starts))
		}
		dict.codes[i], start = table[at]-1, start+n
	}
	dict.data = allocate[byte](a, size)[:0]
	for code := range starts {
		dict.data = append(dict.data, entry(code)...)
	}
	return dict, true
}

// putDistinctStrings chooses the smallest scheme other than a dictionary. It must save an eighth of the strings.
func putDistinctStrings(e *Encoder, lengths []uint32, data []byte, model *TextModel) {
	from, limit := len(e.Data), len(data)-len(data)/8
	size := lengths[0]
	isFixed := size <= fixedBytesMax && !slices.ContainsFunc(lengths, func(n uint32) bool { return n != size })
	if isFixed {
		putFixed(e, len(lengths), data)
		fixed := len(e.Data) - from
		if fixed <= len(data)/4 { // symbols are unlikely to do better
			return
		}
		isFixed, limit, e.Data = fixed <= limit, min(limit, fixed), e.Data[:from]
	}
	if table := model.tableFor(data, limit); table != nil {
		e.putByte(stringsSymbols)
		PutIntegers(e, lengths)
		start := len(e.Data)
		if table.put(e, data); len(e.Data)-start <= limit {
			return
		}
		e.Data = e.Data[:from]
	}
	if isFixed {
		putFixed(e, len(lengths), data)
		return
	}
	e.putByte(stringsPlain)
	PutIntegers(e, lengths)
	e.Data = append(e.Data, data...)
}

// firstWordBytes returns the length of the first part of a string of stringsFixed.
func firstWordBytes(size int) int { return (size+7)%8 + 1 }

func putFixed(e *Encoder, count int, data []byte) {
	defer e.scratch.release(e.scratch.used)
	e.putByte(stringsFixed)
	words, size := allocate[uint64](&e.scratch, count), len(data)/count
	for offset, n := 0, firstWordBytes(size); offset < size; offset, n = offset+n, 8 {
		for i := range words {
			rest := data[i*size+offset:]
			if len(rest) < 8 {
				var padded [8]byte
				copy(padded[:], rest)
				rest = padded[:]
			}
			words[i] = binary.BigEndian.Uint64(rest) >> (64 - 8*n)
		}
		PutIntegers(e, words)
	}
}

// ReadStrings fills lengths and data with the strings of PutStrings. data must have Slack bytes of spare capacity. Unless there is
// an error, the lengths add up to that of data.
func ReadStrings(d *Decoder, lengths []uint32, data []byte) {
	if len(lengths) == 0 {
		d.checkLengths(lengths, data)
		return
	}
	defer d.scratch.release(d.scratch.used)
	if scheme := d.byte(); scheme == stringsZstd {
		readZstd(d, lengths, data)
	} else {
		readStrings(d, scheme, lengths, data)
	}
}

// readStrings reads the rest of a sequence in a scheme other than stringsZstd.
func readStrings(d *Decoder, scheme byte, lengths []uint32, data []byte) {
	if scheme != stringsDictionary {
		readDistinctStrings(d, scheme, lengths, data)
		return
	}
	count, size := d.count(len(lengths)), d.count(len(data))
	if count == 0 {
		d.fail("empty dictionary")
		return
	}
	dict := stringDictionary{
		allocate[uint32](&d.scratch, count), allocate[byte](&d.scratch, size+Slack)[:size], allocate[uint16](&d.scratch, len(lengths)),
	}
	readDistinctStrings(d, d.byte(), dict.lengths, dict.data)
	if ReadIntegers(d, dict.codes); d.err == nil && !dict.expand(&d.scratch, lengths, data) {
		d.fail("codes of a dictionary")
	}
}

// expand reports whether the codes are valid and their strings fill data.
func (dict *stringDictionary) expand(a *arena, lengths []uint32, data []byte) bool {
	const short = 16 // strings up to this length are copied without a call
	starts := allocate[uint32](a, len(dict.lengths))
	var start uint32
	for code, n := range dict.lengths {
		starts[code], start = start, start+n
	}
	at, out, in := 0, data[:len(data)+short], dict.data[:len(dict.data)+short]
	for i, code := range dict.codes {
		if int(code) >= len(starts) || int(dict.lengths[code]) > len(data)-at {
			return false
		}
		n := dict.lengths[code]
		if s := in[starts[code]:]; n <= short {
			*(*[short]byte)(out[at:]) = [short]byte(s)
		} else {
			copy(out[at:], s[:n])
		}
		lengths[i], at = n, at+int(n)
	}
	return at == len(data)
}

func readDistinctStrings(d *Decoder, scheme byte, lengths []uint32, data []byte) {
	switch scheme {
	case stringsPlain:
		ReadIntegers(d, lengths)
		copy(data, d.next(len(data)))
	case stringsSymbols:
		ReadIntegers(d, lengths)
		readSymbols(d, data)
	case stringsFixed:
		readFixed(d, lengths, data)
	default:
		d.fail("unknown scheme of strings")
	}
	d.checkLengths(lengths, data)
}

func (d *Decoder) checkLengths(lengths []uint32, data []byte) {
	var sum uint64
	for _, n := range lengths {
		sum += uint64(n)
	}
	if sum != uint64(len(data)) {
		d.fail("lengths of strings")
	}
}

func readFixed(d *Decoder, lengths []uint32, data []byte) {
	words, size, out := allocate[uint64](&d.scratch, len(lengths)), len(data)/len(lengths), data[:len(data)+8]
	if size > fixedBytesMax {
		d.fail("fixed strings are too long")
		return
	}
	fill(lengths, uint32(size))
	for offset, n := 0, firstWordBytes(size); offset < size; offset, n = offset+n, 8 {
		ReadIntegers(d, words)
		for i, word := range words { // later parts or strings overwrite the excess of a short part
			binary.BigEndian.PutUint64(out[i*size+offset:], word<<((64-8*n)&63))
		}
	}
}
