package judge

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/fulltext"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// characters returns all characters of the planes that Unicode assigns, and a sample of the others. The list does not depend on
// the version of Unicode.
func characters() (list []rune) {
	for r := rune(0); r <= unicode.MaxRune; r++ {
		if utf8.ValidRune(r) && (r < 0x34000 || r>>12 == 0xe0 || r%251 == 0) {
			list = append(list, r)
		}
	}
	return list
}

// digestCollations adds an entry for each collation, with the sort keys of all characters and contractions. Pairs of some letters
// show contractions that depend on their context.
func digestCollations(t *testing.T, d digests) {
	letters := []rune("acdehlnsyzACHL ·\x00\tčåß\u0301\u0306\u0308иเกガカーあゝ")
	all, first := characters(), map[any]string{}
	var keys, text []byte
	for _, collation := range value.Collations() {
		name := "collation " + collation.Name
		c, err := value.CollatorByID(collation.FieldTypeID())
		require.NoError(t, err)
		var shared any = name // many collations share a collator
		if reflect.ValueOf(c).Comparable() {
			shared = c
		}
		if same, ok := first[shared]; ok {
			d[name] = d[same]
			continue
		}
		first[shared], keys = name, keys[:0]
		add := func(text []byte) { keys = append(c.AppendKey(keys, text), 0xff) }
		for _, r := range all {
			text = utf8.AppendRune(text[:0], r)
			add(text)
			for _, contraction := range value.Contractions(c, r) {
				add([]byte(contraction))
			}
		}
		for _, a := range letters {
			for _, b := range letters {
				add([]byte(string([]rune{a, b})))
			}
		}
		d.add(name, keys)
	}
}

// digestWords adds an entry for each parser of full-text indexes.
func digestWords(t *testing.T, d digests) {
	text := []byte("a about an and are as at be by com de en for from how i in is it la not of on or that the this to was what when " +
		"where who will with und www THE it's one-two snake_case 3.141 ")
	for n := range 100 {
		text = fmt.Appendf(text, "%s ", strings.Repeat("é", n))
	}
	for _, r := range characters() {
		text = append(utf8.AppendRune(append(text, 'x'), r), "y "...)
	}
	for _, parser := range []string{"", fulltext.NgramParser} {
		tokenizer, err := fulltext.NewTokenizer(0, parser)
		require.NoError(t, err)
		counts := map[string]int{}
		tokenizer.Words(counts, text)
		var sum uint64 // of hashes, so that the order does not matter
		for word, n := range counts {
			sum += uint64(n) * uint64(crc32.ChecksumIEEE([]byte(word)))
		}
		d.add(strings.TrimSpace("full-text words "+parser), fmt.Append(nil, len(counts), sum))
	}
}

// rowsOfTexts returns a table whose column s has the given values.
func rowsOfTexts(t *testing.T, texts []string) *tableRows {
	return newRows(t, "CREATE TABLE t (s LONGTEXT COLLATE utf8mb4_bin)", len(texts), func(_ *schema.Column, row int) datum.Datum {
		return datum.NewBytes([]byte(texts[row]))
	})
}

func (r *tableRows) addEach(d digests, suffix string, calls ...string) {
	for _, call := range calls {
		results, ok := r.appendResults(nil, call)
		require.True(r.t, ok, "%s has no result", call)
		d.add(call+suffix, results)
	}
}

// digestUnicode adds entries for the functions that classify or convert characters.
func digestUnicode(t *testing.T, d digests) {
	d.add("unicode.Version of Go", []byte(unicode.Version))
	var texts []string
	for chunk := range slices.Chunk(characters(), 1024) {
		texts = append(texts, string(chunk))
	}
	calls := []string{"UPPER(s)", "LOWER(s)", "SOUNDEX(s)", "TRIM(s)", "JSON_QUOTE(s)", `REGEXP_REPLACE(s, '\\b', '|')`}
	for class := range strings.FieldsSeq(`\\w \\d \\s \\h \\v . [[:alpha:]] [[:alnum:]] [[:upper:]] [[:lower:]] [[:punct:]] [[:space:]]
		[[:blank:]] [[:cntrl:]] [[:graph:]] [[:print:]] [[:xdigit:]] \\p{L} \\p{M} \\p{N} \\p{S} \\p{Z} \\p{Script=Han} \\p{Script=Latin}
		(?i)[a-zà-ÿα-ωа-яა-ჰ] (?i)\\p{Lu}`) {
		calls = append(calls, "REGEXP_REPLACE(s, '"+class+"+', '')")
	}
	for _, set := range charset.All() {
		calls = append(calls, "CAST(CONVERT(s USING "+set.Name+") AS BINARY)")
	}
	rowsOfTexts(t, texts).addEach(d, " of all characters", calls...)
}

// digestCompression adds an entry for the output of Go's compressor, which has other strategies for longer texts.
func digestCompression(t *testing.T, d digests) {
	r := rand.New(rand.NewPCG(1, 1))
	var texts []string
	for _, words := range []int{1, 10, 100, 1000, 30_000} {
		for _, distinct := range []uint64{1, 50, 1 << 60} {
			var text []byte
			for range words {
				text = fmt.Appendf(text, "%x ", r.Uint64()%distinct*0x9e3779b9)
			}
			texts = append(texts, string(text))
		}
	}
	rowsOfTexts(t, texts).addEach(d, " of long texts", "COMPRESS(s)")
}
