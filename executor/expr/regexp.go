package expr

import (
	"bytes"
	"io"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dlclark/regexp2/v2"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

// regexpFunctions has REGEXP, REGEXP_LIKE, _INSTR, _SUBSTR and _REPLACE.
func regexpFunctions() functions {
	out := functions{}
	add := func(spec string, match int, bind func(r *regexpCall, f *frame) kernel, sigs ...tipb.ScalarFuncSig) {
		for _, sig := range sigs {
			out[sig] = function{spec: spec, bind: func(f *frame) (kernel, error) { return bindRegexp(f, match, bind) }}
		}
	}
	byRow := func(row func(r *regexpCall, f *frame, i int) error) func(*regexpCall, *frame) kernel {
		return func(r *regexpCall, _ *frame) kernel { return r.eachRow(row) }
	}
	add("ss:i", -1, (*regexpCall).bindLike, tipb.ScalarFuncSig_RegexpSig, tipb.ScalarFuncSig_RegexpUTF8Sig)
	add("ss?s:i", 2, (*regexpCall).bindLike, tipb.ScalarFuncSig_RegexpLikeSig, tipb.ScalarFuncSig_RegexpLikeUTF8Sig)
	add("ss?iiis:i", 5, byRow((*regexpCall).instr), tipb.ScalarFuncSig_RegexpInStrSig, tipb.ScalarFuncSig_RegexpInStrUTF8Sig)
	add("ss?iis:s", 4, byRow((*regexpCall).substr), tipb.ScalarFuncSig_RegexpSubstrSig, tipb.ScalarFuncSig_RegexpSubstrUTF8Sig)
	add("sss?iis:s", 5, byRow((*regexpCall).replace), tipb.ScalarFuncSig_RegexpReplaceSig, tipb.ScalarFuncSig_RegexpReplaceUTF8Sig)
	return out
}

// regexpTimeout bounds one match by the backtracking engine.
const regexpTimeout = time.Second

// pattern is a regular expression, compiled for the texts that it meets: see icuPattern.
type pattern struct {
	flags   string
	plain   engine // for texts in ASCII
	wide    engine // for others
	uniform bool   // plain is right for all texts
	atFront bool   // there is no match but at the beginning of a text
	full    engine // the backtracking one, for what depends on more than the text from the search's start on
	size    int    // the number of instructions of plain
	// runes and offsets are the buffers for a text of the backtracking engine.
	runes   []rune
	offsets []int
	icuPattern
}

// engine finds matches. Go's is linear in its input; what it does not know, look-around and back references, goes to the backtracking one.
type engine struct {
	fast   *regexp.Regexp
	slow   *regexp2.Regexp
	needed *literalPrefilter // of fast; may be nil
}

func (e engine) missing() bool { return e.fast == nil && e.slow == nil }

// compilePattern compiles under a meter, which may be nil. The result is meaningless if the meter has an error.
func compilePattern(text, flags string, meter *workMeter) (*pattern, error) {
	if !meter.reserve(len(text) * instructionBytes) {
		return nil, meter.err
	}
	p := &pattern{flags: flags}
	p.icuPattern = icuPattern{text: text, dotAll: strings.Contains(flags, "s"), meter: meter}
	plain, err := p.icuPattern.translate()
	if err != nil {
		return nil, err
	}
	if p.plain.fast, err = compileMetered(p.withFlags(plain), len(text), meter); err != nil || p.backtrack {
		p.plain.fast = nil
		if err := p.backtracking(); err != nil {
			return nil, err
		}
		p.plain, p.wide = p.full, p.full
		return p, nil
	}
	if wide, err := p.translateWide(); err == nil && wide == plain && !p.backtrack {
		p.uniform = true
	}
	p.size, p.atFront = describeProgram(p.withFlags(plain))
	p.plain.needed = newLiteralPrefilter(p.withFlags(plain))
	return p, nil
}

// describeProgram returns the number of instructions of a valid expression, and whether each match begins with the text, as of ^a.
func describeProgram(text string) (size int, atFront bool) {
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return 0, false
	}
	prog, err := syntax.Compile(tree.Simplify())
	if err != nil {
		return 0, false
	}
	return len(prog.Inst), prog.StartCond()&syntax.EmptyBeginText != 0
}

