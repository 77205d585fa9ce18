package syntax

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// The definitions that Scree prints have its extensions in comments, which other servers skip:
//
//	/*M!999999 scree text */      Scree reads text here.
//	/*M!999999 scree-N text */    Scree reads text in place of the N tokens before the comment, and of a versioned comment
//	                              that has just these.
//
// The mark is that of a MariaDB version that does not exist, because MariaDB's client removes all other comments from a dump. In
// text, ~ and two hexadecimal digits stand for a byte.
const hiddenMark = "/*M!999999 scree"

// Hide returns a comment in which only Scree reads own.
func Hide(own string, mode mysql.SQLMode) string {
	return hiddenMark + " " + escapeHidden(own, mode) + " */"
}

// StandIn returns a text that Scree reads as own, and other servers as standIn. standIn must not end in a comment, unless
// all of it is one versioned comment.
func StandIn(standIn, own string, mode mysql.SQLMode) string {
	theirs, ours := Parts(standIn, mode), Parts(own, mode)
	same := 0
	for same+1 < min(len(theirs), len(ours)) && standIn[:theirs[same+1].From] == own[:ours[same+1].From] {
		same++
	}
	return fmt.Sprintf("%s %s-%d %s */", standIn, hiddenMark, len(theirs)-same, escapeHidden(own[ours[same].From:], mode))
}

// CloseHidden turns the comments of Hide and StandIn into ordinary ones of the same length.
func CloseHidden(text string, mode mysql.SQLMode) string {
	return Replace(text, mode, func(t Token) string {
		if strings.HasPrefix(t.Text, hiddenMark) {
			return "/* !" + t.Text[len("/*M!"):]
		}
		return ""
	})
}

// escapeHidden escapes what would end the comment or begin another. Clients then no longer recognize the block comments in text,
// so it also escapes what they would interpret in those.
func escapeHidden(text string, mode mysql.SQLMode) string {
	text = Replace(strings.ReplaceAll(text, "~", "~7E"), mode, func(t Token) string {
		if t.Kind == Comment && strings.HasPrefix(t.Text, "/*") {
			return commentEscapes.Replace(t.Text)
		}
		return ""
	})
	text = strings.ReplaceAll(text, "CHECK OPTION", "CHECK~20OPTION") // mysqldump ends a comment before this clause
	text = strings.ReplaceAll(text, "\x00", "~00")                    // and a statement at this byte
	return strings.ReplaceAll(strings.ReplaceAll(text, "*/", "~2A/"), "/*", "/~2A")
}

var commentEscapes = strings.NewReplacer("'", "~27", `"`, "~22", "`", "~60", `\`, "~5C", "#", "~23", "--", "~2D~2D", ";", "~3B")

func unescapeHidden(text string) string {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '~' && i+2 < len(text) {
			if n, err := strconv.ParseUint(text[i+1:i+3], 16, 8); err == nil {
				c, i = byte(n), i+2
			}
		}
		b.WriteByte(c)
	}
	return b.String()
}

// Reveal returns a CREATE or ALTER statement as Scree reads it, without the comments of Hide and StandIn. It returns other
// statements unchanged.
func Reveal(text string, mode mysql.SQLMode) string {
	return RevealSome(text, mode, func(own string) string { return own })
}

// RevealSome is Reveal with the result of read in place of each hidden text. If that is empty, the comment remains.
func RevealSome(text string, mode mysql.SQLMode, read func(own string) string) string {
	if !strings.Contains(text, hiddenMark) {
		return text
	}
	s := New(text, mode)
	if verb := s.Next(); !verb.Is("create") && !verb.Is("alter") {
		return text
	}
	var out strings.Builder
	var tokens []Token // since the last comment that was revealed, which ends at done
	done := 0
	var previous, opening Token
	for t := s.Scan(); t.Kind != End; previous, t = t, s.Scan() {
		if t.Kind == Mark && t.Text != "*/" {
			opening = t
		}
		if t.Kind != Comment && t.Kind != Mark {
			tokens = append(tokens, t)
			continue
		}
		own, replaced, ok := readHidden(t)
		if !ok || replaced > len(tokens) {
			continue
		}
		if own = read(own); own == "" {
			continue
		}
		from, to := t.From, t.From
		if replaced > 0 {
			from, to = tokens[len(tokens)-replaced].From, tokens[len(tokens)-1].To()
			if previous.Kind == Mark && previous.Text == "*/" && opening.From >= done && opening.To()+1 == from {
				from, to = opening.From, previous.To()
			}
		}
		out.WriteString(text[done:from] + own + strings.TrimSuffix(text[to:t.From], " "))
		tokens, done = tokens[:0], t.To()
	}
	return out.String() + text[done:]
}

// readHidden returns the text in a comment of Hide or StandIn, and the number of tokens that it replaces.
func readHidden(t Token) (own string, replaced int, ok bool) {
	rest, ok := strings.CutPrefix(t.Text, hiddenMark)
	if !ok || t.Form == Open {
		return "", 0, false
	}
	count, own, _ := strings.Cut(strings.TrimSuffix(rest, "*/"), " ")
	if count != "" {
		n, err := strconv.Atoi(count)
		if replaced = -n; err != nil || replaced <= 0 {
			return "", 0, false
		}
	}
	return unescapeHidden(strings.TrimSuffix(own, " ")), replaced, true
}
