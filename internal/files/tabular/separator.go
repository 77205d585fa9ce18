package tabular

import (
	"bytes"
	"errors"
	"io"
	"strings"
)

// separators are what stands between cells, the likelier first.
var separators = []byte{',', ';', '\t', '|'}

// detectForm finds separator and escapes by the first part of a text: the separator that cuts the most records into the same number of cells.
func detectForm(sample []byte, wanted byte) form {
	end := byte('\n')
	if bytes.IndexByte(sample, end) < 0 && bytes.IndexByte(sample, '\r') >= 0 {
		end = '\r'
	}
	if line, _, _ := bytes.Cut(sample, []byte{end}); wanted == 0 {
		// Excel writes and reads such a first line.
		if sep, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(string(line))), "sep="); ok && len(sep) == 1 {
			wanted = sep[0]
		} else if ok && sep == "" {
			wanted = '\t'
		}
	}
	if wanted != 0 {
		return form{wanted, end, hasEscapes(sample, wanted)}
	}
	best, most := form{separator: ',', lineEnd: end}, 0
	for _, sep := range separators {
		f := form{sep, end, hasEscapes(sample, sep)}
		if score := f.score(sample); score > most {
			best, most = f, score
		}
	}
	return best
}

// score is how many cells are in records of the most frequent width, if that is more than one.
func (f form) score(sample []byte) int {
	widths := make(map[int]int)
	for r := newRecords("", bytes.NewReader(sample), f); ; {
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

// hasEscapes reports whether a backslash gives characters another meaning: \N is a cell, or a quote behind one ends no cell.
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

// readSample reads the first part of a text, as far as its last whole line.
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
