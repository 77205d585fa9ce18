package dialect

import (
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Decode converts a statement from the client's character set to UTF-8. A string that follows an introducer, such as _binary'...',
// keeps its bytes. A string that is invalid in the character set also keeps its bytes and gets a _binary introducer, because it may
// be meant for a binary column.
func Decode(text string, from *charset.Charset, mode mysql.SQLMode) string {
	if from.Native() || syntax.IsASCII(text) {
		return text
	}
	out := make([]byte, 0, len(text)+len(text)/2)
	decode := func(part string) (ok bool) {
		out, ok = from.AppendDecoded(out, []byte(part))
		return ok
	}
	end, introduced := 0, false
	s := syntax.New(maskNonASCII(text, from), mode)
	for {
		t := s.Next()
		decode(text[end:t.From])
		end = t.To()
		part := text[t.From:end]
		if t.Kind == syntax.End {
			return string(out)
		}
		if t.Kind != syntax.String {
			introduced = t.Kind == syntax.Word && part[0] == '_' && charset.Find(part[1:]) != nil
			decode(part)
			continue
		}
		before := len(out)
		switch {
		case introduced:
			out = appendRaw(out, part, from, mode)
		case !decode(part):
			out = appendRaw(append(out[:before], "_binary"...), part, from, mode)
		}
		introduced = false
	}
}

// maskNonASCII replaces every byte of each non-ASCII character with a byte that scans as a letter. The trailing byte of a
// multi-byte character could otherwise be mistaken for a quote or a backslash.
func maskNonASCII(text string, in *charset.Charset) string {
	out := []byte(text)
	for i := 0; i < len(out); {
		if out[i] < utf8.RuneSelf {
			i++
			continue
		}
		for end := i + in.Next([]byte(text[i:min(i+4, len(text))])); i < end; i++ {
			out[i] = utf8.RuneSelf
		}
	}
	return string(out)
}

// appendRaw appends a string literal without converting it. It doubles a backslash byte inside a multi-byte character, because the
// parser would treat it as an escape.
func appendRaw(dst []byte, s string, in *charset.Charset, mode mysql.SQLMode) []byte {
	for i := 0; i < len(s); {
		n := 1
		if s[i] >= utf8.RuneSelf {
			n = in.Next([]byte(s[i:min(i+4, len(s))]))
		}
		for k := i; k < i+n; k++ {
			if dst = append(dst, s[k]); k > i && s[k] == '\\' && !mode.HasNoBackslashEscapesMode() {
				dst = append(dst, '\\')
			}
		}
		i += n
	}
	return dst
}