func (p *pattern) withFlags(text string) string {
	if p.flags == "" {
		return text
	}
	return "(?" + p.flags + ")" + text
}

func (p *pattern) translateWide() (string, error) {
	t := icuPattern{text: p.text, wide: true, dotAll: p.dotAll, meter: p.meter}
	out, err := t.translate()
	p.backtrack = p.backtrack || t.backtrack
	return out, err
}

// backtracking compiles for the backtracking engine.
func (p *pattern) backtracking() error {
	if !p.full.missing() {
		return nil
	}
	text, err := p.translateWide()
	if err != nil {
		return err
	}
	if !p.meter.reserve(len(text) * instructionBytes / 8) { // most of a long translation is character classes
		return p.meter.err
	}
	unbounded := regexp2.OptionMaxBacktrackingStackSize(-1) // searchBytes charges the stack, and the default refuses long texts
	if p.full.slow, err = regexp2.Compile(p.withFlags(text), unbounded); err != nil {
		return value.Errorf(value.CodeRegexp, "Invalid regular expression: %v", err)
	}
	p.full.slow.MatchTimeout = regexpTimeout
	return nil
}

// engineFor picks the fastest engine that is right for a search in s from a byte on.
func (p *pattern) engineFor(s []byte, from int) (engine, error) {
	switch {
	case from > 0 && p.leftContext, p.dollar && len(s) > 0 && s[len(s)-1] == '\n':
		return p.full, p.backtracking()
	case p.uniform || isPlain(s):
		return p.plain, nil
	case !p.wide.missing():
		return p.wide, nil
	}
	text, err := p.translateWide()
	if err != nil {
		return engine{}, err
	}
	if !p.backtrack {
		p.wide.fast, err = compileMetered(p.withFlags(text), 0, p.meter)
	}
	if p.backtrack || err != nil {
		err = p.backtracking()
		p.wide = p.full
	} else if p.plain.needed != nil {
		p.wide.needed = newLiteralPrefilter(p.withFlags(text))
	}
	return p.wide, err
}

// isPlain reports whether s is ASCII, without ends of lines but \n.
func isPlain(s []byte) bool {
	for _, c := range s {
		if c >= utf8.RuneSelf || c >= '\v' && c <= '\r' {
			return false
		}
	}
	return true
}

// find gives the byte offsets in s of the first match from a byte on, and of its groups, -1 for a group that took no part; nil is no match.
func (p *pattern) find(s []byte, from int) ([]int, error) {
	if from > 0 && p.atFront {
		return nil, nil
	}
	e, err := p.engineFor(s, from)
	if err != nil {
		return nil, err
	}
	if !p.meter.spend(len(s)) || !p.meter.reserveOnce(p.searchBytes(e, s)) { // each search may read all of s
		return nil, p.meter.err
	}
	if e.needed.excludes(s[from:]) {
		return nil, nil
	}
	if e.fast != nil {
		var at []int
		if text := p.metered(s[from:]); text != nil {
			at = e.fast.FindReaderSubmatchIndex(text)
		} else {
			at = e.fast.FindSubmatchIndex(s[from:])
		}
		for k := range at {
			if at[k] >= 0 {
				at[k] += from
			}
		}
		return at, nil
	}
	p.runes, p.offsets = slices.Grow(p.runes[:0], len(s)), slices.Grow(p.offsets[:0], len(s)+1)
	runes, offsets := p.runes, p.offsets
	start := 0
	for at, r := range string(s) {
		if at < from {
			start++
		}
		runes, offsets = append(runes, r), append(offsets, at)
	}
	offsets = append(offsets, len(s))
	m, err := e.slow.FindRunesMatchStartingAt(runes, start)
	if err != nil {
		return nil, value.Errorf(value.CodeRegexp, "Timeout exceeded in regular expression match.")
	}
	if m == nil {
		return nil, nil
	}
	var at []int
	for _, g := range m.Groups() {
		if len(g.Captures) == 0 {
			at = append(at, -1, -1)
			continue
		}
		at = append(at, offsets[g.RuneIndex], offsets[g.RuneIndex+g.RuneLength])
	}
	return at, nil
}

// meteredSteps is the product of the sizes of a text and a program above which a search is interruptible, and therefore slower.
const meteredSteps = 1 << 28

