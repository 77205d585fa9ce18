package charset

import (
	"bytes"
	"hash/crc32"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/transform"
)

// The expected codes come from a MySQL server. "?" stands for a character that the set lacks.
func TestEncodingMatchesMySQL(t *testing.T) {
	for _, c := range []struct{ set, text, code string }{
		{"latin1", "é€", "\xe9\x80"},
		{"latin1", "\u0081\u009dя", "\x81\x9d?"},
		{"latin2", "ő", "\xf5"},
		{"ascii", "aé", "a?"},
		{"cp1251", "Яé", "\xdf?"},
		{"koi8r", "Я", "\xf1"},
		{"gbk", "中a縗€", "\xd6\xd0a\xbf\\?"},
		{"gb18030", "中é😀", "\xd6\xd0\xa8\xa6\x94\x39\xfc\x36"},
		{"big5", "中功", "\xa4\xa4\xa5\\"},
		{"sjis", "ソｱ", "\x83\\\xb1"},
		{"cp932", "ソ\ue000", "\x83\\\xf0\x40"},
		{"ujis", "中é", "\xc3\xe6\x8f\xab\xb1"},
		{"eucjpms", "ｱ", "\x8e\xb1"},
		{"euckr", "가", "\xb0\xa1"},
		{"ucs2", "a😀", "\x00a\x00?"},
		{"utf16", "a😀", "\x00a\xd8\x3d\xde\x00"},
		{"utf16le", "a😀", "a\x00\x3d\xd8\x00\xde"},
		{"utf32", "a", "\x00\x00\x00a"},
		{"utf8mb4", "é", "é"},
		{"utf8", "é😀€￿", "é?€￿"},
	} {
		set := Find(c.set)
		got, _ := set.AppendEncoded(nil, []byte(c.text))
		require.Equal(t, c.code, string(got), "%s %q", c.set, c.text)
		back, ok := set.AppendDecoded(nil, got)
		require.True(t, ok)
		again, ok := set.AppendEncoded(nil, back)
		require.True(t, ok)
		require.Equal(t, got, again)
	}
	require.Nil(t, Find("klingon"))
	require.Same(t, Find("UTF8MB3"), Find("utf8"))
	require.False(t, Find("utf16").ForClients())
}

func TestInvalidCodes(t *testing.T) {
	for _, c := range []struct{ set, code, text string }{
		{"ascii", "a\xe9", "a?"},
		{"gbk", "\xd6", "?"},
		{"gbk", "\xd6'a", "?'a"},
		{"gbk", "\xfe\x50a", "?a"}, // well-formed, but unassigned in MySQL
		{"sjis", "\x83", "?"},
		{"ujis", "\x8f\xab", "??"},
		{"gb18030", "\x81\x30\x81", "?0?"},
		{"utf16", "\xd8\x3d\x00a", "?a"},
		{"utf32", "\x00\x11\x00\x00\x00", "??"},
	} {
		got, ok := Find(c.set).AppendDecoded(nil, []byte(c.code))
		require.False(t, ok)
		require.Equal(t, c.text, string(got), "%s %x", c.set, c.code)
	}
}

// Indexes store codes as the sort keys of binary collations, so the tables must never change.
func TestCodesNeverChange(t *testing.T) {
	for _, c := range All() {
		if c.Native() {
			continue
		}
		sum := crc32.NewIEEE()
		for r := rune(0); r <= 0x10fff; r++ {
			if !utf8.ValidRune(r) || r == utf8.RuneError {
				continue
			}
			code, ok := c.AppendEncoded(nil, []byte(string(r)))
			if !ok {
				continue
			}
			_, err := sum.Write(code)
			require.NoError(t, err)
			back, ok := c.AppendDecoded(nil, code)
			require.True(t, ok, "%s %x", c.Name, code)
			again, _ := c.AppendEncoded(nil, back) // MySQL writes two characters of cp932 as one code
			require.Equal(t, code, again, "%s %x", c.Name, code)
			require.Equal(t, len(code), c.Next(code))
		}
		assert.Equal(t, sums[c.Name], sum.Sum32(), "%q: %#x,", c.Name, sum.Sum32())
	}
}

// sums holds the checksum of each character set's codes.
var sums = map[string]uint32{
	"armscii8": 0x752fd662, "ascii": 0x24650d57, "big5": 0xdce855e0, "cp1250": 0xbbaafa5e,
	"cp1251": 0xe609e369, "cp1256": 0x83664a1f, "cp1257": 0xf94e764a, "cp850": 0x9829f308,
	"cp852": 0xa71bc3b0, "cp866": 0xfbae3f17, "cp932": 0x47c04d43, "dec8": 0xd1d50943,
	"eucjpms": 0x78bcad77, "euckr": 0xd00957d3, "gb18030": 0x235d17c9, "gb2312": 0x18eefd3,
	"gbk": 0xc99504a0, "geostd8": 0x911fe7c9, "greek": 0xa335cd4f, "hebrew": 0x66a74128,
	"hp8": 0xc08412c7, "keybcs2": 0x49d031ad, "koi8r": 0xc0172e3a, "koi8u": 0x4903fe27,
	"latin1": 0x7c2c7656, "latin2": 0x973f3c6e, "latin5": 0x6f30da8, "latin7": 0x43711661,
	"macce": 0x4b2ce981, "macroman": 0xcceb4695, "sjis": 0x25999cfc, "swe7": 0xabc86dcf,
	"tis620": 0x67f98c63, "ucs2": 0xaae34deb, "ujis": 0x416b13ad, "utf16": 0xcec77048,
	"utf16le": 0xa36c1c37, "utf32": 0x8375faf0,
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\x81\x30\x81\x30"), uint8(15))
	f.Fuzz(func(t *testing.T, b []byte, i uint8) {
		c := sets[int(i)%len(sets)]
		text, ok := c.AppendDecoded(nil, b)
		if c.Native() {
			return
		}
		require.True(t, utf8.Valid(text))
		if _, encodes := c.AppendEncoded(nil, text); ok {
			require.True(t, encodes)
		}
	})
}

// The decoder handles a stream that is split at arbitrary byte boundaries.
func TestNewDecoder(t *testing.T) {
	const text = "aé中縗가ソ😀x"
	for _, c := range All() {
		if c.Native() {
			continue
		}
		code, _ := c.AppendEncoded(nil, []byte(text))
		want, _ := c.AppendDecoded(nil, code)
		got, err := io.ReadAll(transform.NewReader(iotest.OneByteReader(bytes.NewReader(code)), c.NewDecoder()))
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), c.Name)
	}
	got, err := io.ReadAll(transform.NewReader(strings.NewReader("a\xd6"), Find("gbk").NewDecoder()))
	require.NoError(t, err)
	require.Equal(t, "a\ufffd", string(got))
}
