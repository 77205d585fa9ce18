package tabular

import (
	"bytes"
	"errors"
	"io"
	"strings"
)

// separators are the candidate cell separators, most likely first.
var separators = []byte{',', ';', '\t', '|'}

// detectDialect infers the dialect from a sample. Unless wanted or a "sep=" line specifies the separator, it chooses the one with
// the highest score.
func detectDialect(sample []byte, wanted byte) dialect {
	end := byte('\n')
	if bytes.IndexByte(sample, end) < 0 && bytes.IndexByte(sample, '\r') >= 0 {
		end = '\r'
	}
	if line, _, _ := bytes.Cut(sample, []byte{end}); wanted == 0 {
		// Excel writes and reads a first line such as "sep=;".
		if sep, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(string(line))), "sep="); ok && len(sep) == 1 {
			wanted = sep[0]
		} else if ok && sep == "" {
			wanted = '\t'
		}
	}
	if wanted != 0 {
		return dialect{wanted, end, hasEscapes(sample, wanted)}
	}
	best, most := dialect{separator: ',', lineEnd: end}, 0
	for _, sep := range separators {
		f := dialect{sep, end, hasEscapes(sample, sep)}
		if score := f.score(sample); score > most {
			best, most = f, score
		}
	}
	return best
}

// score returns the largest number of cells that lie in records of one width. Records with a single cell do not count.
func (f dialect) score(sample []byte) int {
	widths := make(map[int]int)
	for r := newRecordReader("", bytes.NewReader(sample), f); ; {
		cells, _, err := r.next()
		if err != nil {
			break // the sample may end within quotes
		}
		if len(cells) > 1 {
			widths[len(cells)]++
		}
	}
	most := 0
	for width, n := range widths {
		most = max(most, n*width)
	}
	return most
}

// hasEscapes reports whether the sample uses backslash escapes: a cell is \N, or a \" does not end a cell.
func hasEscapes(sample []byte, sep byte) bool {
	for rest := sample; ; {
		at := bytes.IndexByte(rest, '\\')
		if at < 0 || at+2 >= len(rest) {
			return false
		}
		begins := at == 0 || rest[at-1] == sep || rest[at-1] == '\n'
		after := rest[at+2]
		ends := after == sep || after == '\n' || after == '\r'
		if rest[at+1] == 'N' && begins && ends || rest[at+1] == '"' && !ends && after != '"' {
			return true
		}
		rest = rest[at+2:]
	}
}

// readSample reads up to 256 KiB of a text and drops a truncated last line.
func readSample(r io.Reader) ([]byte, error) {
	sample := make([]byte, 1<<18)
	n, err := io.ReadFull(r, sample)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return sample[:n], nil
	case err != nil:
		return nil, err
	}
	if end := bytes.LastIndexByte(sample, '\n'); end >= 0 {
		n = end + 1
	}
	return sample[:n], nil
}
