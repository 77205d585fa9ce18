package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// charset is the character encoding of a file. The zero value is UTF-8 without a byte-order mark.
type charset struct {
	name string // empty for UTF-8
	// decoder is nil for UTF-8.
	decoder encoding.Encoding
	bom     string // the byte-order mark that the file begins with
}

// dosCodePages are common encodings that have no WHATWG name.
var dosCodePages = map[string]encoding.Encoding{
	"cp437": charmap.CodePage437, "cp850": charmap.CodePage850, "cp852": charmap.CodePage852,
}

// namedCharset looks up an encoding by its WHATWG name, such as windows-1251 or gbk.
func namedCharset(name string) (charset, error) {
	if e := dosCodePages[strings.ToLower(name)]; e != nil {
		return charset{name: name, decoder: e}, nil
	}
	e, err := htmlindex.Get(name)
	if err != nil {
		return charset{}, fmt.Errorf("unknown encoding %q: want a name such as utf-8, utf-16le, windows-1252 or gbk", name)
	}
	if e == unicode.UTF8 {
		return charset{}, nil
	}
	return charset{name: name, decoder: e}, nil
}

// IsEncoding reports whether name is valid for Options.Encoding.
func IsEncoding(name string) bool {
	_, err := namedCharset(name)
	return err == nil
}

// detectCharset determines the encoding of a file, and may read all of it. Unicode encodings are recognized by a byte-order mark,
// which overrides the options, or by their byte patterns. Anything else is Windows-1252 if its words look western European, and
// ambiguous otherwise.
func (l *layout) detectCharset(ctx context.Context, head []byte) (charset, error) {
	c, found := charsetOfHead(head)
	if o := l.options; o.Encoding != "" {
		if named, err := namedCharset(o.Encoding); err != nil || c.bom == "" {
			return named, err
		}
	}
	if found {
		return c, nil
	}
	var s byteStats
	if err := l.withSample(ctx, s.read); err != nil {
		return charset{}, l.file.wrap(err)
	}
	return s.charset(l.file.Name, l.options)
}

// charsetOfHead detects an encoding from the start of a file: by a byte-order mark, or by the alternating zero bytes of mostly
// ASCII text in UTF-16.
func charsetOfHead(head []byte) (charset, bool) {
	little := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	big := unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	for _, c := range []charset{
		{bom: "\xef\xbb\xbf"},
		{"UTF-32", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), "\xff\xfe\x00\x00"},
		{"UTF-32", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM), "\x00\x00\xfe\xff"},
		{"UTF-16", little, "\xff\xfe"},
		{"UTF-16", big, "\xfe\xff"},
	} {
		if bytes.HasPrefix(head, []byte(c.bom)) {
			return c, true
		}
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
		return charset{"UTF-16", little, ""}, true
	case half > 0 && zeros[0] > half*3/4 && zeros[1] == 0:
		return charset{"UTF-16", big, ""}, true
	}
	return charset{}, false
}

// byteStats describes the non-ASCII bytes of a file.
type byteStats struct {
	lines   int // number of line feeds so far
	letters int // words with non-ASCII characters that are valid UTF-8
	// invalid counts the words that are not UTF-8, and foreign those of them that are implausible in Windows-1252.
	invalid, foreign tally
}

func (s *byteStats) read(r io.Reader) error {
	buf, kept := make([]byte, 1<<16), 0
	for {
		n, err := io.ReadFull(r, buf[kept:])
		last := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !last {
			return err
		}
		if n += kept; last {
			s.add(buf[:n])
			return nil
		}
		end := n // of the last complete word, or else of the last complete character
		for end > 0 && isWordByte(buf[end-1]) {
			end--
		}
		if end == 0 {
			for end = n - 1; end > n-utf8.UTFMax && !utf8.RuneStart(buf[end]); {
				end--
			}
		}
		s.add(buf[:end])
		kept = copy(buf, buf[end:n])
	}
}

func isWordByte(c byte) bool { return c >= utf8.RuneSelf || c|0x20 >= 'a' && c|0x20 <= 'z' }

func (s *byteStats) add(b []byte) {
	for i := 0; i < len(b); i++ {
		if c := b[i]; c < utf8.RuneSelf {
			if c == '\n' {
				s.lines++
			}
			continue
		}
		begin := i
		for begin > 0 && isWordByte(b[begin-1]) {
			begin--
		}
		for i+1 < len(b) && isWordByte(b[i+1]) {
			i++
		}
		word := b[begin : i+1]
		if utf8.Valid(word) {
			s.letters++
			continue
		}
		at := position{unit: "line", line: s.lines + 1}
		if s.invalid.add(word, &at); !isWestern(word) {
			s.foreign.add(word, &at)
		}
	}
}

