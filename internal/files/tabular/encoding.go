package tabular

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

// charset is the character encoding of a file. The zero value is UTF-8 without a byte-order mark.
type charset struct {
	name string // empty for UTF-8
	// decoder is nil for UTF-8.
	decoder  encoding.Encoding
	bomBytes int // length of the byte-order mark
}

// namedCharset looks up an encoding by its WHATWG name, such as windows-1251 or gbk.
func namedCharset(name string) (charset, error) {
	e, err := htmlindex.Get(name)
	if err != nil {
		return charset{}, fmt.Errorf("unknown encoding %q: want a name such as utf-8, utf-16le, windows-1252 or gbk", name)
	}
	if canonical, err := htmlindex.Name(e); err == nil && canonical == "utf-8" {
		return charset{}, nil
	}
	return charset{name: name, decoder: e}, nil
}

// detectCharset detects the encoding of a file, and may read all of it. UTF-8 and UTF-16 are recognized by a byte-order mark or by
// their byte patterns. Anything else is assumed to be Windows-1252, the encoding of western European spreadsheets, unless non-ASCII
// bytes are often adjacent, which is unlike the languages that use it.
func detectCharset(ctx context.Context, f File) (charset, error) {
	r, err := f.decompress(ctx, nil)
	if err != nil {
		return charset{}, err
	}
	defer r.Close()
	head, err := r.Peek(4096)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return charset{}, fmt.Errorf("%s: %w", f.Name, err)
	}
	if c, found := charsetOfHead(head); found {
		return c, nil
	}
	var s byteStats
	if err := s.read(r); err != nil {
		return charset{}, fmt.Errorf("%s: %w", f.Name, err)
	}
	return s.charset(f.Name)
}

// charsetOfHead detects an encoding from the start of a file: by a byte-order mark, or by the alternating zero bytes of mostly
// ASCII text in UTF-16.
func charsetOfHead(head []byte) (charset, bool) {
	little := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	big := unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	switch {
	case bytes.HasPrefix(head, []byte("\xef\xbb\xbf")):
		return charset{bomBytes: 3}, true
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		return charset{"UTF-16", little, 2}, true
	case bytes.HasPrefix(head, []byte("\xfe\xff")):
		return charset{"UTF-16", big, 2}, true
	}
	var zeros [2]int
	for i, b := range head {
		if b == 0 {
			zeros[i%2]++
		}
	}
	half := len(head) / 2
	switch {
	case half > 0 && zeros[1] > half*3/4 && zeros[0] == 0:
		return charset{"UTF-16", little, 0}, true
	case half > 0 && zeros[0] > half*3/4 && zeros[1] == 0:
		return charset{"UTF-16", big, 0}, true
	}
	return charset{}, false
}

// byteStats counts the non-ASCII bytes of a file.
type byteStats struct {
	line     int
	letters  int // valid non-ASCII UTF-8 characters
	invalid  int // bytes that are not valid UTF-8
	adjacent int // invalid bytes that follow another invalid byte
	// first is the line of the first invalid byte, and value is that byte.
	first int
	value byte
}

func (s *byteStats) read(r io.Reader) error {
	buf, kept := make([]byte, 1<<16), 0
	s.line = 1
	for last := false; !last; {
		n, err := r.Read(buf[kept:])
		last = errors.Is(err, io.EOF)
		if err != nil && !last {
			return err
		}
		rest := s.add(buf[:kept+n], last)
		kept = copy(buf, rest)
	}
	return nil
}

// add counts the bytes of b. Unless last is true, it returns the incomplete character at the end of b, if there is one.
func (s *byteStats) add(b []byte, last bool) []byte {
	beside := false
	for len(b) > 0 {
		if b[0] < utf8.RuneSelf {
			if b[0] == '\n' {
				s.line++
			}
			b, beside = b[1:], false
			continue
		}
		if !last && !utf8.FullRune(b) {
			return b
		}
		r, n := utf8.DecodeRune(b)
		if r == utf8.RuneError && n == 1 {
			s.addInvalid(b[0], beside)
			beside = true
		} else {
			s.letters++
			beside = false
		}
		b = b[n:]
	}
	return nil
}

func (s *byteStats) addInvalid(b byte, beside bool) {
	if s.invalid++; s.invalid == 1 {
		s.first, s.value = s.line, b
	}
	if beside {
		s.adjacent++
	}
}

func (s *byteStats) charset(name string) (charset, error) {
	switch {
	case s.invalid == 0:
		return charset{}, nil
	case s.letters > s.invalid:
		return charset{}, fmt.Errorf("%s: line %d: invalid byte 0x%02X in a UTF-8 file: correct it, or specify the encoding",
			name, s.first, s.value)
	case s.adjacent*4 > s.invalid || s.letters > 0 || undefined1252(s.value):
		return charset{}, fmt.Errorf(
			"%s: line %d: the file is not UTF-8 and its encoding cannot be detected: specify one, such as windows-1251 or gbk",
			name, s.first)
	}
	return charset{name: "Windows-1252", decoder: charmap.Windows1252}, nil
}

func undefined1252(b byte) bool { return charmap.Windows1252.DecodeByte(b) == utf8.RuneError }

// text opens a file and decodes it to UTF-8 without a byte-order mark.
func (c charset) text(ctx context.Context, f File, read func(n int)) (io.ReadCloser, error) {
	p, err := f.decompress(ctx, read)
	if err != nil {
		return nil, err
	}
	return c.decode(p, f.Name)
}

// decode converts an open file to UTF-8 without a byte-order mark.
func (c charset) decode(p *decompressed, name string) (io.ReadCloser, error) {
	if _, err := p.Discard(c.bomBytes); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), p.Close())
	}
	if c.decoder == nil {
		return p, nil
	}
	return struct {
		io.Reader
		io.Closer
	}{c.decoder.NewDecoder().Reader(p), p}, nil
}