// metered returns a reader of s that ends with the query, or nil if a search in s is short.
func (p *pattern) metered(s []byte) io.RuneReader {
	steps := p.size
	if p.plain.fast != nil {
		steps *= 1 + p.plain.fast.NumSubexp()/8 // a step may copy the positions of all groups
	}
	if len(s)*steps <= meteredSteps {
		return nil
	}
	return meteredText{bytes.NewReader(s), p.meter, steps}
}

type meteredText struct {
	text  io.RuneReader
	meter *workMeter
	steps int // for each character
}

// ReadRune implements io.RuneReader.
func (t meteredText) ReadRune() (r rune, size int, err error) {
	if !t.meter.spend(t.steps) {
		return 0, 0, io.EOF
	}
	return t.text.ReadRune()
}

// matches tells whether s has a match.
func (p *pattern) matches(s []byte) (bool, error) {
	e, err := p.engineFor(s, 0)
	if err != nil {
		return false, err
	}
	if e.fast != nil && p.metered(s) == nil {
		return !e.needed.excludes(s) && p.meter.reserveOnce(p.searchBytes(e, s)) && e.fast.Match(s), nil
	}
	at, err := p.find(s, 0)
	return at != nil, err
}

// regexpCall is one call of a function, with the pattern of the last row.
type regexpCall struct {
	meter  workMeter
	match  int // position of the match type argument, -1 without
	fold   bool
	binary bool
	text   []byte
	flags  []byte
	last   *pattern
}

func bindRegexp(f *frame, match int, bind func(r *regexpCall, f *frame) kernel) (kernel, error) {
	c, err := f.collator()
	if err != nil {
		return nil, err
	}
	fold := c.CaseInsensitive() && strings.HasSuffix(value.CollationName(f.collation()), "_ci")
	r := &regexpCall{match: match, fold: fold, binary: abs32(f.collation()) == collationBinary}
	r.meter.ctx = f.ctx
	return bind(r, f), nil
}

func (r *regexpCall) eachRow(row func(r *regexpCall, f *frame, i int) error) kernel {
	return eachRow(func(f *frame, i int) error {
		err := row(r, f, i)
		if refusal := r.meter.finish(); refusal != nil {
			r.last = nil // it may lack an engine
			return refusal
		}
		return err
	})
}

// bindLike binds REGEXP. With a constant pattern, it searches whole batches for the pattern's literals first.
func (r *regexpCall) bindLike(f *frame) kernel {
	run := r.eachRow((*regexpCall).like)
	for _, arg := range f.nums[1:] {
		if c, ok := arg.(*constNode); !ok || c.out.null(0) {
			return run
		}
	}
	return withPrefilter(run, 0, func() int64 { return 0 }, func() rowFilter {
		p, err := r.pattern(f, 0)
		if err != nil { // the first row reports it
			return nil
		}
		text, err := p.translateWide()
		if err != nil || p.backtrack {
			return nil
		}
		return newLiteralPrefilter(p.withFlags(text)).rowFilter()
	})
}

// pattern compiles argument 1 at row i, unless it is that of the row before.
func (r *regexpCall) pattern(f *frame, i int) (*pattern, error) {
	text, match := f.a[1].str(i), []byte(nil)
	if r.match >= 0 && r.match < len(f.a) {
		match = f.a[r.match].str(i)
	}
	if r.last != nil && bytes.Equal(text, r.text) && bytes.Equal(match, r.flags) {
		return r.last, nil
	}
	if len(text) == 0 {
		return nil, value.Errorf(3685, "Illegal argument to a regular expression.")
	}
	flags, err := r.parseFlags(match)
	if err != nil {
		return nil, err
	}
	p, err := compilePattern(string(text), flags, &r.meter)
	if err != nil {
		return nil, err
	}
	if !f.ctx.Enabled(optimization.PatternSpecialization) {
		p.plain.needed, p.atFront = nil, false
	}
	r.text, r.flags, r.last = append(r.text[:0], text...), append(r.flags[:0], match...), p
	return p, nil
}

