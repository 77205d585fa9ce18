package expr

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"

	"github.com/scree-db/scree/codec/value"
)

// icuPattern translates a regular expression from ICU syntax, which MySQL 8 uses, to the syntax of the Go engines. Syntax that they
// have in common is copied unchanged.
//
// In ICU, \w, \d, \s, \b and [:alpha:] cover all of Unicode. Sets can be nested, intersected (&&) and subtracted (--), and a dot
// excludes more line terminators. On ASCII text, Go's own classes are equivalent and much faster; wide is false when the
// translation is for such text.
type icuPattern struct {
	text  string
	wide  bool
	out   strings.Builder
	meter *workMeter // nil: translations and searches have no limits
	// backtrack is set if the pattern uses a feature that only the backtracking engine supports.
	backtrack bool
	// dollar is set if the pattern has a $, which also matches before a final line terminator.
	dollar bool
	// leftContext is set if a match can depend on the text before it.
	leftContext bool
	dotAll      bool
	// groups counts the capture groups, and groupNames has the numbers of the named ones.
	groups     int
	groupNames map[string]int
}

// Set members in a form that both engines accept.
const (
	wideWord  = `\p{L}\p{Nl}\p{M}\p{Nd}\p{Pc}` + "\u200c\u200d\u24b6-\u24e9"
	wideSpace = `\t\n\f\r\p{Z}` + "\v\u0085"
	flatSpace = `\t\p{Zs}`
	lineEnds  = "\n\v\f\r\u0085\u2028\u2029"
)

// In ICU, combining marks and format characters, such as the soft hyphen, belong to the character before them.
const (
	extender     = `[\p{Mn}\p{Me}\p{Cf}]`
	wordBase     = `[\p{L}\p{Nl}\p{Mc}\p{Nd}\p{Pc}` + "\u24b6-\u24e9]"
	wordEnd      = wordBase + extender + `*`
	wordBoundary = `(?!` + extender + `)(?:(?=` + wordBase + `)(?<!` + wordEnd + `)|(?!` + wordBase + `)(?<=` + wordEnd + `))`
)

// wideBoundaries has \b and \B for the backtracking engine.
var wideBoundaries = map[byte]string{'b': `(?=` + wordBoundary + `)`, 'B': `(?!` + wordBoundary + `)`}

// wideClasses maps the letter of a class escape to its Unicode members, in Go's set syntax.
var wideClasses = map[byte]string{'w': wideWord, 'd': `\p{Nd}`, 's': wideSpace, 'h': flatSpace, 'v': lineEnds}

// asciiClasses holds the ASCII members of the class escapes that Go does not support.
var asciiClasses = map[byte]string{'h': `\t `, 'v': `\n\x0b\f\r`}

// phraseSeparator is the set between the words of a full-text phrase. asciiSeparator has the same ASCII members, and compiles much
// faster.
const (
	phraseSeparator = `[^\p{L}\p{N}\p{M}_]`
	asciiSeparator  = `[^[:alpha:][:digit:][:^ascii:]_]`
)

// posixClasses maps the name in [:name:] to its members.
var posixClasses = map[string]string{
	"lower": `\p{Ll}` + setMembers(unicode.Other_Lowercase), "upper": `\p{Lu}` + setMembers(unicode.Other_Uppercase),
	"alpha": alphabetic, "punct": `\p{P}`, "digit": `\p{Nd}`, "xdigit": `\p{Nd}a-fA-F`,
	"alnum": alphabetic + `\p{Nd}`, "space": wideSpace, "blank": flatSpace, "cntrl": `\p{Cc}`,
	"graph": `\p{L}\p{M}\p{N}\p{P}\p{S}\p{Cf}\p{Co}`, "print": `\p{L}\p{M}\p{N}\p{P}\p{S}\p{Zs}\p{Cf}\p{Co}`, "word": wideWord,
}

// alphabetic is Unicode's property of that name, which includes the vowel signs of Arabic and the Indic scripts.
var alphabetic = `\p{L}\p{Nl}` + setMembers(unicode.Other_Alphabetic)

// setMembers lists the ranges of a table that has no ASCII characters.
func setMembers(table *unicode.RangeTable) string {
	var ranges []rune
	rangetable.Visit(table, func(r rune) {
		if last := len(ranges) - 1; last > 0 && ranges[last] == r-1 {
			ranges[last] = r
		} else {
			ranges = append(ranges, r, '-', r)
		}
	})
	return string(ranges)
}

