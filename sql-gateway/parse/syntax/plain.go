package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Plain resolves versioned comments, which the SQL parser evaluates differently from MySQL. It overwrites with spaces the comments
// that this server does not execute, the marks of those that it does, and "--" comments. Tokens keep their offsets.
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
		case t.Kind == Comment && parserMayMisread(t.Text):
			if t.Form == Open {
				return text[:t.From] + unterminatedComment
			}
			blank(t)
		case t.Kind == End && t.Form == Open:
			return text[:mark] + unterminatedComment
		case t.Kind == End && out != nil:
			return string(out)
		case t.Kind == End:
			return text
		}
	}
}

// unterminatedComment makes the parser report a syntax error.
const unterminatedComment = "/*"

// parserMayMisread reports whether the parser might treat the content of a comment as part of the statement.
func parserMayMisread(comment string) bool {
	return strings.HasPrefix(comment, "/*!") || strings.HasPrefix(comment, "/*T!") || strings.HasPrefix(comment, "--")
}

// Portable converts a text from the given SQL mode to the default mode: strings use backslash escapes, and identifiers use
// backquotes.
func Portable(text string, mode mysql.SQLMode) string {
	if !mode.HasNoBackslashEscapesMode() && !mode.HasANSIQuotesMode() {
		return text
	}
	return Replace(text, mode, func(t Token) string {
		switch {
		case t.Form == Open:
		case t.Kind == String && strings.IndexByte(t.Text, '\\') >= 0:
			return Quote(t.Value(mode), 0)
		case t.Kind == Name && t.Text[0] == '"':
			return sqlquote.Identifier(unquote(t.Text))
		}
		return ""
	})
}

// Value returns the value of a string token, without quotes and with escapes decoded.
func (t Token) Value(mode mysql.SQLMode) string {
	inside := t.Text[1:max(len(t.Text)-1, 1)]
	if t.Form != Escaped {
		return inside
	}
	return string(AppendValue(make([]byte, 0, len(inside)), inside, t.Text[0], mode))
}

// AppendValue decodes the text between the quotes of an Escaped string and appends it to dst. It keeps the backslash of \% and \_,
// because LIKE needs it.
func AppendValue[T string | []byte](dst []byte, inside T, quote byte, mode mysql.SQLMode) []byte {
	escapes := !mode.HasNoBackslashEscapesMode()
	for i := 0; i < len(inside); i++ {
		c := inside[i]
		switch {
		case c == quote:
			i++ // a doubled quote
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

// Unescaped returns the byte that a backslash followed by c denotes, in strings and in LOAD DATA files.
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

// Quote returns value as a string literal for the given SQL mode.
func Quote(value string, mode mysql.SQLMode) string {
	if !mode.HasNoBackslashEscapesMode() {
		value = strings.ReplaceAll(value, `\`, `\\`)
	}
	return "'" + strings.ReplaceAll(value, "'", "''") + "'"
}

// CloseTiDBComments turns the comments that only TiDB and Scree execute into ordinary ones, as they are in MySQL and MariaDB.
func CloseTiDBComments(text string, mode mysql.SQLMode) string {
	for s := New(text, mode); ; {
		switch t := s.Scan(); {
		case t.Kind == End:
			return CloseHidden(text, mode)
		case strings.HasPrefix(t.Text, "/*T!"):
			text = text[:t.From] + "/* !" + text[t.From+len("/*T!"):]
			s = New(text, mode) // the content is no longer SQL: a quote in it opens no string
		}
	}
}

// ModeOf returns the SQL mode for another server's value of sql_mode. It ignores unknown names, which do not affect scanning.
func ModeOf(names string) (mode mysql.SQLMode) {
	for name := range strings.SplitSeq(names, ",") {
		mode |= mysql.Str2SQLMode[name]
	}
	return mode
}
