package fulltext

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Role is the boolean-mode operator of an operand. It determines how the operand affects matching and ranking.
type Role byte

// The operators of boolean mode.
const (
	Optional Role = 0   // increases the relevance
	Required Role = '+' // must be present
	Excluded Role = '-' // must be absent
	Raised   Role = '>' // like Optional, with a higher weight
	Lowered  Role = '<' // like Optional, with a lower weight
	Noise    Role = '~' // like Optional, but adds no relevance
)

// Query is an operand of a search: a word, a phrase or a group in parentheses.
type Query struct {
	Role  Role
	Terms []Term // terms of a word or phrase; words that are not indexed have none
	// Text is set for a phrase of several words. A column must contain it, as compared in its collation. With the default parser
	// it equals Words.
	Text string
	// Words is the word or phrase as it appears in a text in which a space replaces each run of Separator, and which begins and
	// ends with one. It is set in boolean mode with the default parser, if there are Terms.
	Words string
	Group []Query // operands of a parenthesized group or of the whole search
}

// Term is a key or key prefix to search for in the index.
type Term struct {
	Key    string // the word's sort key
	Prefix bool   // match all words that start with Key
}

// Natural parses a search in natural language mode. The query matches rows that contain any of its words or quoted phrases.
func (t *Tokenizer) Natural(text string) Query {
	var q Query
	seen := make(map[string]bool)
	add := func(word []byte) {
		if k := t.key(word); t.indexed(word) && !seen[k] {
			seen[k] = true
			q.Group = append(q.Group, Query{Terms: []Term{{Key: k}}})
		}
	}
	parts := strings.Split(text, `"`)
	for i, part := range parts {
		quoted := i%2 == 1 && i < len(parts)-1
		switch {
		case t.ngram:
			eachNgram([]byte(part), add)
		case quoted:
			q.Group = append(q.Group, t.phrase(part))
		default:
			eachWord([]byte(part), add)
		}
	}
	return q
}

// maxDepth is the maximum nesting depth of parentheses.
const maxDepth = 64

// SyntaxError reports a malformed search in boolean mode.
type SyntaxError struct{ Unexpected string }

func (e *SyntaxError) Error() string { return "syntax error, unexpected " + e.Unexpected }

// Boolean parses a search in boolean mode.
func (t *Tokenizer) Boolean(text string) (Query, error) {
	p := &parser{t: t, rest: text}
	group, err := p.list(0)
	return Query{Group: group}, err
}

type parser struct {
	t    *Tokenizer
	rest string
}

// list parses operands up to the end of the input or the parenthesis that closes the group.
func (p *parser) list(depth int) ([]Query, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("full-text search with more than %d levels of parentheses", maxDepth)
	}
	var list []Query
	for {
		p.skip()
		switch {
		case p.rest == "" && depth > 0:
			return nil, &SyntaxError{"$end"}
		case p.rest == "":
			return list, nil
		case p.rest[0] == ')' && depth > 0:
			p.rest = p.rest[1:]
			return list, nil
		}
		q, err := p.operand(depth)
		if err != nil {
			return nil, err
		}
		list = append(list, q)
	}
}

// skip skips the separators between operands.
func (p *parser) skip() {
	p.rest = strings.TrimLeftFunc(p.rest, func(r rune) bool { return !isWordRune(r) && !strings.ContainsRune(`+-<>~()"*@`, r) })
}

// operand parses a word, phrase or group, with its optional leading operator.
func (p *parser) operand(depth int) (q Query, err error) {
	if strings.IndexByte("+-<>~", p.rest[0]) >= 0 {
		q.Role = Role(p.rest[0])
		p.rest = p.rest[1:]
		if p.skip(); p.rest == "" {
			return q, &SyntaxError{"$end"}
		}
	}
	switch c := p.rest[0]; {
	case c == '(':
		p.rest = p.rest[1:]
		q.Group, err = p.list(depth + 1)
		return q, err
	case c == '"':
		return p.quoted(q.Role)
	case strings.IndexByte("+-<>~)*@", c) >= 0:
		return q, &SyntaxError{"'" + string(c) + "'"}
	}
	role := q.Role
	q = p.word()
	q.Role = role
	return q, nil
}

func (p *parser) word() Query {
	end := strings.IndexFunc(p.rest, func(r rune) bool { return !isWordRune(r) })
	if end < 0 {
		end = len(p.rest)
	}
	word := p.rest[:end]
	rest, prefix := strings.CutPrefix(p.rest[end:], "*")
	p.rest = rest
	return p.t.word(word, prefix)
}

// quoted parses a quoted phrase. It returns ErrDistance if a proximity operator (@n) follows.
func (p *parser) quoted(role Role) (Query, error) {
	inner, rest, ok := strings.Cut(p.rest[1:], `"`)
	if !ok {
		return Query{}, &SyntaxError{"$end"}
	}
	p.rest = rest
	if strings.HasPrefix(strings.TrimLeft(rest, " "), "@") {
		return Query{}, ErrDistance
	}
	q := p.t.phrase(inner)
	q.Role = role
	return q, nil
}

// ErrDistance is returned for a proximity search, which is not supported.
var ErrDistance = fmt.Errorf("full-text search for words within a distance (@)")

// word returns the query for one word. With the ngram parser, that is the phrase of its n-grams, or a prefix search if the word is
// shorter than an n-gram.
func (t *Tokenizer) word(word string, prefix bool) Query {
	switch {
	case t.ngram && utf8.RuneCountInString(word) < ngram:
		return Query{Terms: []Term{{Key: t.key([]byte(word)), Prefix: true}}}
	case t.ngram:
		return t.phrase(word)
	case prefix:
		return Query{Terms: []Term{{Key: t.key([]byte(word)), Prefix: true}}, Words: " " + word}
	case t.indexed([]byte(word)):
		return Query{Terms: []Term{{Key: t.key([]byte(word))}}, Words: " " + word + " "}
	}
	return Query{}
}