func errRegexpFeature(what string) error {
	return value.Errorf(value.CodeNotSupported, "This version of Scree doesn't yet support '%s in regular expressions'", what)
}

func errBadSet() error {
	return value.Errorf(3696, "The regular expression contains an unclosed bracket expression.")
}

// translate returns the whole translated pattern.
func (p *icuPattern) translate() (string, error) {
	for i := 0; i < len(p.text); {
		var n int
		var err error
		switch c := p.text[i]; {
		case c == '\\':
			n, err = p.escape(i)
		case c == '[':
			var set string
			if set, n, err = p.set(i, 0); err == nil {
				p.out.WriteString(set)
			}
		case c == '(':
			n = p.group(i)
		case c == '.' && p.wide && !p.dotAll:
			p.out.WriteString(`[^` + lineEnds + `]`)
			n = 1
		case (c == '*' || c == '+' || c == '?' || c == '}') && i+1 < len(p.text) && p.text[i+1] == '+':
			return "", errRegexpFeature("possessive quantifiers")
		default:
			p.dollar = p.dollar || c == '$'
			p.leftContext = p.leftContext || c == '^'
			p.out.WriteByte(c)
			n = 1
		}
		if err != nil {
			return "", err
		}
		i += n
	}
	return p.out.String(), nil
}

var (
	namedGroup     = regexp.MustCompile(`^\(\?<([A-Za-z]\w*)>`)
	namedReference = regexp.MustCompile(`^\\k<(\w+)>`)
)

// group translates the parenthesis at i, and returns its length. It removes a name, because the backtracking engine would number a
// named group after all others.
func (p *icuPattern) group(i int) int {
	p.out.WriteByte('(')
	if !strings.HasPrefix(p.text[i:], "(?") {
		p.groups++
		return 1
	}
	named := namedGroup.FindStringSubmatch(p.text[i:])
	if named == nil {
		p.leftContext = p.leftContext || strings.HasPrefix(p.text[i:], "(?<")
		return 1
	}
	if p.groups++; p.groupNames == nil {
		p.groupNames = map[string]int{}
	}
	p.groupNames[named[1]] = p.groups
	return len(named[0])
}

// escape translates the escape at i, outside of a set, and returns its length.
func (p *icuPattern) escape(i int) (n int, err error) {
	if i+1 == len(p.text) {
		return 0, value.Errorf(3689, "Unrecognized escape sequence in regular expression.")
	}
	switch c := p.text[i+1]; c {
	case 'b', 'B':
		p.backtrack, p.leftContext = p.backtrack || p.wide, true // Go's \b is ASCII-only
		if p.wide {
			p.out.WriteString(wideBoundaries[c])
			return 2, nil
		}
	case 'A':
		p.leftContext = true
	case 'Q':
		literal, _, _ := strings.Cut(p.text[i+2:], `\E`)
		p.out.WriteString(quoteLiteral(literal))
		return min(len(literal)+4, len(p.text)-i), nil
	case 'k':
		if named := namedReference.FindStringSubmatch(p.text[i:]); named != nil && p.groupNames[named[1]] > 0 {
			p.backtrack = true
			p.out.WriteString(`\k<` + strconv.Itoa(p.groupNames[named[1]]) + `>`)
			return len(named[0]), nil
		}
	case 'R':
		p.out.WriteString(`(?:\r\n|[` + lineEnds + `])`)
		return 2, nil
	case 'Z', 'G':
		p.backtrack = true
	case 'X':
		return 0, errRegexpFeature(`\X`)
	default:
		member, n, err := p.member(i)
		if err != nil {
			return 0, err
		}
		if p.isClass(c) {
			member = "[" + member + "]"
		}
		p.out.WriteString(member)
		return n, nil
	}
	p.out.WriteString(p.text[i : i+2])
	return 2, nil
}

// isClass reports whether the escape \c translates to a list of set members.
func (p *icuPattern) isClass(c byte) bool {
	if _, ok := asciiClasses[c|0x20]; ok {
		return true
	}
	return p.wide && wideClasses[c|0x20] != ""
}

// quoteLiteral escapes text so that it matches itself.
func quoteLiteral(text string) string {
	var b strings.Builder
	for _, r := range text {
		b.WriteString(quoteRune(r))
	}
	return b.String()
}

