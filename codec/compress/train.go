package compress

import (
	"cmp"
	"slices"
	"sync/atomic"
)

// TextModel holds the symbol table of a column. Training one costs as much as compressing several blocks, so blocks share it for as
// long as it suits them. Each stores its own copy. The zero value is ready for use, and a TextModel is safe for concurrent use.
type TextModel struct{ table atomic.Pointer[symbolTable] }

const (
	// textBytesMin is the size below which a symbol table costs more than it saves.
	textBytesMin = 1 << 10
	// Samples consist of pieces from all parts of a text.
	pieceBytes    = 256
	trainedPieces = 96
	probedPieces  = 16
	trainingRuns  = 6
	// driftMax is the factor by which a table's ratio may change before it is trained again.
	driftMax = 1.2
)

// tableFor returns a table for text, or nil if the result is unlikely to fit in limit bytes.
func (m *TextModel) tableFor(text []byte, limit int) *symbolTable {
	if len(text) < textBytesMin {
		return nil
	}
	probe := sample(text, probedPieces)
	ratioOf := func(t *symbolTable) float64 { return float64(len(t.encode(nil, probe))) / float64(len(probe)) }
	t, ratio := m.table.Load(), 0.0
	if t != nil {
		ratio = ratioOf(t)
	}
	if t == nil || ratio > t.ratio*driftMax || ratio < t.ratio/driftMax {
		t = train(sample(text, trainedPieces))
		t.ratio = ratioOf(t)
		ratio = t.ratio
		m.table.Store(t)
	}
	if t.storedBytes()+int(ratio*float64(len(text))) > limit {
		return nil
	}
	return t
}

// sample returns the middles of equal parts of text, or all of it if it is short.
func sample(text []byte, pieces int) []byte {
	part := len(text) / pieces
	if part <= pieceBytes {
		return text
	}
	out := make([]byte, 0, pieces*pieceBytes)
	for i := range pieces {
		out = append(out, text[i*part+(part-pieceBytes)/2:][:pieceBytes]...)
	}
	return out
}

// train builds a table in several runs. Each encodes the text with the previous table, and keeps those of its symbols, and of the
// concatenations of adjacent ones, that cover the most bytes.
func train(text []byte) *symbolTable {
	t := newSymbolTable()
	var codes []byte
	for run := range trainingRuns {
		part := text[:len(text)*min(run+2, trainingRuns)/trainingRuns] // short symbols need less evidence
		codes = t.encode(codes[:0], part)
		gains := t.gains(codes, run < trainingRuns-1)
		t = newSymbolTable()
		for i := 0; i < len(gains) && len(t.symbols) < symbolsMax; i++ {
			t.add(gains[i].symbol)
		}
	}
	return t
}

type symbolGain struct {
	symbol
	gain int
}

// gains returns the candidates for the next table, best first.
func (t *symbolTable) gains(codes []byte, concatenate bool) []symbolGain {
	// A token is a code, or 256 plus an escaped byte.
	var counts [512]int
	pairs, previous := map[uint32]int{}, uint32(0)
	for i := 0; i < len(codes); i++ {
		token, isFirst := uint32(codes[i]), i == 0
		if token == escape {
			i++
			token = 256 + uint32(codes[i])
		}
		if counts[token]++; concatenate && !isFirst {
			pairs[previous<<16|token]++
		}
		previous = token
	}
	gains := map[symbol]int{}
	for token, n := range counts {
		if n == 0 {
			continue
		}
		// A missing one-byte symbol costs an escape, which also slows decoding down.
		const singleGain = 8
		if s := t.symbolOf(uint32(token)); s.length == 1 {
			gains[s] += n * singleGain
		} else {
			gains[s] += n * s.length
		}
	}
	for pair, n := range pairs {
		a, b := t.symbolOf(pair>>16), t.symbolOf(pair&0xffff)
		if n > 1 && a.length < symbolBytesMax {
			s := symbol{a.value | b.value<<(8*a.length), min(a.length+b.length, symbolBytesMax)}
			gains[s] += n * s.length
		}
	}
	return sortedGains(gains)
}

func (t *symbolTable) symbolOf(token uint32) symbol {
	if token >= 256 {
		return symbol{uint64(token - 256), 1}
	}
	return t.symbols[token]
}

func sortedGains(gains map[symbol]int) []symbolGain {
	list := make([]symbolGain, 0, len(gains))
	for s, gain := range gains {
		list = append(list, symbolGain{s, gain})
	}
	slices.SortFunc(list, func(a, b symbolGain) int {
		return cmp.Or(cmp.Compare(b.gain, a.gain), cmp.Compare(a.value, b.value), cmp.Compare(a.length, b.length))
	})
	return list
}
