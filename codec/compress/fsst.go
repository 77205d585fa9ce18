package compress

import (
	"encoding/binary"
	"slices"

	"github.com/scree-db/scree/internal/simd"
)

// symbolTable maps one-byte codes to symbols of 1 to 8 bytes, as in FSST (Boncz et al., VLDB 2020). The code escape is followed by
// a byte that stands for itself. Unlike in FSST, symbols may span adjacent strings, so that a block is decoded by one loop without
// regard to their lengths.
//
// The stored form is the number of symbols, a byte for the length of each, and their bytes.
type symbolTable struct {
	symbols []symbol
	// values and masks describe the symbol of each code; those of escape match nothing. A step is its length<<8 | code.
	values, masks, steps [256]uint64
	// single has the codes of one-byte symbols. hashed finds longer ones by their first keyBytes bytes, and so has no two that share
	// a slot. Empty slots hold escape.
	single [256]byte
	hashed [len(keyBytes)][1 << slotBits]byte
	// ratio is the compressed size of a sample of the text for which the table was trained, relative to its size.
	ratio float64
}

// symbol is a string of up to 8 bytes, little-endian.
type symbol struct {
	value  uint64
	length int
}

const (
	escape         = simd.Escape
	symbolsMax     = escape
	symbolBytesMax = 8
	slotBits       = 12
	// chunkBytes is how much text is encoded at once, which needs room for twice as many codes.
	chunkBytes = 64 << 10
)

var keyBytes = [...]int{2, 3, 5}

func symbolSlot(word uint64, keyBytes int) uint64 {
	return word & (1<<(8*keyBytes) - 1) * hashFactor >> (64 - slotBits)
}

func newSymbolTable() *symbolTable {
	t := new(symbolTable)
	t.values[escape] = 1
	fill(t.single[:], escape)
	for i := range t.hashed {
		fill(t.hashed[i][:], escape)
	}
	return t
}

// add adds a symbol to a table that is not full, unless another one has its slot.
func (t *symbolTable) add(s symbol) {
	slot := &t.single[byte(s.value)]
	for i, n := range keyBytes {
		if s.length >= n {
			slot = &t.hashed[i][symbolSlot(s.value, n)]
		}
	}
	if *slot != escape {
		return
	}
	code := byte(len(t.symbols))
	*slot, t.symbols = code, append(t.symbols, s)
	t.values[code], t.masks[code], t.steps[code] = s.value, 1<<(8*s.length)-1, uint64(s.length)<<8|uint64(code)
}

// cursor is the state of encoding a part of a text: the positions of its next byte and its end, and those of its codes.
type cursor struct{ in, end, start, out int }

// encode appends the codes of text, choosing the longest symbol at each step. A step waits for the previous one, so it encodes
// several parts at once.
func (t *symbolTable) encode(dst, text []byte) []byte {
	n := len(dst)
	dst = slices.Grow(dst, 2*len(text))[:n+2*len(text)]
	var parts [4]cursor
	for i := range parts {
		in := i * len(text) / len(parts)
		parts[i] = cursor{in: in, end: (i + 1) * len(text) / len(parts), start: n + 2*in, out: n + 2*in}
	}
	t.advance(dst, text, parts[:])
	for i := range parts {
		t.advance(dst, text, parts[i:i+1])
		c := &parts[i]
		n += copy(dst[n:], dst[c.start:c.out])
		for _, b := range text[c.in:c.end] {
			if dst[n], n = t.single[b], n+1; t.single[b] == escape {
				dst[n], n = b, n+1
			}
		}
	}
	return dst[:n]
}

// advance encodes parts until one has less than a word left.
func (t *symbolTable) advance(dst, text []byte, parts []cursor) {
	for {
		steps := len(text)
		for _, c := range parts {
			steps = min(steps, (c.end-c.in)/symbolBytesMax)
		}
		if steps == 0 {
			return
		}
		for range steps {
			for i := range parts {
				c := &parts[i]
				word := binary.LittleEndian.Uint64(text[c.in : c.in+8])
				step := 1<<8 | uint64(t.single[byte(word)])
				step = t.prefer(step, t.hashed[0][symbolSlot(word, 2)], word)
				step = t.prefer(step, t.hashed[1][symbolSlot(word, 3)], word)
				step = t.prefer(step, t.hashed[2][symbolSlot(word, 5)], word)
				binary.LittleEndian.PutUint16(dst[c.out:c.out+2], uint16(step&0xff|word<<8))
				c.in, c.out = c.in+int(step>>8), c.out+1+int(step&0xff+1)>>8
			}
		}
	}
}

// prefer returns the step of code if word starts with its symbol, and step otherwise. It compiles to a conditional move.
func (t *symbolTable) prefer(step uint64, code byte, word uint64) uint64 {
	if other := t.steps[code]; word&t.masks[code] == t.values[code] {
		step = other
	}
	return step
}

// storedBytes returns the size of the stored form.
func (t *symbolTable) storedBytes() (n int) {
	for _, s := range t.symbols {
		n += 1 + s.length
	}
	return n
}

// put appends the table, the number of codes as 4 bytes, and the codes of text.
func (t *symbolTable) put(e *Encoder, text []byte) {
	e.putCount(len(t.symbols))
	for _, s := range t.symbols {
		e.putByte(byte(s.length))
	}
	for _, s := range t.symbols {
		e.Data = binary.LittleEndian.AppendUint64(e.Data, s.value)[:len(e.Data)+s.length]
	}
	from := len(e.Data) + 4
	e.Data = append(e.Data, 0, 0, 0, 0)
	for chunk := range slices.Chunk(text, chunkBytes) {
		e.Data = t.encode(e.Data, chunk)
	}
	binary.LittleEndian.PutUint32(e.Data[from-4:], uint32(len(e.Data)-from))
}

// readSymbols fills dst with the text of symbolTable.put. Codes without a symbol stand for empty strings.
func readSymbols(d *Decoder, dst []byte) {
	var t simd.Symbols
	for code, n := range d.next(d.count(symbolsMax)) {
		if n > symbolBytesMax {
			d.fail("length of a symbol")
			return
		}
		var word [symbolBytesMax]byte
		copy(word[:], d.next(int(n)))
		t.Values[code], t.Lengths[code] = binary.LittleEndian.Uint64(word[:]), n
	}
	if count := d.next(4); count != nil && !decodeSymbols(dst, d.next(int(binary.LittleEndian.Uint32(count))), &t) {
		d.fail("codes of symbols")
	}
}

// decodeSymbols reports whether the codes fill dst exactly.
func decodeSymbols(dst, codes []byte, t *simd.Symbols) bool {
	size, at := len(dst), 0
	dst = dst[:size+Slack]
	for len(codes) > 0 && at <= size {
		read, written := simd.ExpandSymbols(dst[at:], codes, t)
		at, codes = at+written, codes[read:]
		for i := 0; i < 8 && len(codes) > 0 && at <= size; i++ {
			switch code := codes[0]; {
			case code != escape:
				binary.LittleEndian.PutUint64(dst[at:], t.Values[code])
				at, codes = at+int(t.Lengths[code]), codes[1:]
			case len(codes) == 1:
				return false
			default:
				dst[at], at, codes = codes[1], at+1, codes[2:]
			}
		}
	}
	return at == size
}