// quoteRune escapes a character so that it is a literal in both engines, inside and outside a set.
func quoteRune(r rune) string {
	if r < utf8.RuneSelf && !unicode.IsLetter(r) && !unicode.IsDigit(r) && r > ' ' && r != 0x7f {
		return `\` + string(r)
	}
	return string(r)
}

// member translates the escape at i to set members. The result begins with ^ if the class is negated.
func (p *icuPattern) member(i int) (text string, n int, err error) {
	if i+1 == len(p.text) {
		return "", 0, errBadSet()
	}
	rest := p.text[i+2:]
	c := p.text[i+1]
	if lower := c | 0x20; wideClasses[lower] != "" {
		classes := wideClasses
		if !p.wide {
			classes = asciiClasses
		}
		members, known := classes[lower]
		switch {
		case !known:
			return p.text[i : i+2], 2, nil // Go supports this class
		case c != lower:
			members = "^" + members
		}
		return members, 2, nil
	}
	hex := func(digits string, n int) (string, int, error) {
		code, err := strconv.ParseUint(digits, 16, 32)
		if err != nil || code > unicode.MaxRune {
			return "", 0, value.Errorf(3689, "Unrecognized escape sequence in regular expression.")
		}
		return quoteRune(rune(code)), n, nil
	}
	switch {
	case c == 'u' && len(rest) >= 4:
		return hex(rest[:4], 6)
	case c == 'U' && len(rest) >= 8:
		return hex(rest[:8], 10)
	case c == 'x' && strings.HasPrefix(rest, "{") && strings.Contains(rest, "}"):
		end := strings.IndexByte(rest, '}')
		return hex(rest[1:end], end+3)
	case c == 'x' && len(rest) >= 2:
		return hex(rest[:2], 4)
	case c == '0':
		k := 0
		for k < len(rest) && k < 3 && rest[k] >= '0' && rest[k] <= '7' {
			k++
		}
		code, err := strconv.ParseUint("0"+rest[:k], 8, 32)
		return quoteRune(rune(code)), k + 2, err
	case c == 'c' && rest != "":
		return quoteRune(rune(rest[0] & 0x1f)), 3, nil
	case c == 'e':
		return "\x1b", 2, nil
	case c == 'N' && strings.HasPrefix(rest, "{"):
		return "", 0, errRegexpFeature(`\N{name}`)
	case (c == 'p' || c == 'P') && strings.HasPrefix(rest, "{"):
		end := strings.IndexByte(rest, '}')
		if end < 0 {
			return "", 0, value.Errorf(3689, "Unrecognized escape sequence in regular expression.")
		}
		return `\` + string(c) + "{" + propertyName(rest[1:end]) + "}", end + 3, nil
	case c >= utf8.RuneSelf:
		r, size := utf8.DecodeRuneInString(p.text[i+1:])
		return string(r), size + 1, nil
	}
	return p.text[i : i+2], 2, nil
}

// propertyName converts a Unicode property to Go's name for it: script=Greek becomes Greek.
func propertyName(name string) string {
	if kind, of, ok := strings.Cut(name, "="); ok {
		switch strings.ToLower(kind) {
		case "script", "sc", "general_category", "gc":
			return of
		}
	}
	return name
}

// maxSetDepth limits the nesting of sets.
const maxSetDepth = 50

// set translates the set that begins at i, and returns its length.
func (p *icuPattern) set(i, depth int) (text string, n int, err error) {
	if depth > maxSetDepth {
		return "", 0, errRegexpFeature("deeply nested sets")
	}
	if depth == 0 && !p.wide && strings.HasPrefix(p.text[i:], phraseSeparator) {
		return asciiSeparator, len(phraseSeparator), nil
	}
	at := i + 1
	not := strings.HasPrefix(p.text[at:], "^")
	if not {
		at++
	}
	var list []byte // the members so far
	op := ""        // the operator that awaits its right operand
	for first := at; at < len(p.text); {
		if p.text[at] == ']' && at > first {
			break
		}
		if rest := p.text[at:]; strings.HasPrefix(rest, "&&") || strings.HasPrefix(rest, "--[") {
			op, at = rest[:2], at+2
			continue
		}
		part, n, err := p.part(at, depth)
		if err != nil {
			return "", 0, err
		}
		if op != "" || strings.HasPrefix(part, "^") {
			if part, err = combineSets(string(list), op, part); err != nil {
				return "", 0, err
			}
			const stepsPerByte = 256
			if !p.meter.spend(stepsPerByte*(len(list)+len(part))) || !p.meter.reserve(len(part)) { // a class can become kilobytes
				return "", 0, p.meter.err
			}
			list, op = list[:0], ""
		}
		list = append(list, part...)
		at += n
	}
	if at >= len(p.text) {
		return "", 0, errBadSet()
	}
	members := string(list)
	switch others, inverted := strings.CutPrefix(members, "^"); {
	case not && inverted:
		members = others
	case not:
		members = "^" + members
	}
	return "[" + members + "]", at + 1 - i, nil
}

// part translates one element of a set: a nested set, a class or a character. A range counts as three characters.
func (p *icuPattern) part(at, depth int) (members string, n int, err error) {
	rest := p.text[at:]
	switch {
	case strings.HasPrefix(rest, "[:"):
		end := strings.Index(rest, ":]")
		if end < 0 {
			return "", 0, errBadSet()
		}
		name := strings.TrimPrefix(rest[2:end], "^")
		class, known := posixClasses[strings.ToLower(name)]
		if !known {
			class = `\p{` + propertyName(name) + "}"
		}
		if !p.wide && known && !strings.EqualFold(name, "punct") { // Go's includes the symbols
			return rest[:end+2], end + 2, nil
		}
		if name != rest[2:end] {
			class = "^" + class
		}
		return class, end + 2, nil
	case rest[0] == '[':
		set, n, err := p.set(at, depth+1)
		return strings.TrimSuffix(strings.TrimPrefix(set, "["), "]"), n, err
	case rest[0] == '\\':
		return p.member(at)
	}
	_, size := utf8.DecodeRuneInString(rest)
	return rest[:size], size, nil
}

// combineSets returns the union (op is empty), the intersection (&&) or the difference (--) of two member lists.
func combineSets(a, op, b string) (string, error) {
	x, err := setRanges(a)
	if err != nil {
		return "", err
	}
	y, err := setRanges(b)
	if err != nil {
		return "", err
	}
	switch op {
	case "&&":
		x = complement(unionRanges(complement(x), complement(y)))
	case "--":
		x = complement(unionRanges(complement(x), y))
	default:
		x = unionRanges(x, y)
	}
	if len(x) == 0 {
		return "^\x00-\U0010ffff", nil
	}
	var out strings.Builder
	for k := 0; k < len(x); k += 2 {
		out.WriteString(quoteRune(x[k]))
		if x[k+1] > x[k] {
			out.WriteString("-" + quoteRune(x[k+1]))
		}
	}
	return out.String(), nil
}

// setRanges converts a member list to ascending ranges, each a pair of its first and last character.
func setRanges(members string) ([]rune, error) {
	if members == "" {
		return nil, nil
	}
	re, err := syntax.Parse("["+members+"]", syntax.Perl)
	if err != nil {
		return nil, value.Errorf(value.CodeRegexp, "Invalid regular expression: %v", err)
	}
	switch re.Op {
	case syntax.OpCharClass:
		return re.Rune, nil
	case syntax.OpLiteral:
		return []rune{re.Rune[0], re.Rune[0]}, nil
	case syntax.OpAnyChar:
		return []rune{0, unicode.MaxRune}, nil
	case syntax.OpAnyCharNotNL:
		return []rune{0, '\n' - 1, '\n' + 1, unicode.MaxRune}, nil
	}
	return nil, nil
}

// unionRanges returns the union of two lists of ranges.
func unionRanges(a, b []rune) []rune {
	pairs := make([][2]rune, 0, (len(a)+len(b))/2)
	for _, list := range [][]rune{a, b} {
		for k := 0; k < len(list); k += 2 {
			pairs = append(pairs, [2]rune{list[k], list[k+1]})
		}
	}
	slices.SortFunc(pairs, func(x, y [2]rune) int { return int(x[0] - y[0]) })
	var out []rune
	for _, r := range pairs {
		if n := len(out); n > 0 && r[0] <= out[n-1]+1 {
			out[n-1] = max(out[n-1], r[1])
		} else {
			out = append(out, r[0], r[1])
		}
	}
	return out
}

// complement returns the ranges of all characters that are not in ranges.
func complement(ranges []rune) []rune {
	var out []rune
	next := rune(0)
	for k := 0; k < len(ranges); k += 2 {
		if ranges[k] > next {
			out = append(out, next, ranges[k]-1)
		}
		next = ranges[k+1] + 1
	}
	if next <= unicode.MaxRune {
		out = append(out, next, unicode.MaxRune)
	}
	return out
}
