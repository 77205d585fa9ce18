package copyto

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/files/export"
)

const (
	// keysMax bounds the columns of PARTITION_BY.
	keysMax = 16
	// nameBytesMax is the longest name of a directory that file systems take, and pathBytesMax leaves room in an S3 key.
	nameBytesMax = 255
	pathBytesMax = 768
	// nullValue stands for NULL in the name of a directory.
	nullValue = "__HIVE_DEFAULT_PARTITION__"
)

// layout divides the fields of a query among the names of directories and the files.
type layout struct {
	all []export.Field
	// keys and stored are positions in all. fields are those of stored.
	keys, stored []int
	fields       []export.Field
}

func newLayout(all []export.Field, o *options) (*layout, error) {
	l := &layout{all: all}
	if len(o.partitionBy) > keysMax {
		return nil, invalid("PARTITION_BY has more than %d columns", keysMax)
	}
	for _, name := range o.partitionBy {
		named := func(f export.Field) bool { return strings.EqualFold(f.Name, name) }
		at := slices.IndexFunc(all, named)
		switch {
		case at < 0:
			return nil, invalid("the result has no column '%s' for PARTITION_BY", name)
		case slices.Contains(l.keys, at), slices.ContainsFunc(all[at+1:], named):
			return nil, invalid("the column '%s' of PARTITION_BY occurs twice", name)
		case !isPlainName(all[at].Name):
			return nil, invalid("give the column '%s' of PARTITION_BY an alias of letters, digits and _ that begins with a letter", name)
		case all[at].IsBinary(), all[at].Type.Tp == column.TypeJSON, column.IsVector(all[at].Type):
			return nil, invalid("the column '%s' of PARTITION_BY must have text, numbers or times", name)
		}
		l.keys = append(l.keys, at)
	}
	for i, f := range all {
		if o.keepsKeys || !slices.Contains(l.keys, i) {
			l.stored, l.fields = append(l.stored, i), append(l.fields, f)
		}
	}
	if len(l.stored) == 0 {
		return nil, invalid("PARTITION_BY leaves no column for the files: use WRITE_PARTITION_COLUMNS")
	}
	return l, nil
}

// isPlainName reports whether a name can be a key as it is. DuckDB does not decode escapes in keys, and pyarrow skips directories
// that begin with _ or a point.
func isPlainName(name string) bool {
	first, _ := utf8.DecodeRuneInString(name)
	return (unicode.IsLetter(first) || unicode.IsDigit(first)) && !strings.ContainsFunc(name, func(r rune) bool {
		return !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark) && !strings.ContainsRune("_- ", r)
	})
}

// appendDirectory appends the name of the directory for a value, which is nil for NULL. It has no separator and is neither . nor ..
func appendDirectory(dst []byte, f export.Field, text []byte) ([]byte, error) {
	begin := len(dst)
	dst = append(append(dst, f.Name...), '=')
	switch {
	case text == nil:
		dst = append(dst, nullValue...)
	case string(text) == nullValue:
		return nil, &export.ValueError{Column: f.Name, Value: "'" + nullValue + "'", Remedy: "readers take that directory for NULL"}
	case !utf8.Valid(text):
		return nil, &export.ValueError{Column: f.Name, Value: "text that is not UTF-8", Remedy: "partition by its HEX"}
	}
	looksNull := strings.EqualFold(string(text), "null") // to DuckDB, unless it is escaped
	for i, c := range text[:min(len(text), nameBytesMax)] {
		plain := c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.'
		if plain && (i > 0 || !looksNull) {
			dst = append(dst, c)
		} else {
			dst = fmt.Appendf(dst, "%%%02X", c)
		}
	}
	if len(dst)-begin > nameBytesMax || len(dst) > pathBytesMax {
		return nil, &export.ValueError{Column: f.Name, Value: "a long value", Remedy: fmt.Sprintf(
			"with its escapes, a directory of PARTITION_BY has at most %d bytes, and all of them %d", nameBytesMax, pathBytesMax)}
	}
	return dst, nil
}
