package expr

import (
	"regexp"
	"regexp/syntax"
	"strings"
)

// instructionBytes is the memory that compiling needs for each instruction of a regular expression, and for each byte of its text.
const instructionBytes = 512

// compileMetered is regexp.Compile under a meter, which has reserved the memory for the first bytes of the text.
func compileMetered(text string, reserved int, meter *workMeter) (*regexp.Regexp, error) {
	if !meter.reserve(max(len(text)/8-reserved, 0) * instructionBytes) { // most of a long translation is character classes
		return nil, meter.err
	}
	if strings.Contains(text, "{") {
		tree, err := syntax.Parse(text, syntax.Perl)
		if err != nil {
			return nil, err
		}
		if !meter.reserve(expandedSize(tree) * instructionBytes) {
			return nil, meter.err
		}
	}
	return regexp.Compile(text)
}

// expandedSize estimates the number of instructions of an expression, whose counted repetitions are written out.
func expandedSize(re *syntax.Regexp) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += expandedSize(sub)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return size
}

// searchBytes estimates the memory of a search in s.
func (p *pattern) searchBytes(e engine, s []byte) int {
	if e.fast == nil {
		return len(s) * 32 // the characters, their offsets, and what to backtrack to
	}
	return p.size * e.fast.NumSubexp() * 8 // half of the instructions may have a thread, with the positions of all groups
}
