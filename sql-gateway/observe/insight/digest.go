package insight

import (
	"sync"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Digest is a kind of statement: those that differ in literals alone.
type Digest struct {
	Hash string // TiDB's: SHA-256 of Text in hexadecimal
	Text string // normalised: literals are question marks
}

// digests finds the digest of a text. To normalise a text takes several microseconds, more than to run many a statement; so it
// is done once for each shape, which costs one walk over the text. Texts of one shape have one digest, while one digest may
// have several shapes. Safe for concurrent use.
type digests struct {
	mu      sync.RWMutex
	byShape map[string]*Digest
}

const (
	// shapesMax bounds the shapes that are remembered. Beyond it all are forgotten, and found again.
	shapesMax = 8192
	// digestedMax is how much of a text counts, in bytes.
	digestedMax = 16 << 10
)

func newDigests() *digests { return &digests{byShape: make(map[string]*Digest)} }

func (d *digests) of(text string, mode mysql.SQLMode) *Digest {
	var room [512]byte
	shape := appendShape(room[:0], text[:min(len(text), digestedMax)], mode)
	d.mu.RLock()
	found := d.byShape[string(shape)]
	d.mu.RUnlock()
	if found != nil {
		return found
	}
	normalized, hash := parser.NormalizeDigest(string(shape))
	found = &Digest{Hash: hash.String(), Text: normalized}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.byShape) >= shapesMax {
		clear(d.byShape)
	}
	d.byShape[string(shape)] = found
	return found
}

// appendShape appends what of a text its digest depends on: the tokens, with the same number and string for all, and without comments, hints
// and the SQL mode. The parser's digester finds the same digest for it as for the text.
func appendShape(dst []byte, text string, mode mysql.SQLMode) []byte {
	from, end := 0, 0 // what of the text is to be copied
	before := syntax.End
	positions := false // numbers are columns: ORDER BY 1 is another kind of statement than ORDER BY 2
	s := syntax.New(text, mode)
	for {
		t := s.Next()
		if t.Kind == syntax.End {
			return append(dst, text[from:end]...)
		}
		if t.Kind == syntax.Hint {
			continue
		}
		apart := t.From > end || t.Kind != syntax.Operator && before != syntax.Operator
		if apart && before != syntax.End && !(t.From == end+1 && text[end] == ' ') {
			dst = append(append(dst, text[from:end]...), ' ')
			from = t.From
		} else if before == syntax.End {
			from = t.From
		}
		before, end = t.Kind, t.To()
		with := ""
		switch {
		case t.Kind == syntax.Word:
			positions = namesColumns(t, positions)
		case t.Kind == syntax.String:
			with = "''"
		case t.Kind == syntax.Number && !positions:
			with = "0"
		case t.Kind == syntax.Name && t.Text[0] == '"':
			with = syntax.Portable(t.Text, mode)
		}
		if with != "" {
			dst = append(append(dst, text[from:t.From]...), with...)
			from = end
		}
	}
}

// namesColumns reports whether numbers behind a word may be those of columns, as they did in front of it or not.
func namesColumns(t syntax.Token, before bool) bool {
	switch len(t.Text) {
	case 2:
		return t.Is("by") || before && !t.Is("on")
	case 4, 5, 6:
		return before && !t.Is("from") && !t.Is("where") && !t.Is("limit") && !t.Is("having") && !t.Is("select")
	}
	return before
}
