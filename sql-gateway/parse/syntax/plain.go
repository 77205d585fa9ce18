package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Plain gives a text in which nothing depends on the server's version, as the SQL parser would decide it otherwise than MySQL: spaces take the place
// of comments for newer servers, and of the marks around what is part of the statement. Tokens stay where they are.
func Plain(text string, mode mysql.SQLMode) string {
	if !strings.Contains(text, "/*!") && !strings.Contains(text, "/*T!") && !strings.Contains(text, "--") {
		return text
	}
	var out []byte
	blank := func(t Token) {
		if out == nil {
			out = []byte(text)
		}
		for i := t.From; i < t.To(); i++ {
			if out[i] != '\n' {
				out[i] = ' '
			}
		}
	}
	mark := 0
	s := New(text, mode)
	for {
		t := s.Scan()
		switch {
		case t.Kind == Mark:
			mark = t.From
			blank(t)
		case t.Kind == Comment && isForServers(t.Text):
			if t.Form == Open {
				return text[:t.From] + unclosed
			}
			blank(t)
		case t.Kind == End && t.Form == Open:
			return text[:mark] + unclosed
		case t.Kind == End && out != nil:
			return string(out)
		case t.Kind == End:
			return text
		}
	}
}

// unclosed is a comment without its end, which the parser refuses.
const unclosed = "/*"

// isForServers tells comments that the parser may take for a part of the statement.
func isForServers(comment string) bool {
	return strings.HasPrefix(comment, "/*!") || strings.HasPrefix(comment, "/*T!") || strings.HasPrefix(comment, "--")
}

// Portable writes a text for readers that know no SQL mode: with strings that have escapes, and names in back quotes.
func Portable(text string, mode mysql.SQLMode) string {
	if !mode.HasNoBackslashEscapesMode() && !mode.HasANSIQuotesMode() {
		return text
	}
	var out strings.Builder
	end := 0
	s := New(text, mode)
	for {
		t := s.Next()
		other := ""
		switch {
		case t.Kind == End:
			return out.String() + text[end:]
		case t.Form == Open:
		case t.Kind == String && strings.IndexByte(t.Text, '\\') >= 0:
			other = Quote(t.Value(mode), 0)
		case t.Kind == Name && t.Text[0] == '"':
			other = sqlquote.Identifier(unquoted(t.Text))
		}
		if other != "" {
			out.WriteString(text[end:t.From] + other)
			end = t.To()
		}
	}
}

// Value is what a string says.
func (t Token) Value(mode mysql.SQLMode) string {
	inside := t.Text[1:max(len(t.Text)-1, 1)]
	if t.Form != Escaped {
		return inside
	}
	return string(AppendValue(make([]byte, 0, len(inside)), inside, t.Text[0], mode))
}

// AppendValue appends what the inside of a string says that is Escaped. The backslash of \% and \_ stays, as LIKE needs it.
func AppendValue[T string | []byte](dst []byte, inside T, quote byte, mode mysql.SQLMode) []byte {
	escapes := !mode.HasNoBackslashEscapesMode()
	for i := 0; i < len(inside); i++ {
		c := inside[i]
		switch {
		case c == quote:
			i++ // doubled
		case c == '\\' && escapes && i+1 < len(inside):
			i++
			if c = inside[i]; c == '%' || c == '_' {
				dst = append(dst, '\\')
			} else {
				c = Unescaped(c)
			}
		}
		dst = append(dst, c)
	}
	return dst
}

// Unescaped is what a character behind a backslash means, in strings and in the files of LOAD DATA.
func Unescaped(c byte) byte {
	switch c {
	case '0':
		return 0
	case 'b':
		return '\b'
	case 'n':
		return '\n'
	case 'r':
		return '\r'
	case 't':
		return '\t'
	case 'Z':
		return 26
	}
	return c
}

// Quote writes a string.
func Quote(value string, mode mysql.SQLMode) string {
	if !mode.HasNoBackslashEscapesMode() {
		value = strings.ReplaceAll(value, `\`, `\\`)
	}
	return "'" + strings.ReplaceAll(value, "'", "''") + "'"
}
