package tpch

import "github.com/pingcap/go-tpc/tpch/dbgen/dist"

// Comments are pieces of one long text, whose sentences a grammar makes: the benchmark says so, and queries look for their words.
const (
	textBytes = 300 << 20
	textSeed  = 933588178
)

// shortWords are like words, of at most 16 bytes, which is what a processor copies at once.
type shortWords []shortWord

type shortWord struct {
	text [16]byte
	n    int
}

func shortWordsOf(name string) shortWords {
	var list shortWords
	for _, item := range dist.Maps[name] {
		w := shortWord{n: len(item.Text)}
		copy(w.text[:], item.Text)
		for range item.Weight {
			list = append(list, w)
		}
	}
	return list
}

// writer writes the sentences.
type writer struct {
	random                              stream
	sentences, nounPhrases, verbPhrases words
	lists                               ['Z']shortWords // by the letters of phrases
	prepositions, endings               shortWords
	text                                []byte
	at                                  int
}

// makeText writes the first n bytes of the text.
func makeText(n int) []byte {
	const longestSentence = 1 << 10
	w := writer{
		random:    newStream(textSeed, 0),
		sentences: wordsOf("grammar"), nounPhrases: wordsOf("np"), verbPhrases: wordsOf("vp"),
		lists: ['Z']shortWords{'N': shortWordsOf("nouns"), 'J': shortWordsOf("adjectives"), 'D': shortWordsOf("adverbs"),
			'V': shortWordsOf("verbs"), 'X': shortWordsOf("auxillaries")}, //nolint:misspell // so go-tpc calls it
		prepositions: shortWordsOf("prepositions"), endings: shortWordsOf("terminators"),
		text: make([]byte, n+longestSentence),
	}
	for w.at < n {
		w.sentence()
	}
	return w.text[:n]
}

// sentence writes a sentence and a space. Its form has a letter for each part: N and V for phrases around a noun and a verb, P for
// one behind a preposition, T for the end.
func (w *writer) sentence() {
	for _, part := range []byte(w.sentences.pick(&w.random)) {
		switch part {
		case 'N':
			w.phrase(w.nounPhrases)
		case 'V':
			w.phrase(w.verbPhrases)
		case 'P':
			w.word(w.prepositions)
			w.at += copy(w.text[w.at:], " the ")
			w.phrase(w.nounPhrases)
		case 'T':
			w.at-- // the space behind the last phrase
			w.word(w.endings)
			w.byte(' ')
		}
	}
}

// phrase writes a phrase and a space. Its form has a letter for each word, and what is between words as it is.
func (w *writer) phrase(forms words) {
	for _, part := range []byte(forms.pick(&w.random)) {
		if part >= 'A' {
			w.word(w.lists[part])
		} else {
			w.byte(part)
		}
	}
	w.byte(' ')
}

func (w *writer) word(list shortWords) {
	word := &list[w.random.between(1, int64(len(list)))-1]
	*(*[16]byte)(w.text[w.at:]) = word.text
	w.at += word.n
}

func (w *writer) byte(b byte) {
	w.text[w.at] = b
	w.at++
}
