package tabular

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
)

// null is NULL in the format of LOAD DATA.
const null = `\N`

// Write writes the rows in the default format of LOAD DATA: tab-separated values, one row per line, backslash escapes and \N for
// NULL. The values are in the order of t.Columns. read, if not nil, is called with the number of file bytes read since its last
// call.
func (t *Table) Write(ctx context.Context, w io.Writer, read func(n int)) error {
	out := bufio.NewWriterSize(w, 1<<16)
	var line []byte
	first := true
	for _, p := range t.parts {
		err := t.eachRow(ctx, p, read, func(values [][]byte) error {
			line = line[:0]
			for i, v := range values {
				if i > 0 {
					line = append(line, '\t')
				}
				line = append(line, v...)
			}
			if first && hasByteOrderMark(line) { // which LOAD DATA would interpret
				line = slices.Insert(line, 0, '\\')
			}
			first = false
			_, err := out.Write(append(line, '\n'))
			return err
		})
		if err != nil {
			return err
		}
	}
	return out.Flush()
}

func hasByteOrderMark(line []byte) bool {
	start := string(line[:min(len(line), 3)])
	return start == "\xef\xbb\xbf" || strings.HasPrefix(start, "\xff\xfe") || strings.HasPrefix(start, "\xfe\xff")
}

func appendEscaped(dst, value []byte) []byte {
	for _, c := range value {
		switch c {
		case '\\', '\t':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case 0:
			dst = append(dst, '\\', '0')
		default:
			dst = append(dst, c)
		}
	}
	return dst
}
