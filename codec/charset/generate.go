//go:build ignore

// Generate queries a MySQL server and writes the character set tables that package charset embeds.
//
//	go run generate.go -mysql 'root@tcp(127.0.0.1:3306)/'
//
// A section has one entry for each character of the set, in code point order. An entry is the unsigned delta of the code point from
// the previous entry, then the signed delta of the code. A code is the character's bytes as a number, except for the four-byte
// codes of gb18030 (see linear). A code point delta of 0 starts a second list, of codes that are decoded but never produced by
// encoding.
package main

import (
	"database/sql"
	"encoding/binary"
	"flag"
	"log"
	"os"
	"slices"
	"strconv"

	_ "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/codec/packed"
)

var sets = []string{
	"armscii8", "big5", "cp1250", "cp1251", "cp1256", "cp1257", "cp850", "cp852", "cp866", "cp932", "dec8", "eucjpms", "euckr",
	"gb18030", "gb2312", "gbk", "geostd8", "greek", "hebrew", "hp8", "keybcs2", "koi8r", "koi8u", "latin1", "latin2", "latin5",
	"latin7", "macce", "macroman", "sjis", "swe7", "tis620", "ujis",
}

type char struct{ point, code int64 }

func main() {
	dsn := flag.String("mysql", "root@tcp(127.0.0.1:3306)/", "DSN of the MySQL server to read the character sets from")
	flag.Parse()
	db, err := sql.Open("mysql", *dsn)
	check(err)
	var w packed.Writer
	for _, set := range sets {
		written := query(db, `SELECT n, HEX(CONVERT(c USING `+set+`)) FROM (`+characters+`) t
			WHERE CONVERT(c USING `+set+`) <> CONVERT('?' USING `+set+`) AND LENGTH(CONVERT(c USING `+set+`)) > 0 OR n = 63`, 10)
		codes := make(map[int64]int64, len(written))
		for _, c := range written {
			codes[c.point] = c.code
		}
		// Query the reverse mapping, for the candidate codes of up to three bytes.
		read := query(db, `SELECT HEX(CONVERT(CONVERT(b USING `+set+`) USING utf32)), HEX(b) FROM (`+bytes(set)+`) t
			WHERE CHAR_LENGTH(CONVERT(b USING `+set+`)) = 1 AND LENGTH(CONVERT(CONVERT(b USING `+set+`) USING utf32)) = 4`, 16)
		read = slices.DeleteFunc(read, func(c char) bool {
			code, ok := codes[c.point]
			return code == c.code || c.point == '?' && c.code != '?' || !ok && c.point == 0xfffd
		})
		section := append(pack(written), 0, 0)
		section = append(section, pack(read)...)
		check(w.Add(set, section))
		log.Printf("%s: %d characters, %d further codes", set, len(written), len(read))
	}
	check(os.WriteFile("charsets.bin", w.Bytes(), 0o644))
	log.Printf("%d bytes", len(w.Bytes()))
}

// characters selects the Basic Multilingual Plane, except the surrogates and the replacement character U+FFFD.
const characters = `WITH RECURSIVE d AS (SELECT 0 d UNION ALL SELECT d+1 FROM d WHERE d < 255)
	SELECT h.d*256+l.d n, CONVERT(UNHEX(LPAD(HEX(h.d*256+l.d), 4, '0')) USING ucs2) c FROM d h, d l ` +
	`WHERE h.d NOT BETWEEN 0xD8 AND 0xDF AND (h.d, l.d) <> (0xFF, 0xFD)`

// bytes returns a query for the candidate codes of a character set.
func bytes(set string) string {
	const digits = `WITH RECURSIVE d AS (SELECT 0 d UNION ALL SELECT d+1 FROM d WHERE d < 255) `
	const one = `SELECT UNHEX(LPAD(HEX(d), 2, '0')) b FROM d`
	const two = `SELECT UNHEX(LPAD(HEX(h.d*256+l.d), 4, '0')) b FROM d h, d l WHERE h.d >= 0x81 AND l.d >= 0x40`
	switch set {
	case "big5", "cp932", "euckr", "gb18030", "gb2312", "gbk", "sjis":
		return digits + one + " UNION ALL " + two
	case "ujis", "eucjpms":
		return digits + one + " UNION ALL " + two +
			` UNION ALL SELECT UNHEX(CONCAT('8F', LPAD(HEX(h.d*256+l.d), 4, '0'))) FROM d h, d l WHERE h.d >= 0xA1 AND l.d >= 0xA1`
	}
	return digits + one
}

func query(db *sql.DB, text string, base int) (out []char) {
	rows, err := db.Query(text)
	check(err)
	for rows.Next() {
		var point, code string
		check(rows.Scan(&point, &code))
		p, err := strconv.ParseInt(point, base, 64)
		check(err)
		c, err := strconv.ParseInt(code, 16, 64)
		check(err)
		out = append(out, char{p, linear(c)})
	}
	check(rows.Err())
	return out
}

// linear numbers the four-byte codes consecutively, starting at 1<<24. Their second and fourth bytes are decimal digits.
func linear(c int64) int64 {
	if c < 1<<24 {
		return c
	}
	return 1<<24 + ((c>>24-0x81)*10+c>>16&0xff-0x30)*1260 + (c>>8&0xff-0x81)*10 + c&0xff - 0x30
}

func pack(chars []char) (out []byte) {
	slices.SortFunc(chars, func(a, b char) int {
		if a.point != b.point {
			return int(a.point - b.point)
		}
		return int(a.code - b.code)
	})
	last := char{-1, 0}
	for _, c := range chars {
		out = binary.AppendUvarint(out, uint64(c.point-last.point))
		out = binary.AppendVarint(out, c.code-last.code)
		last = c
	}
	return out
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