// parseFlags turns a match type, on top of the collation's case rule, to the engine's flags. The last of c and i wins.
func (r *regexpCall) parseFlags(match []byte) (string, error) {
	var fold, multi, dot string
	if r.fold && !r.binary {
		fold = "i"
	}
	for _, c := range match {
		switch c {
		case 'c':
			fold = ""
		case 'i':
			fold = "i"
		case 'm':
			multi = "m"
		case 'n':
			dot = "s"
		case 'u': // lines end with \n only: what the engines do anyway
		default:
			return "", value.Errorf(value.CodeWrongArguments, "Incorrect arguments to regexp match type")
		}
	}
	return fold + multi + dot, nil
}

func (r *regexpCall) like(f *frame, i int) error {
	p, err := r.pattern(f, i)
	if err != nil {
		return err
	}
	found, err := p.matches(f.a[0].str(i))
	f.out.setBool(i, found)
	return err
}

// start is the byte offset of the position argument k, from 1 in characters; without it 0.
func (r *regexpCall) start(f *frame, k, i int) (int, error) {
	s := f.a[0].str(i)
	if k >= len(f.a) {
		return 0, nil
	}
	pos := f.a[k].int(i)
	if n := int64(runes(s, r.binary)); pos < 1 || pos > n+1 {
		return 0, errRegexpIndex()
	}
	return cutAt(s, int(pos-1), r.binary), nil
}

// optional is an integer argument, or 1 without it.
func (f *frame) optional(k, i int, missing int64) int64 {
	if k >= len(f.a) {
		return missing
	}
	return f.a[k].int(i)
}

// nth finds the occurrence-th match from a byte offset on; offsets are of s.
func (r *regexpCall) nth(f *frame, i, from int, occurrence int64) (at []int, err error) {
	p, err := r.pattern(f, i)
	if err != nil {
		return nil, err
	}
	s := f.a[0].str(i)
	for n := max(occurrence, 1); ; n-- {
		if at, err = p.find(s, from); at == nil || n == 1 {
			return at, err
		}
		if from = r.after(s, at); from > len(s) {
			return nil, nil
		}
	}
}

// after is where the search goes on behind a match: one character further if it was empty.
func (r *regexpCall) after(s []byte, at []int) int {
	if at[1] > at[0] {
		return at[1]
	}
	return at[1] + max(cutAt(s[at[1]:], 1, r.binary), 1)
}

func (r *regexpCall) instr(f *frame, i int) error {
	from, err := r.start(f, 2, i)
	if err != nil {
		return err
	}
	if from > 0 && from == len(f.a[0].str(i)) { // the other functions may start at the end
		return errRegexpIndex()
	}
	option := f.optional(4, i, 0)
	if option != 0 && option != 1 {
		return value.Errorf(value.CodeWrongArguments, "Incorrect arguments to regexp_instr: return_option must be 1 or 0.")
	}
	at, err := r.nth(f, i, from, f.optional(3, i, 1))
	if err != nil || at == nil {
		f.out.i64[i] = 0
		return err
	}
	return f.setInt(i, runes(f.a[0].str(i)[:at[option]], r.binary)+1)
}

func (r *regexpCall) substr(f *frame, i int) error {
	from, err := r.start(f, 2, i)
	if err != nil {
		return err
	}
	at, err := r.nth(f, i, from, f.optional(3, i, 1))
	if err != nil || at == nil {
		f.out.setNull(i)
		return err
	}
	return f.put(i, f.a[0].str(i)[at[0]:at[1]])
}

// replace replaces one occurrence, or all for occurrence 0.
func (r *regexpCall) replace(f *frame, i int) error {
	from, err := r.start(f, 3, i)
	if err != nil {
		return err
	}
	p, err := r.pattern(f, i)
	if err != nil {
		return err
	}
	s, with, which := f.a[0].str(i), f.a[2].str(i), f.optional(4, i, 0)
	done := 0
	for n := int64(1); from <= len(s) && (which <= 0 || n <= which); n++ {
		at, err := p.find(s, from)
		if err != nil {
			return err
		}
		if at == nil {
			break
		}
		if which <= 0 || n == which {
			f.out.data = append(f.out.data, s[done:at[0]]...)
			if f.out.data, err = p.appendReplacement(f.out.data, with, s, at); err != nil {
				return err
			}
			done = at[1]
		}
		if len(f.out.data) > maxBatchBytes {
			return tooLarge()
		}
		from = r.after(s, at)
	}
	return f.putAppended(i, append(f.out.data, s[done:]...))
}
