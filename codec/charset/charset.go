// Package charset converts text between MySQL's character sets and UTF-8, which Scree uses internally.
//
// The tables are MySQL's own. Those of golang.org/x/text follow the WHATWG standard, which differs in ways that matter. MySQL's
// latin1 maps every byte to a character, so wrongly decoded text can be repaired. Its Japanese and Chinese character sets also
// encode some characters differently.
package charset

import (
	_ "embed" // the tables
	"strings"
	"sync"

	"github.com/scree-db/scree/codec/packed"
)

//go:generate go run generate.go
//go:embed charsets.bin
var tableFile []byte

var tables = sync.OnceValue(func() packed.Archive { return packed.Open(tableFile) })

// Charset is a character set.
type Charset struct {
	Name        string
	Description string
	MaxLen      int // maximum bytes per character
	codec       func() codec
}

// codec encodes and decodes single characters.
type codec interface {
	// append appends a character; ok is false if the set lacks it.
	append(dst []byte, r rune) (out []byte, ok bool)
	// decode decodes the first character of b, which must not be empty. It returns utf8.RuneError for an invalid sequence.
	decode(b []byte) (r rune, size int)
}

var sets = []*Charset{
	{"armscii8", "ARMSCII-8 Armenian", 1, table("armscii8")},
	{"ascii", "US ASCII", 1, func() codec { return ascii{} }},
	{"big5", "Big5 Traditional Chinese", 2, table("big5")},
	{"binary", "Binary pseudo charset", 1, nil},
	{"cp1250", "Windows Central European", 1, table("cp1250")},
	{"cp1251", "Windows Cyrillic", 1, table("cp1251")},
	{"cp1256", "Windows Arabic", 1, table("cp1256")},
	{"cp1257", "Windows Baltic", 1, table("cp1257")},
	{"cp850", "DOS West European", 1, table("cp850")},
	{"cp852", "DOS Central European", 1, table("cp852")},
	{"cp866", "DOS Russian", 1, table("cp866")},
	{"cp932", "SJIS for Windows Japanese", 2, table("cp932")},
	{"dec8", "DEC West European", 1, table("dec8")},
	{"eucjpms", "UJIS for Windows Japanese", 3, table("eucjpms")},
	{"euckr", "EUC-KR Korean", 2, table("euckr")},
	{"gb18030", "China National Standard GB18030", 4, table("gb18030")},
	{"gb2312", "GB2312 Simplified Chinese", 2, table("gb2312")},
	{"gbk", "GBK Simplified Chinese", 2, table("gbk")},
	{"geostd8", "GEOSTD8 Georgian", 1, table("geostd8")},
	{"greek", "ISO 8859-7 Greek", 1, table("greek")},
	{"hebrew", "ISO 8859-8 Hebrew", 1, table("hebrew")},
	{"hp8", "HP West European", 1, table("hp8")},
	{"keybcs2", "DOS Kamenicky Czech-Slovak", 1, table("keybcs2")},
	{"koi8r", "KOI8-R Relcom Russian", 1, table("koi8r")},
	{"koi8u", "KOI8-U Ukrainian", 1, table("koi8u")},
	{"latin1", "cp1252 West European", 1, table("latin1")},
	{"latin2", "ISO 8859-2 Central European", 1, table("latin2")},
	{"latin5", "ISO 8859-9 Turkish", 1, table("latin5")},
	{"latin7", "ISO 8859-13 Baltic", 1, table("latin7")},
	{"macce", "Mac Central European", 1, table("macce")},
	{"macroman", "Mac West European", 1, table("macroman")},
	{"sjis", "Shift-JIS Japanese", 2, table("sjis")},
	{"swe7", "7bit Swedish", 1, table("swe7")},
	{"tis620", "TIS620 Thai", 1, table("tis620")},
	{"ucs2", "UCS-2 Unicode", 2, func() codec { return ucs2{} }},
	{"ujis", "EUC-JP Japanese", 3, table("ujis")},
	{"utf16", "UTF-16 Unicode", 4, func() codec { return utf16Codec{bigEndian} }},
	{"utf16le", "UTF-16LE Unicode", 4, func() codec { return utf16Codec{littleEndian} }},
	{"utf32", "UTF-32 Unicode", 4, func() codec { return utf32{} }},
	{"utf8", "UTF-8 Unicode", 3, nil},
	{"utf8mb4", "UTF-8 Unicode", 4, nil},
}

func table(name string) func() codec {
	return sync.OnceValue(func() codec { return loadTable(name) })
}

var byName = func() map[string]*Charset {
	m := make(map[string]*Charset, len(sets)+1)
	for _, c := range sets {
		m[c.Name] = c
	}
	m["utf8mb3"] = m["utf8"]
	return m
}()

// All returns the character sets, sorted by name. The caller must not modify the slice.
func All() []*Charset { return sets }

// Find returns the character set with the given case-insensitive name, or nil if there is none.
func Find(name string) *Charset {
	if c := byName[name]; c != nil {
		return c
	}
	return byName[strings.ToLower(name)]
}

// Native reports whether text in this character set is stored without conversion. That is true of the UTF-8 sets and of binary.
func (c *Charset) Native() bool { return c.codec == nil }

// MinLen returns the length in bytes of the shortest character.
func (c *Charset) MinLen() int {
	switch c.Name {
	case "ucs2", "utf16", "utf16le":
		return 2
	case "utf32":
		return 4
	}
	return 1
}

// ForClients reports whether clients may use the character set for a connection. Statements in the other sets would contain zero
// bytes.
func (c *Charset) ForClients() bool {
	switch c.Name {
	case "ucs2", "utf16", "utf16le", "utf32":
		return false
	}
	return true
}
