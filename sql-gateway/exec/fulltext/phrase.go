package fulltext

import (
	"regexp"
	"strings"
)

// phrase looks for words that follow each other. The index finds the rows that have them all, a regular expression those among them
// where they do. As in InnoDB, a phrase begins with its first word that is indexed.
func (t *Tokenizer) phrase(text string) Query {
	var q Query
	if t.ngram {
		eachNgram([]byte(text), func(pair []byte) { q.Terms = append(q.Terms, Term{Key: t.key(pair)}) })
		if len(q.Terms) > 1 {
			q.Text = regexp.QuoteMeta(text)
		}
		return q
	}
	var words []string
	eachWord([]byte(text), func(word []byte) {
		if t.indexed(word) {
			q.Terms = append(q.Terms, Term{Key: t.key(word)})
		}
		if len(q.Terms) > 0 {
			words = append(words, string(word))
		}
	})
	if len(words) > 1 {
		q.Text = "(^|" + separator + ")" + strings.Join(words, separator+"+") + "(" + separator + "|$)"
	}
	return q
}

// separator is a character that belongs to no word, as isWordRune has it.
const separator = `[^\p{L}\p{N}\p{M}_]`
