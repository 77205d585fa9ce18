package expr

import (
	"bytes"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
)

func likeFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_LikeSig:  {spec: "ssi:i", build: func(s *callSite) (node, error) { return newLike(s, false) }},
		tipb.ScalarFuncSig_IlikeSig: {spec: "ssi:i", build: func(s *callSite) (node, error) { return newLike(s, true) }},
	}
}

// likeNode is s LIKE pattern ESCAPE e. A constant pattern is compiled once, and so are some that come again, as those of a joined table do.
type likeNode struct {
	callNode
	chars    *chars
	constant bool
	last     []byte // the pattern of match
	escape   int64
	match    stringTest
	known    map[string]stringTest // by pattern, with that escape
	usage    optimization.Usage
	invert   bool
	sel      selectFn // nil: no direct way
}

func newLike(s *callSite, ignoreCase bool) (node, error) {
	n := &likeNode{}
	c, err := s.rowCall(func(f *frame, i int) error {
		f.out.setBool(i, n.test(f, i) != n.invert)
		return n.chars.meter.finish()
	}, s.args)
	if err != nil {
		return nil, err
	}
	n.callNode = *c.(*callNode)
	n.frame.out = &n.res
	id := n.frame.collation()
	if ignoreCase {
		id = -45 // utf8mb4_general_ci
	}
	if n.chars, err = newChars(foldRules{collation: id, pattern: true}, abs32(id) == collationBinary); err != nil {
		return nil, err
	}
	n.chars.meter = &workMeter{ctx: n.ctx}
	pattern, okP := n.nums[1].(*constNode)
	escape, okE := n.nums[2].(*constNode)
	if okP && okE && !pattern.out.null(0) && !escape.out.null(0) {
		n.constant = true
		n.compile(pattern.out.str(0), escape.out.int(0))
		if err := n.chars.meter.finish(); err != nil {
			return nil, err
		}
		n.run = withPrefilter(n.run, 0, func() int64 { return b2i(n.invert) }, n.newSearch)
	}
	n.sel = n.selector()
	return n, nil
}

// likeBytes returns the memory that the parts of a pattern need.
func likeBytes(pattern []byte) int {
	const partBytes = 256
	return bytes.Count(pattern, []byte("%")) * partBytes
}

// compile sets match, to nil if the meter refuses the memory.
func (n *likeNode) compile(pattern []byte, escape int64) {
	if escape != n.escape {
		clear(n.known)
	}
	n.last, n.escape = append(n.last[:0], pattern...), escape
	if n.match = n.known[string(pattern)]; n.match != nil || !n.chars.meter.reserve(likeBytes(pattern)) {
		return
	}
	if n.ctx.Enabled(optimization.PatternSpecialization) {
		n.usage.Record(optimization.PatternSpecialization)
		n.match = compileLike(n.last, escape, n.chars)
	} else {
		parts := parseLike(n.last, escape, n.chars)
		n.match = func(s []byte) bool { return matchParts(s, parts, n.chars) }
	}
	if n.constant || len(n.known) == likeKnownMax || len(pattern) > likeKnownBytes {
		return
	}
	if n.known == nil {
		n.known = map[string]stringTest{}
	}
	n.known[string(pattern)] = n.match
}

// likeKnownMax is how many patterns are kept, and likeKnownBytes how long they may be.
const (
	likeKnownMax   = 1024
	likeKnownBytes = 128
)

func (n *likeNode) test(f *frame, i int) bool {
	if !n.constant {
		p, e := f.a[1].str(i), f.a[2].int(i)
		if n.match == nil || e != n.escape || !bytes.Equal(p, n.last) {
			n.compile(p, e)
		}
	}
	return n.match != nil && n.match(f.a[0].str(i))
}

// eval looks at each entry of an encoded column once.
func (n *likeNode) eval(in *input) (*vec, error) {
	if n.sel != nil {
		if ok, err := n.evalEncoded(in, n.nums[0].(*columnNode), n.sel); ok || err != nil {
			return &n.res, err
		}
	}
	return n.callNode.eval(in)
}

func (n *likeNode) negate(ft *tipb.FieldType) {
	n.ft, n.invert = ft, !n.invert
	n.sel = n.selector()
}

func (n *likeNode) selector() selectFn {
	col, ok := n.nums[0].(*columnNode)
	if !ok || !n.constant || len(n.last) > shortPattern { // a selector cannot report an interruption
		return nil
	}
	return selectFiltered(n.ctx, col, n.match, n.invert, n.newSearch)
}

// likePart is what stands between two '%': literal text, or text with '_' in it.
type likePart struct {
	text []byte
	any  []bool // for each character of text, whether it is '_'; nil: none is
	size int    // characters
	// search, if not nil, finds text faster than trying each position.
	search *foldedSearch
}

// parseLike cuts a pattern at its '%'. The result has one part more than there are '%'.
func parseLike(pattern []byte, escape int64, c *chars) []likePart {
	parts := []likePart{{}}
	for len(pattern) > 0 {
		escaped := int64(pattern[0]) == escape && c.size(pattern) == 1 && len(pattern) > 1
		if escaped {
			pattern = pattern[1:]
		}
		ch := pattern[:c.size(pattern)]
		if !escaped && ch[0] == '%' {
			parts = append(parts, likePart{})
		} else {
			parts[len(parts)-1].add(ch, !escaped && ch[0] == '_')
		}
		pattern = pattern[len(ch):]
	}
	return parts
}

// add appends a character, which stands for any one if wild is set.
func (p *likePart) add(ch []byte, wild bool) {
	if wild && p.any == nil {
		p.any = make([]bool, p.size)
	}
	if p.any != nil {
		p.any = append(p.any, wild)
	}
	p.text = append(p.text, ch...)
	p.size++
}

