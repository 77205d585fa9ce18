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
	var out strings.Builder
	for i := 0; i < len(p.text); {
		text, n, err := p.item(i)
		if err != nil {
			return "", err
		}
		out.WriteString(text)
		i += n
	}
	return out.String(), nil
}

// item translates what begins at i, outside of a set, and returns its length.
func (p *icuPattern) item(i int) (text string, n int, err error) {
	switch c := p.text[i]; {
	case c == '\\':
		return p.escape(i)
	case c == '[':
		return p.set(i, 0)
	case c == '(':
		return "(", p.group(i), nil
	case c == '.' && p.wide && !p.dotAll:
		return `[^` + lineEnds + `]`, 1, nil
	case (c == '*' || c == '+' || c == '?' || c == '}') && i+1 < len(p.text) && p.text[i+1] == '+':
		return "", 0, errRegexpFeature("possessive quantifiers")
	case c == '$':
		p.dollar = true
	case c == '^':
		p.leftContext = true
	}
	return p.text[i : i+1], 1, nil
}

var (
	namedGroup     = regexp.MustCompile(`^\(\?<([A-Za-z]\w*)>`)
	namedReference = regexp.MustCompile(`^\\k<(\w+)>`)
)

// group records the parenthesis at i, and returns its length. That includes a name, which is removed because the backtracking
// engine would number a named group after all others.
func (p *icuPattern) group(i int) int {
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
func (p *icuPattern) escape(i int) (text string, n int, err error) {
	if i+1 == len(p.text) {
		return "", 0, value.Errorf(3689, "Unrecognized escape sequence in regular expression.")
	}
	switch c := p.text[i+1]; c {
	case 'b', 'B':
		p.backtrack, p.leftContext = p.backtrack || p.wide, true // Go's \b is ASCII-only
		if p.wide {
			return wideBoundaries[c], 2, nil
		}
	case 'A':
		p.leftContext = true
	case 'Q':
		literal, _, _ := strings.Cut(p.text[i+2:], `\E`)
		return quoteLiteral(literal), min(len(literal)+4, len(p.text)-i), nil
	case 'k':
		if named := namedReference.FindStringSubmatch(p.text[i:]); named != nil && p.groupNames[named[1]] > 0 {
			p.backtrack = true
			return `\k<` + strconv.Itoa(p.groupNames[named[1]]) + `>`, len(named[0]), nil
		}
	case 'R':
		return `(?:\r\n|[` + lineEnds + `])`, 2, nil
	case 'Z', 'G':
		p.backtrack = true
	case 'X':
		return "", 0, errRegexpFeature(`\X`)
	default:
		member, n, err := p.member(i)
		if asciiClasses[c|0x20] != "" || p.wide && wideClasses[c|0x20] != "" { // a class translates to a list of set members
			member = "[" + member + "]"
		}
		return member, n, err
	}
	return p.text[i : i+2], 2, nil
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
	if x = combineRanges(x, op, y); len(x) == 0 {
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

// combineRanges is combineSets for lists of ranges. Membership can change only where a range begins, or after it ends.
func combineRanges(x []rune, op string, y []rune) (out []rune) {
	var edges []rune
	for k, r := range slices.Concat(x, y) {
		edges = append(edges, r+rune(k%2))
	}
	slices.Sort(edges)
	for _, r := range edges {
		a, b := inRanges(x, r), inRanges(y, r)
		member := op == "" && (a || b) || op == "&&" && a && b || op == "--" && a && !b
		switch open := len(out)%2 == 1; {
		case member && !open:
			out = append(out, r)
		case !member && open:
			out = append(out, r-1)
		}
	}
	return out
}

func inRanges(ranges []rune, r rune) bool {
	at, found := slices.BinarySearch(ranges, r)
	return found || at%2 == 1
}
