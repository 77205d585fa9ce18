package fulltext

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

// Limits of a word's length in characters: innodb_ft_min_token_size, innodb_ft_max_token_size and ngram_token_size at their defaults.
const (
	minWord = 3
	maxWord = 84
	ngram   = 2
)

// NgramParser is the parser for languages that do not separate words.
const NgramParser = "ngram"

// stopwords are not indexed: InnoDB's default list.
var stopwords = strings.Fields("a about an are as at be by com de en for from how i in is it la of on or that the this to " +
	"was what when where who will with und the www")

var isStopword = func() map[string]bool {
	m := make(map[string]bool, len(stopwords))
	for _, w := range stopwords {
		m[w] = true
	}
	return m
}()

// Tokenizer finds the words of texts in one collation. A word stands in the index as its sort key: so words that the collation takes for
// equal have the same postings, and those that begin alike stand together.
type Tokenizer struct {
	coll  value.Collator
	ngram bool
}

// NewTokenizer makes one for the collation and the parser of an index; an empty parser is the default one.
func NewTokenizer(collate int32, parser string) (*Tokenizer, error) {
	if parser != "" && !strings.EqualFold(parser, NgramParser) {
		return nil, fmt.Errorf("unknown full-text parser %q", parser)
	}
	coll, err := value.CollatorByID(collate)
	return &Tokenizer{coll: coll, ngram: parser != ""}, err
}

// Words adds to counts how often each word occurs in a text, by the key of the word.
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

// key is the form of a word in the index.
func (t *Tokenizer) key(word []byte) string { return string(t.coll.AppendKey(nil, word)) }

// indexed reports whether a word has postings.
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

func isWordRune(r rune) bool {
	return r == '_' || r != utf8.RuneError && (unicode.In(r, unicode.L, unicode.N, unicode.M))
}

// eachNgram calls f with every pair of neighbouring characters of a word.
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