// compileLike picks the cheapest test for a pattern. Text between two '%' is searched for from the left, as early as
// possible: what follows then has the most room, so no search need be taken back.
func compileLike(pattern []byte, escape int64, c *chars) stringTest {
	parts := parseLike(pattern, escape, c)
	switch {
	case c.folder == nil:
		return compileParts(parts, c)
	case len(parts) <= 2: // only the ends of the text matter
		return func(s []byte) bool { return matchParts(s, parts, c) }
	}
	first, searches := parts[0], withSearches(parts, c.folder)
	for i := range parts {
		parts[i].text = bytes.Clone(c.fold(parts[i].text))
	}
	match := compileParts(parts, &chars{meter: c.meter})
	return func(s []byte) bool {
		if _, ok := first.prefix(s, c); !ok {
			return false
		}
		var n int
		if c.text, n = c.folder.table.Append(c.text[:0], s); n < len(s) {
			if searches != nil && beginsWide(s[n:]) {
				return matchParts(s, searches, c)
			}
			c.text = c.folder.appendFolded(c.text, s[n:])
		}
		return match(c.text)
	}
}

// withSearches returns a copy of parts with a foldedSearch for all but the first and the last, or nil if one cannot have it.
func withSearches(parts []likePart, f *folder) []likePart {
	const partsMax = 8 // likeBytes does not count searches
	if len(parts) > partsMax {
		return nil
	}
	parts = slices.Clone(parts)
	for i := 1; i < len(parts)-1; i++ {
		if parts[i].search = newFoldedSearch(f, parts[i].text); parts[i].search == nil || parts[i].any != nil {
			return nil
		}
	}
	return parts
}

// compileParts is compileLike for characters that are compared by their bytes.
func compileParts(parts []likePart, c *chars) stringTest {
	if slices.ContainsFunc(parts, func(p likePart) bool { return p.any != nil }) {
		return compileWildcards(parts, c)
	}
	first, last := parts[0].text, parts[len(parts)-1].text
	if len(parts) == 1 {
		return func(s []byte) bool { return string(s) == string(first) }
	}
	var middle [][]byte
	for _, p := range parts[1 : len(parts)-1] {
		if len(p.text) > 0 {
			middle = append(middle, p.text)
		}
	}
	switch {
	case len(middle) == 0 && len(last) == 0:
		return func(s []byte) bool { return bytes.HasPrefix(s, first) }
	case len(middle) == 0 && len(first) == 0:
		return func(s []byte) bool { return bytes.HasSuffix(s, last) }
	case len(middle) == 1 && len(first)+len(last) == 0:
		return func(s []byte) bool { return indexOf(s, middle[0]) >= 0 }
	}
	return func(s []byte) bool { return matchPlain(s, first, middle, last) }
}

// compileWildcards is compileParts for a pattern that has a '_'. Its literal prefix and a search for its longest literal text
// reject most strings.
func compileWildcards(parts []likePart, c *chars) stringTest {
	prefix, _, _ := bytes.Cut(parts[0].text, []byte("_"))
	literal := longestLiteral(parts)
	return func(s []byte) bool {
		return bytes.HasPrefix(s, prefix) && (len(literal) == len(prefix) || indexOf(s, literal) >= 0) && matchParts(s, parts, c)
	}
}

// longestLiteral returns the longest text of a pattern that has no '_'.
func longestLiteral(parts []likePart) (literal []byte) {
	for _, p := range parts {
		for text := range bytes.SplitSeq(p.text, []byte("_")) {
			if len(text) > len(literal) {
				literal = text
			}
		}
	}
	return literal
}

func matchPlain(s, first []byte, middle [][]byte, last []byte) bool {
	if len(s) < len(first)+len(last) || !bytes.HasPrefix(s, first) || !bytes.HasSuffix(s, last) {
		return false
	}
	s = s[len(first) : len(s)-len(last)]
	for _, m := range middle {
		at := indexOf(s, m)
		if at < 0 {
			return false
		}
		s = s[at+len(m):]
	}
	return true
}

// matchParts is the general matcher: the first part stands at the front, the last at the end, the others in between.
func matchParts(s []byte, parts []likePart, c *chars) bool {
	n, ok := parts[0].prefix(s, c)
	if !ok || len(parts) == 1 {
		return ok && n == len(s)
	}
	s = s[n:]
	for i := 1; i < len(parts)-1; i++ {
		if n = parts[i].end(s, c); n < 0 {
			return false
		}
		s = s[n:]
	}
	last := &parts[len(parts)-1]
	at := len(s)
	for range last.size {
		if at == 0 {
			return false
		}
		at -= c.lastSize(s[:at])
	}
	n, ok = last.prefix(s[at:], c)
	return ok && n == len(s)-at
}

// end returns the end of the first match of the part in s, or -1.
func (p *likePart) end(s []byte, c *chars) int {
	if p.search != nil {
		return p.search.end(s)
	}
	for at := 0; ; at += c.size(s[at:]) {
		if n, ok := p.prefix(s[at:], c); ok {
			return at + n
		}
		if at == len(s) || !c.mayTry(p.text) {
			return -1
		}
	}
}

// prefix matches the part at the front of s and tells how many bytes it took.
func (p *likePart) prefix(s []byte, c *chars) (n int, ok bool) {
	if p.any == nil {
		return c.prefix(s, p.text)
	}
	text := p.text
	for _, any := range p.any {
		if n >= len(s) {
			return 0, false
		}
		ks, kt := c.size(s[n:]), c.size(text)
		if !any && !c.equal(s[n:n+ks], text[:kt]) {
			return 0, false
		}
		n, text = n+ks, text[kt:]
	}
	return n, true
}
