package fulltext

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

func tokenizer(t testing.TB, collation, parser string) *Tokenizer {
	coll, err := value.CollationByName(collation)
	require.NoError(t, err)
	tok, err := NewTokenizer(coll.FieldTypeID(), parser)
	require.NoError(t, err)
	return tok
}

func words(tok *Tokenizer, text string) string {
	counts := make(map[string]int)
	tok.Words(counts, []byte(text))
	var out []string
	for _, k := range slices.Sorted(maps.Keys(counts)) {
		out = append(out, fmt.Sprintf("%s:%d", k, counts[k]))
	}
	return strings.Join(out, " ")
}

func TestWordsCountsIndexedTokens(t *testing.T) {
	for _, c := range []struct{ parser, text, want string }{
		{"", "The DBMS, the dbms; a DBMS!", "DBMS:2 dbms:1"},
		{"", "don't re_use x'yz 2024 été", "2024:1 don:1 re_use:1 été:1"},
		{"", "When will ab be who" + strings.Repeat("x", maxWord), ""},
		{"ngram", "数据库 ab", "ab:1 据库:1 数据:1"},
		{"ngram", "a", ""},
		{"", "one\U0002EBF0two six\U00031350ten", "one:1 six\U00031350ten:1 two:1"}, // ideographs of Unicode 15.1 and 15.0
	} {
		require.Equal(t, c.want, words(tokenizer(t, "utf8mb4_bin", c.parser), c.text), c.text)
	}
}

// Words that are equal in the collation have the same key.
func TestWordsMergesCollationEqualTokens(t *testing.T) {
	tok := tokenizer(t, "utf8mb4_general_ci", "")
	counts := make(map[string]int)
	tok.Words(counts, []byte("Café CAFE cafe"))
	require.Len(t, counts, 1)
	require.Equal(t, 3, counts[tok.key([]byte("cafe"))])
}

// formatQuery formats a query on one line. It shows words as their keys.
func formatQuery(q Query) string {
	var parts []string
	for _, t := range q.Terms {
		parts = append(parts, t.Key+map[bool]string{true: "*"}[t.Prefix])
	}
	text := strings.Join(parts, "&")
	if q.Group != nil {
		parts = nil
		for _, g := range q.Group {
			parts = append(parts, formatQuery(g))
		}
		text = "(" + strings.Join(parts, " ") + ")"
	}
	if q.Role != Optional {
		text = string(rune(q.Role)) + text
	}
	if q.Text != "" {
		text += "~"
	}
	return text
}

func TestNaturalParsesWordsAndPhrases(t *testing.T) {
	tok := tokenizer(t, "utf8mb4_bin", "")
	for text, want := range map[string]string{
		"fast +database -fast the": "(fast database)",
		`tutorial "use mysql"`:     "(tutorial use&mysql~)",
		`"in this tutorial"`:       "(tutorial)",
		"":                         "",
	} {
		require.Equal(t, want, formatQuery(tok.Natural(text)), text)
	}
}

func TestBooleanParsesOperators(t *testing.T) {
	tok := tokenizer(t, "utf8mb4_bin", "")
	for text, want := range map[string]string{
		"+mysql -tutorial data*": "(+mysql -tutorial data*)",
		"+mysql +(>one <two)":    "(+mysql +(>one <two))",
		`~noise, "a phrase"`:     "(~noise phrase)",
		`"a phrase of"`:          "(phrase~)",
		"+the + mysql":           "(+ +mysql)",
		"foo-bar":                "(foo -bar)",
		"":                       "",
	} {
		q, err := tok.Boolean(text)
		require.NoError(t, err, text)
		require.Equal(t, want, formatQuery(q), text)
	}
	for text, unexpected := range map[string]string{"+": "$end", "a (": "$end", "+-a": "'-'", `"a`: "$end", ")": "')'"} {
		_, err := tok.Boolean(text)
		var syntax *SyntaxError
		require.True(t, errors.As(err, &syntax), text)
		require.Equal(t, unexpected, syntax.Unexpected, text)
	}
	_, err := tok.Boolean(`"one two" @3`)
	require.ErrorIs(t, err, ErrDistance)
	_, err = tok.Boolean(strings.Repeat("(", 1e5))
	require.Error(t, err)
}

func FuzzBoolean(f *testing.F) {
	for _, s := range []string{`+a -(b "c d") >e* @ ~`, "数据库", "\xff+", `"""`} {
		f.Add(s)
	}
	tok := tokenizer(f, "utf8mb4_general_ci", "")
	f.Fuzz(func(t *testing.T, text string) {
		q, err := tok.Boolean(text)
		if err != nil || !utf8.ValidString(text) {
			return
		}
		counts := make(map[string]int)
		tok.Words(counts, []byte(text))
		var check func(Query)
		check = func(q Query) {
			for _, term := range q.Terms {
				if !term.Prefix && counts[term.Key] == 0 {
					t.Errorf("query %q has term %q, which tokenizing the same text does not produce", text, term.Key)
				}
			}
			for _, g := range q.Group {
				check(g)
			}
		}
		check(q)
	})
}
