package value

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// HasPrefixKeys reports whether the sort key of a string begins with the weights of its first characters. It does not in a
// collation of several levels, or one that reorders characters.
func HasPrefixKeys(c Collator) bool {
	switch c.(type) {
	case binaryCollator, paddedBinary, *codeCollator, *weightCollator:
		return true
	}
	return false
}

// MayExpand reports whether equal strings may differ in their number of characters, besides trailing spaces, as ß and ss do.
func MayExpand(c Collator) bool {
	switch c := c.(type) {
	case binaryCollator, paddedBinary:
		return false
	case *codeCollator:
		return c.ignoreCase
	}
	return c != Collator(generalCI)
}

// maxWeightsPerChar is the longest expansion of the Unicode Collation Algorithm.
const maxWeightsPerChar = 18

// TruncatedKeys returns, without duplicates, every sort key that the first n characters of a string equal to s can have. c must
// have prefix keys and may expand. Such a key is a prefix of the key of s, followed by the weights of the start of a contraction
// if the truncation splits one. With ignorable characters, that prefix may have any length, also 0.
func TruncatedKeys(c Collator, s []byte, n int) (keys [][]byte) {
	whole := c.AppendKey(nil, s)
	if coded, ok := c.(*codeCollator); ok { // each character has one to four bytes, but trailing spaces have none
		end, space := min(len(whole), n), byte(coded.keys().short[' '])
		for end > 0 && whole[end-1] == space {
			end--
		}
		for ; end <= min(len(whole), 4*n); end++ {
			keys = append(keys, whole[:end])
		}
		return keys
	}
	splits := c.(*weightCollator).table().splits()
	for end := 0; end <= min(len(whole), 2*n*maxWeightsPerChar); end += 2 {
		keys = append(keys, whole[:end])
		for _, first := range [][]byte{nil, whole[end:min(end+2, len(whole))]} {
			for _, split := range splits[string(first)] {
				if bytes.HasPrefix(whole[end:], split.whole) {
					keys = append(keys, slices.Concat(whole[:end], split.start))
				}
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// splitContraction holds the sort keys of a contraction and of its first characters.
type splitContraction struct{ whole, start []byte }

// findSplits returns the value of t.splits.
func (t *weightTable) findSplits() map[string][]splitContraction {
	splits := map[string][]splitContraction{}
	for first, list := range t.contractions {
		for _, c := range list {
			whole := t.appendWeights(nil, []byte(string(first)+string(c.rest)))
			at := string(whole[:min(2, len(whole))])
			for n := range c.rest {
				splits[at] = append(splits[at], splitContraction{whole, t.appendWeights(nil, []byte(string(first)+string(c.rest[:n])))})
			}
		}
	}
	return splits
}

// LikeKeys bounds the sort keys of the strings whose first characters match those of s one by one, as LIKE compares them. Each key
// is at least least, and either begins with prefix or is less. Both are empty if nothing is known.
func LikeKeys(c Collator, s []byte) (least, prefix []byte) {
	if !HasPrefixKeys(c) {
		return nil, nil
	}
	if c.KeyIsIdentity() {
		return s, s
	}
	space := bytes.TrimSuffix(c.AppendKey(nil, []byte(" 0")), c.AppendKey(nil, []byte("0")))
	weighted, _ := c.(*weightCollator)
	for len(s) > 0 {
		r, size := utf8.DecodeRune(s)
		if r == utf8.RuneError || weighted != nil && weighted.table().mayContract(r) {
			break
		}
		key := space
		if r != ' ' {
			key = c.AppendKey(nil, s[:size])
		}
		if prefix, s = append(prefix, key...), s[size:]; !bytes.Equal(key, space) { // keys may lack trailing spaces
			least = prefix
		}
	}
	return least, prefix
}

// mayContract reports whether a contraction may replace the weights of a character that equals r.
func (t *weightTable) mayContract(r rune) bool { return t.contracted[t.firstWeight(r)] }

// findContracted returns the value of t.contracted.
func (t *weightTable) findContracted() map[uint16]bool {
	weights := map[uint16]bool{}
	var buf [2]uint16
	for first, list := range t.contractions {
		for _, c := range list {
			replaced := first
			if own := t.of(first, &buf); len(own) <= len(c.weights) && slices.Equal(own, c.weights[:len(own)]) {
				replaced = c.rest[0]
			}
			weights[t.firstWeight(replaced)] = true
		}
	}
	return weights
}

// firstWeight returns the first weight of a character, or 0 if it is ignorable.
func (t *weightTable) firstWeight(r rune) uint16 {
	var buf [2]uint16
	if w := t.of(r, &buf); len(w) > 0 {
		return w[0]
	}
	return 0
}

// IsContextFree reports whether r never continues a contraction. The sort key of a string of such characters is the concatenation
// of their keys, except for padding.
func IsContextFree(c Collator, r rune) bool {
	if w, ok := c.(*weightCollator); ok {
		return !w.keys().continues[r]
	}
	return HasPrefixKeys(c)
}

// Contractions returns the contractions that begin with r.
func Contractions(c Collator, r rune) (list []string) {
	if w, ok := c.(*weightCollator); ok && w.table().isStarter(r) {
		for _, x := range w.table().contractions[r] {
			list = append(list, string(r)+string(x.rest))
		}
	}
	return list
}
