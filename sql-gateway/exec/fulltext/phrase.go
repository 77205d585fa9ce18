package fulltext

import "strings"

// phrase returns the query for a sequence of adjacent words. The index finds the rows that contain all the words, and a search of
// their text then checks that these are adjacent. As in InnoDB, the phrase starts at its first indexed word.
func (t *Tokenizer) phrase(text string) Query {
	var q Query
	if t.ngram {
		eachNgram([]byte(text), func(pair []byte) { q.Terms = append(q.Terms, Term{Key: t.key(pair)}) })
		if len(q.Terms) > 1 {
			q.Text = text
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
	if len(words) > 0 {
		q.Words = " " + strings.Join(words, " ") + " "
	}
	if len(words) > 1 {
		q.Text = q.Words
	}
	return q
}

// Separator is a regular expression that matches a character for which isWordRune is false.
const Separator = `[^\p{L}\p{N}\p{M}_]`

// Expands reports whether a character may equal several others in the collation, as ß equals ss, while accents do not count. A
// search for a substring by characters misses such matches, but one in the sort key of the text finds them.
func (t *Tokenizer) Expands() bool {
	return t.key([]byte("ß")) == t.key([]byte("ss")) && t.key([]byte("é")) == t.key([]byte("e"))
}
