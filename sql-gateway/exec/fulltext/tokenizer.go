package fulltext

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"

	"github.com/scree-db/scree/codec/value"
)

// Token lengths in characters: the defaults of innodb_ft_min_token_size, innodb_ft_max_token_size and ngram_token_size.
const (
	minWord = 3
	maxWord = 84
	ngram   = 2
)

// NgramParser is the name of the parser for languages without word separators.
const NgramParser = "ngram"

// stopwords is InnoDB's default list of words that are not indexed.
var stopwords = strings.Fields("a about an are as at be by com de en for from how i in is it la of on or that the this to " +
	"was what when where who will with und the www")

var isStopword = func() map[string]bool {
	m := make(map[string]bool, len(stopwords))
	for _, w := range stopwords {
		m[w] = true
	}
	return m
}()

// Tokenizer splits text into words for one collation. The index stores each word as its sort key. Words that are equal in the
// collation therefore share their postings, and words with a common prefix are adjacent.
type Tokenizer struct {
	coll  value.Collator
	ngram bool
}

// NewTokenizer returns a tokenizer for the collation and parser of an index. An empty parser selects the default one.
func NewTokenizer(collate int32, parser string) (*Tokenizer, error) {
	if parser != "" && !strings.EqualFold(parser, NgramParser) {
		return nil, fmt.Errorf("unknown full-text parser %q", parser)
	}
	coll, err := value.CollatorByID(collate)
	return &Tokenizer{coll: coll, ngram: parser != ""}, err
}

// Words adds the number of occurrences of each indexed word in text to counts, which is keyed by sort key.
func (t *Tokenizer) Words(counts map[string]int, text []byte) {
	each := func(word []byte) {
		if t.indexed(word) {
			counts[t.key(word)]++
		}
	}
	if t.ngram {
		eachNgram(text, each)
		return
	}
	eachWord(text, each)
}

// key returns the sort key under which the index stores word.
func (t *Tokenizer) key(word []byte) string { return string(t.coll.AppendKey(nil, word)) }

// indexed reports whether word is stored in the index. The default parser omits stopwords and words outside the length limits.
func (t *Tokenizer) indexed(word []byte) bool {
	if t.ngram {
		return true
	}
	n := utf8.RuneCount(word)
	return n >= minWord && n <= maxWord && !isStopword[string(bytes.ToLower(word))]
}

// eachWord calls f with every run of letters, digits and underscores.
func eachWord(text []byte, f func([]byte)) {
	start := -1
	for i, r := range string(text) {
		if isWordRune(r) {
			if start < 0 {
				start = i
			}
			continue
		}
		if start >= 0 {
			f(text[start:i])
			start = -1
		}
	}
	if start >= 0 {
		f(text[start:])
	}
}

// assigned has the characters that words may have. Stored postings depend on it, so it does not follow Go's version of Unicode.
var assigned = rangetable.Assigned("15.0.0")

func isWordRune(r rune) bool {
	return r == '_' || unicode.In(r, unicode.L, unicode.N, unicode.M) && (r < utf8.RuneSelf || unicode.Is(assigned, r))
}

// eachNgram calls f with every pair of adjacent characters in each word of text.
func eachNgram(text []byte, f func([]byte)) {
	eachWord(text, func(word []byte) {
		var starts []int
		for i := range string(word) {
			starts = append(starts, i)
		}
		starts = append(starts, len(word))
		for i := 0; i+ngram < len(starts); i++ {
			f(word[starts[i]:starts[i+ngram]])
		}
	})
}
