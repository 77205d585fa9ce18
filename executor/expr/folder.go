package expr

import (
	"sync"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/chartable"
)

// folder replaces each character with a representative of those that are equal to it in a collation, so that a search for bytes
// finds them all. Characters are equal if their sort keys are. Outside patterns, a space equals only itself.
//
// Invariants: folded text is valid UTF-8 and has as many characters as its original. '_' represents itself. Beyond
// chartable.Limit, the first character that a folder meets represents its class, so the texts of two folders are not comparable.
type folder struct {
	*foldTable
	// like, if not nil, distinguishes the characters beyond chartable.Limit that LIKE does, although their sort keys are equal.
	like    value.RuneMatcher
	classes map[string]rune // by sort key, of those that foldTable lacks
	recent  *[1 << 12]struct{ r, folded rune }
	key     []byte
}

// foldTable has the classes of the characters below chartable.Limit. It is immutable.
type foldTable struct {
	coll   value.Collator
	byKey  map[string]rune
	byRune [chartable.Limit]rune
	table  *chartable.Table
}

// foldTables maps foldRules to *foldTable.
var foldTables sync.Map

// foldRules identifies a foldTable.
type foldRules struct {
	collation int32
	pattern   bool // for LIKE patterns
}

func newFolder(rules foldRules, coll value.Collator) *folder {
	t, ok := foldTables.Load(rules)
	if !ok {
		t, _ = foldTables.LoadOrStore(rules, newFoldTable(coll, rules.pattern))
	}
	f := &folder{foldTable: t.(*foldTable)}
	if rules.pattern {
		f.like, _ = f.coll.(value.RuneMatcher)
	}
	return f
}

func newFoldTable(coll value.Collator, pattern bool) *foldTable {
	const noBreakSpace = "\u00a0"
	t := &foldTable{coll: coll, byKey: map[string]rune{string(coll.AppendKey(nil, []byte("_"))): '_'}}
	for r := range rune(chartable.Limit) {
		char := string(r)
		if t.byRune[r] = r; r == ' ' {
			if !pattern || coll.Compare([]byte(" 0"), []byte(noBreakSpace+"0")) != 0 {
				continue
			}
			char = noBreakSpace // has the same weight, which padding does not remove
		}
		key := string(coll.AppendKey(nil, []byte(char)))
		if first, ok := t.byKey[key]; ok {
			t.byRune[r] = first
		} else {
			t.byKey[key] = r
		}
	}
	t.table = chartable.New(func(dst []byte, r rune) ([]byte, bool) { return utf8.AppendRune(dst, t.byRune[r]), true })
	return t
}

func (f *folder) appendFolded(dst, s []byte) []byte {
	return f.table.Translate(dst, s, func(dst []byte, r rune) []byte { return utf8.AppendRune(dst, f.fold(r)) })
}

func (f *folder) fold(r rune) rune {
	if r < chartable.Limit {
		return f.byRune[r]
	}
	if f.recent == nil {
		f.recent, f.classes = new([1 << 12]struct{ r, folded rune }), map[string]rune{}
	}
	slot := &f.recent[uint(r)%uint(len(f.recent))]
	if slot.r != r {
		if slot.r, slot.folded = r, f.classify(r); f.like != nil && !f.like.SameRune(r, slot.folded) {
			slot.folded = r
		}
	}
	return slot.folded
}

func (f *folder) classify(r rune) rune {
	char := utf8.AppendRune(f.key[:0], r)
	f.key = f.coll.AppendKey(char, char)
	key := f.key[len(char):]
	if first, ok := f.classes[string(key)]; ok {
		return first
	}
	if first, ok := f.byKey[string(key)]; ok {
		return first
	}
	f.classes[string(key)] = r
	return r
}
