package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/tidb"
)

// Version is that of the MySQL release whose grammar Scree follows: comments that begin with a later one are not part of the statement.
const Version = 90700

// beginsLine reports whether the dash at the front begins a comment: another one follows, and then a space, a control character or the end.
func (s *Scanner) beginsLine() bool {
	if s.next(1) != '-' {
		return false
	}
	if s.pos+2 == len(s.text) {
		return true
	}
	c := s.text[s.pos+2]
	return c <= ' ' || c == 0x7f
}

// line gives a comment up to the end of the line.
func (s *Scanner) line() Token {
	if n := strings.IndexByte(s.text[s.pos:], '\n'); n >= 0 {
		return s.take(Comment, n+1)
	}
	return s.take(Comment, len(s.text)-s.pos)
}

// comment gives what begins with /*.
func (s *Scanner) comment() Token {
	runs, n := s.mark()
	if runs {
		s.versioned = true
		return s.take(Mark, n)
	}
	if n > 0 {
		return s.newer()
	}
	kind := Comment
	if s.next(2) == '+' && s.last.kind == Word && takesHints[strings.ToLower(s.text[s.last.from:s.last.to])] {
		kind = Hint
	}
	from, _ := s.resume(s.pos + 2)
	if n := strings.Index(s.text[from:], "*/"); n >= 0 {
		return s.take(kind, from+n+2-s.pos)
	}
	return s.takeOpen(kind, max(from, len(s.text)-1)) // the last character may be a star
}

// takesHints are the words that may have hints behind them. Elsewhere a hint is a comment.
var takesHints = map[string]bool{"select": true, "insert": true, "replace": true, "update": true, "delete": true, "create": true, "partition": true}

// mark reads the beginning of a comment that is part of the statement if the server is new enough: runs tells whether it is. n is the length of
// the mark, 0 for all other comments.
func (s *Scanner) mark() (runs bool, n int) {
	switch rest := s.text[s.pos:]; s.next(2) {
	case '!':
		version, digits := 0, 0
		for digits < 6 && classes[s.next(3+digits)] == digit {
			version = 10*version + int(rest[3+digits]-'0')
			digits++
		}
		switch {
		case digits < 5:
			return true, 3
		case digits == 6 && classes[s.next(9)] != space: // the sixth digit counts if a space follows
			version, digits = version/10, 5
		}
		return version <= Version, 3 + digits
	case 'T':
		return tidbMark(rest)
	}
	return false, 0
}

// tidbMark is mark for /*T! and /*T![feature], which TiDB has.
func tidbMark(rest string) (runs bool, n int) {
	const begin = "/*T!"
	if !strings.HasPrefix(rest, begin) {
		return false, 0
	}
	if len(rest) == len(begin) || rest[len(begin)] != '[' {
		return true, len(begin)
	}
	end := len(begin) + 1
	for end < len(rest) && (classes[rest[end]] >= digit || rest[end] == ',') {
		end++
	}
	if end == len(rest) || rest[end] != ']' {
		return true, len(begin)
	}
	return tidb.CanParseFeature(strings.Split(rest[len(begin)+1:end], ",")...), end + 1
}

// newer gives a comment that is for a newer server. Other comments may be in it.
func (s *Scanner) newer() Token {
	for at := s.pos + 2; at < len(s.text); {
		n := strings.IndexAny(s.text[at:], "*/")
		if n < 0 {
			break
		}
		at += n
		switch rest := s.text[at:]; {
		case strings.HasPrefix(rest, "*/"):
			return s.take(Comment, at+2-s.pos)
		case strings.HasPrefix(rest, "/*"):
			end := strings.Index(rest[2:], "*/")
			if end < 0 {
				return s.takeOpen(Comment, s.pos)
			}
			at += end + 4
		default:
			at++
		}
	}
	return s.takeOpen(Comment, s.pos)
}