// singleByteEncodings are the readings offered for a file whose encoding is ambiguous.
var singleByteEncodings = []string{
	"windows-1252", "windows-1250", "iso-8859-2", "windows-1254", "macintosh", "windows-1251", "cp850",
}

func (s *byteStats) charset(file string, o *Options) (charset, error) {
	const tolerance = 20 // one word in so many may be foreign, as names are
	switch {
	case s.invalid.n == 0, s.letters > s.invalid.n: // checkText finds the invalid lines
		return charset{}, nil
	case s.letters == 0 && s.foreign.n*tolerance <= s.invalid.n:
		return charset{name: "Windows-1252", decoder: charmap.Windows1252}, nil
	}
	first := cmp.Or(s.foreign, s.invalid)
	var readings []Reading
	var words []string
	for _, name := range singleByteEncodings {
		c, err := namedCharset(name)
		if err != nil {
			return charset{}, err
		}
		if word, err := c.decoder.NewDecoder().String(first.value); err == nil && !strings.ContainsRune(word, utf8.RuneError) {
			readings = append(readings, Reading{fmt.Sprintf("%s (%s)", shorten(word), name), name})
			words = append(words, readings[len(readings)-1].Meaning)
		}
	}
	return charset{}, &AmbiguousError{
		Cause: fmt.Sprintf("%s: %s: the file is not UTF-8 and its encoding cannot be detected: a word reads %s",
			file, first.at, strings.Join(words, ", ")),
		Question: fmt.Sprintf("The file is not UTF-8. How does the word in %s read?", first.at),
		Option:   "encoding", Readings: readings,
		remedy: o.spell("encoding", "") + " selects one of these, or another such as gbk or shift_jis",
	}
}

// encodingDoubt is the fault of a row that may be right, because only a sample says that its file is UTF-8.
type encodingDoubt struct{ error }

// checkText deals with bytes that are invalid in the file's encoding. text is the decoded text of r. If the options insist on
// UTF-8, cells with such bytes are binary strings.
func (l *layout) checkText(r *record, text []byte) error {
	switch {
	case l.charset.decoder != nil && bytes.Contains(text, []byte("\ufffd")):
		r.warn("U+FFFD stands for bytes that are not valid " + l.charset.name)
	case l.charset.decoder != nil || utf8.Valid(text):
	case l.options.Encoding == "" || l.json:
		err := fmt.Errorf("%s is not valid UTF-8: correct it, or give the file's encoding with %s",
			l.position(r), l.options.spell("encoding", ""))
		if l.json || l.options.SampleLines == 0 {
			return err
		}
		return encodingDoubt{err}
	default:
		r.warn("cells that are not valid UTF-8 are binary strings")
		for i, c := range r.cells {
			if !utf8.Valid(c.text) {
				r.cells[i].form = octets
			}
		}
	}
	return nil
}

// String implements fmt.Stringer.
func (c charset) String() string { return cmp.Or(c.name, "UTF-8") }

// withText calls fn with the text of the file in UTF-8, without a byte-order mark. Until the encoding is detected, the bytes are
// only decompressed.
func (l *layout) withText(ctx context.Context, read func(n int), fn func(io.Reader) error) error {
	p, err := l.file.decompress(ctx, read)
	if err != nil {
		return err
	}
	text, err := l.charset.decode(p, l.file)
	if err != nil {
		return err
	}
	err = fn(text)
	return cmp.Or(text.Close(), err)
}

// withSample is withText for the first Options.SampleLines lines.
func (l *layout) withSample(ctx context.Context, fn func(io.Reader) error) error {
	return l.withText(ctx, nil, func(text io.Reader) error {
		if n := l.options.SampleLines; n > 0 {
			text = &firstLines{r: text, lines: n, bytes: sampleBytesMax}
		}
		return fn(text)
	})
}

// decode converts an open file to UTF-8 without a byte-order mark.
func (c charset) decode(p *decompressed, f File) (io.ReadCloser, error) {
	if _, err := p.Discard(len(c.bom)); err != nil {
		return nil, errors.Join(f.wrap(err), p.Close())
	}
	if c.decoder != nil {
		p.Reader = bufio.NewReader(c.decoder.NewDecoder().Reader(p.Reader))
	}
	return p, nil
}
