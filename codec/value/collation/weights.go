//go:build ignore

// Weights writes weights.bin, which holds the collation tables that generate.go does not produce. It derives them from
// WEIGHT_STRING() on a MySQL 8 server and, for the uca1400 collations, on MariaDB 10.10 or later.
//
//	go run weights.go -mysql 'root@tcp(127.0.0.1:3306)/' -mariadb 'root@tcp(127.0.0.1:3307)/'
//
// The section of a Unicode collation has entries for characters and for contractions (sequences that sort as a unit). An entry
// holds:
//
//   - the number of characters after the first;
//   - the first character as a delta from that of the previous entry, then the other characters unchanged;
//   - for each level, the number of weights, then each weight as a delta from the last weight written at that position.
//
// An entry exists only if its weights differ from the section's baseline:
//
//	520         implicit weights
//	400/x       uca400.bin
//	0900.1      uca900.bin (level 1 only)
//	0900        0x20 on level 2 and 2 on level 3
//	0900/x      0900 and uca900.bin (all levels)
//	1400        implicit weights (all levels)
//
// The section of a non-Unicode collation lists the characters whose sort key, as a number, differs from their code. Characters and
// keys are both delta-encoded. The section of a Czech collation has one number per level and letter: the 256 codes, then CH, Ch and
// ch. Zero means no weight.
package main

import (
	"bytes"
	"compress/flate"
	"database/sql"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	_ "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/codec/packed"
)

// entry holds the weights of a string, by level.
type entry struct {
	text   string
	levels [][]int
}

// table holds the weights of a collation that are known so far.
type table struct {
	weights  map[string][][]int
	longest  int
	implicit func(rune) [][]int
}

func (t *table) clone() *table {
	c := &table{map[string][][]int{}, t.longest, t.implicit}
	for k, v := range t.weights {
		c.weights[k] = v
	}
	return c
}

func (t *table) add(e entry) {
	t.weights[e.text] = e.levels
	t.longest = max(t.longest, len([]rune(e.text)))
}

// of computes the weights of a string by matching the longest known sequence at each position.
func (t *table) of(text string, levels int) [][]int {
	out := make([][]int, levels)
	for s := []rune(text); len(s) > 0; {
		n := min(t.longest, len(s))
		w := t.weights[string(s[:n])]
		for w == nil && n > 1 {
			n--
			w = t.weights[string(s[:n])]
		}
		if w == nil {
			w = t.implicit(s[0])
		}
		for i := range out {
			out[i] = append(out[i], w[i]...)
		}
		s = s[max(n, 1):]
	}
	return out
}

type server struct {
	*sql.DB
	byLevel bool // WEIGHT_STRING() has no level separators but accepts LEVEL (MariaDB)
}

func open(dsn string, byLevel bool) *server {
	db, err := sql.Open("mysql", dsn)
	check(err)
	db.SetMaxOpenConns(1) // for the temporary tables
	s := &server{db, byLevel}
	s.exec("CREATE DATABASE IF NOT EXISTS collation_weights")
	s.exec("USE collation_weights")
	s.exec("SET NAMES utf8mb4")
	for _, t := range []string{"texts", "characters", "pairs"} {
		s.exec("CREATE TEMPORARY TABLE " + t + "(t VARCHAR(4) CHARACTER SET utf8mb4 NOT NULL)")
	}
	s.fill("characters", characters())
	s.fill("pairs", pairs(letters(), letters()))
	return s
}

func (s *server) exec(text string) {
	_, err := s.Exec(text)
	check(err)
}

// fill replaces the contents of a temporary table with texts.
func (s *server) fill(table string, texts []string) {
	s.exec("DELETE FROM " + table)
	for part := range slices.Chunk(texts, 20_000) {
		for i, t := range part {
			part[i] = fmt.Sprintf("(CONVERT(0x%x USING utf8mb4))", t)
		}
		s.exec("INSERT INTO " + table + " VALUES " + strings.Join(part, ","))
	}
}

func (s *server) weights(collation, table string, levels int) (out []entry) {
	ws := "HEX(WEIGHT_STRING(t COLLATE " + collation + "))"
	if s.byLevel {
		ws = fmt.Sprintf("CONCAT_WS('0000', HEX(WEIGHT_STRING(t COLLATE %[1]s LEVEL 1)), "+
			"HEX(WEIGHT_STRING(t COLLATE %[1]s LEVEL 2)), HEX(WEIGHT_STRING(t COLLATE %[1]s LEVEL 3)))", collation)
	}
	rows, err := s.Query("SELECT t, " + ws + " FROM " + table)
	check(err)
	for rows.Next() {
		var e entry
		var w string
		check(rows.Scan(&e.text, &w))
		var weights []int
		for ; w != ""; w = w[4:] {
			weights = append(weights, hex(w[:4]))
		}
		// Two-character Lithuanian marks have a zero weight on the first level, which the server fails to omit.
		empty := len(weights) - len(slices.DeleteFunc(slices.Clone(weights), func(w int) bool { return w == 0 })) - (levels - 1)
		e.levels = make([][]int, levels)
		level := 0
		for _, x := range weights {
			switch {
			case x != 0:
				e.levels[level] = append(e.levels[level], x)
			case empty > 0:
				empty--
			default:
				level++
			}
		}
		out = append(out, e)
	}
	check(rows.Err())
	return out
}

var (
	only string
	old  packed.Archive
)

// copyUnselected copies a section from the old archive if -only does not select it, and reports whether it did.
func copyUnselected(w *packed.Writer, name string) bool {
	if strings.HasPrefix(name, only) {
		return false
	}
	w.AddPacked(name, old[name])
	return true
}

func main() {
	mysql := flag.String("mysql", "root@tcp(127.0.0.1:3306)/", "MySQL 8 or later")
	flag.StringVar(&only, "only", "", "regenerate only the sections with this name prefix; copy the others")
	mariadb := flag.String("mariadb", "root@tcp(127.0.0.1:3307)/", "MariaDB 10.10 or later")
	flag.Parse()
	var w packed.Writer
	if only != "" {
		data, err := os.ReadFile("weights.bin")
		check(err)
		old = packed.Open(data)
	}
	my, maria := open(*mysql, false), open(*mariadb, true)
	unicode(&w, my)
	languages(&w, my)
	uca1400(&w, maria)
	legacy(&w, my)
	czech(&w, my, "cp1250", 2)
	czech(&w, my, "latin2", 4)
	check(os.WriteFile("weights.bin", w.Bytes(), 0o644))
	log.Printf("%d bytes", len(w.Bytes()))
}

// characters returns all characters to which Unicode may have assigned a weight.
func characters() (out []string) {
	for r := rune(0); r < 0xe01f0; r++ {
		if r == 0x30000 {
			r = 0xe0000
		}
		if r < 0xd800 || r > 0xdfff {
			out = append(out, string(r))
		}
	}
	return out
}

func pair(base, r rune) []int { return []int{int(base + r>>15), int(r&0x7fff | 0x8000)} }

// The implicit-weight rules for characters without an entry. They must match those of package value.

func implicit400(r rune) []int {
	switch {
	case r >= 0x3400 && r <= 0x4db5:
		return pair(0xfb80, r)
	case r >= 0x4e00 && r <= 0x9fa5:
		return pair(0xfb40, r)
	}
	return pair(0xfbc0, r)
}

func implicit900(r rune) []int {
	switch {
	case r >= 0x17000 && r <= 0x18aff:
		return []int{0xfb00, int(r-0x17000) | 0x8000}
	case r >= 0x4e00 && r <= 0x9fd5, r >= 0xfa0e && r <= 0xfa29:
		return pair(0xfb40, r)
	case r >= 0x3400 && r <= 0x4db5, r >= 0x20000 && r <= 0x2a6d6, r >= 0x2a700 && r <= 0x2b734,
		r >= 0x2b740 && r <= 0x2b81d, r >= 0x2b820 && r <= 0x2cea1:
		return pair(0xfb80, r)
	}
	return pair(0xfbc0, r)
}

func levels900(r rune) [][]int { return [][]int{implicit900(r), {0x20}, {2}, nil} }

// letters returns the characters that may form contractions.
func letters() (set []string) {
	for r := rune('A'); r <= 'z'; r++ {
		if r <= 'Z' || r >= 'a' {
			set = append(set, string(r))
		}
	}
	for r := rune(0xb7); r <= 0x17f; r++ {
		set = append(set, string(r))
	}
	for r := rune(0x300); r <= 0x345; r++ {
		set = append(set, string(r))
	}
	return set
}

func pairs(first, second []string) (out []string) {
	for _, a := range first {
		for _, b := range second {
			out = append(out, a+b)
		}
	}
	return out
}

// refine adds to t the entries in which the server's collation differs from it, and returns them.
func refine(s *server, t *table, collation string, levels int, more []string) (out []entry) {
	found := func(table string) (news []string) {
		for _, e := range s.weights(collation, table, levels) {
			if !equal(t.of(e.text, levels), e.levels) {
				out = append(out, e)
				news = append(news, e.text)
			}
		}
		for _, e := range out[len(out)-len(news):] {
			t.add(e)
		}
		return news
	}
	chars := found("characters")
	if len(chars) < 200 {
		more = append(more, chars...)
	}
	s.fill("texts", slices.Concat(pairs(more, more), pairs(more, letters()), pairs(letters(), more)))
	news := append(found("pairs"), found("texts")...)
	// A longer contraction contains a shorter one. The weight of a kana depends only on the preceding character.
	for len(news) > 0 && len([]rune(news[0])) < 4 && !strings.Contains(collation, "_ja_") {
		var texts []string
		for _, n := range news {
			for r := 'A'; r <= 'z'; r++ {
				if r <= 'Z' || r >= 'a' {
					texts = append(texts, n+string(r), string(r)+n)
				}
			}
		}
		slices.Sort(texts)
		s.fill("texts", slices.Compact(texts))
		news = found("texts")
	}
	return out
}

func equal(a, b [][]int) bool {
	for i := range a {
		if !slices.Equal(a[i], b[i]) {
			return false
		}
	}
	return true
}

// unicode writes the sections based on UCA 4.0.0 and 5.2.0.
func unicode(w *packed.Writer, s *server) {
	t := &table{map[string][][]int{}, 1, func(r rune) [][]int { return [][]int{implicit400(r)} }}
	if !copyUnselected(w, "520") {
		add(w, "520", 1, refine(s, t, "utf8mb4_unicode_520_ci", 1, nil))
	}
	base := &table{map[string][][]int{}, 1, t.implicit}
	if strings.HasPrefix("400", only) || strings.HasPrefix(only, "400") {
		refine(s, base, "utf8mb4_unicode_ci", 1, nil)
	}
	for _, lang := range strings.Fields("icelandic latvian romanian slovenian polish estonian spanish swedish turkish " +
		"czech danish lithuanian slovak spanish2 roman persian esperanto hungarian sinhala german2 croatian vietnamese") {
		if copyUnselected(w, "400/"+lang) {
			continue
		}
		add(w, "400/"+lang, 1, refine(s, base.clone(), "utf8mb4_"+lang+"_ci", 1, nil))
	}
}

// languages writes the sections based on UCA 9.0.0.
func languages(w *packed.Writer, s *server) {
	if only != "" && !strings.HasPrefix(only, "0900") && !strings.HasPrefix("0900", only) {
		for _, name := range slices.Sorted(maps.Keys(old)) {
			if strings.HasPrefix(name, "0900") {
				copyUnselected(w, name)
			}
		}
		return
	}
	sequences := ducetSequences()
	base := &table{map[string][][]int{}, 1, levels900}
	out := refine(s, base, "utf8mb4_0900_as_cs", 3, nil)
	s.fill("texts", slices.Clone(sequences))
	for _, e := range s.weights("utf8mb4_0900_as_cs", "texts", 3) {
		if !equal(base.of(e.text, 3), e.levels) {
			base.add(e)
			out = append(out, e)
		}
	}
	add(w, "0900.1", 1, corrections(base, sequences))
	for i := range out {
		out[i].levels = out[i].levels[1:]
	}
	out = slices.DeleteFunc(out, func(e entry) bool { return len([]rune(e.text)) == 1 && equal(e.levels, [][]int{{0x20}, {2}}) })
	add(w, "0900", 2, out)
	var kana []string
	for r := rune(0x3041); r <= 0x30ff; r++ {
		kana = append(kana, string(r))
	}
	for r := rune(0xff66); r <= 0xff9f; r++ {
		kana = append(kana, string(r))
	}
	for _, lang := range strings.Fields("de_pb is lv ro sl pl et es sv tr cs da lt sk es_trad la eo hu hr vi " +
		"ja ru zh nb nn sr_latn bs bg gl mn_cyrl") {
		if copyUnselected(w, "0900/"+lang) {
			continue
		}
		name, levels := "utf8mb4_"+lang+"_0900_as_cs", 3
		var more []string
		if lang == "ja" {
			name, levels, more = name+"_ks", 4, kana
		}
		t := base.clone()
		if levels == 4 {
			for text, l := range t.weights { // only kana have weights on level 4
				t.weights[text] = append(slices.Clip(l), nil)
			}
		}
		out := refine(s, t, name, levels, more)
		s.fill("texts", slices.Clone(sequences))
		for _, e := range s.weights(name, "texts", levels) {
			if !equal(t.of(e.text, levels), e.levels) {
				t.add(e)
				out = append(out, e)
			}
		}
		add(w, "0900/"+lang, levels, out)
	}
}

// uca1400 writes the section of MariaDB's UCA 14.0.0 collations.
func uca1400(w *packed.Writer, s *server) {
	if copyUnselected(w, "1400") {
		return
	}
	t := &table{map[string][][]int{}, 1, levels900}
	out := refine(s, t, "utf8mb4_uca1400_as_cs", 3, nil)
	s.fill("texts", ducetSequences())
	for _, e := range s.weights("utf8mb4_uca1400_as_cs", "texts", 3) {
		if !equal(t.of(e.text, 3), e.levels) {
			t.add(e)
			out = append(out, e)
		}
	}
	add(w, "1400", 3, out)
}

// corrections returns the entries whose level 1 weights in MySQL differ from those in uca900.bin.
func corrections(mysql *table, sequences []string) (out []entry) {
	ducet := &table{ducetWeights(), 3, func(r rune) [][]int { return [][]int{implicit900(r)} }}
	for _, text := range append(characters(), sequences...) {
		if text >= "\uac00" && text <= "\ud7a3" { // package value derives the weights of Hangul syllables
			continue
		}
		if want := mysql.of(text, 1); !equal(ducet.of(text, 1), want) {
			out = append(out, entry{text, want})
		}
	}
	return out
}

// ducetSequences returns the contractions in uca900.bin.
func ducetSequences() (out []string) {
	for text := range ducetWeights() {
		if len([]rune(text)) > 1 {
			out = append(out, text)
		}
	}
	slices.Sort(out)
	return out
}

// ducetWeights reads uca900.bin, which is in generate.go's format.
func ducetWeights() map[string][][]int {
	out := make(map[string][][]int)
	f, err := os.Open("uca900.bin")
	check(err)
	data, err := io.ReadAll(flate.NewReader(f))
	check(err)
	next := func() int {
		v, n := binary.Uvarint(data)
		data = data[n:]
		return int(v)
	}
	first, weight := 0, 0
	for len(data) > 0 {
		points := make([]rune, next())
		first += next()
		points[0] = rune(first)
		for i := range points[1:] {
			points[i+1] = rune(next())
		}
		weights := make([]int, next())
		for i := range weights {
			v, n := binary.Varint(data)
			data = data[n:]
			weight += int(v)
			weights[i] = weight
		}
		out[string(points)] = [][]int{weights}
	}
	return out
}

func add(w *packed.Writer, name string, levels int, entries []entry) {
	slices.SortFunc(entries, func(a, b entry) int { return slices.Compare([]rune(a.text), []rune(b.text)) })
	var out []byte
	first := rune(0)
	last := make([][]int, levels)
	for _, e := range entries {
		points := []rune(e.text)
		out = binary.AppendUvarint(out, uint64(len(points)-1))
		out = binary.AppendUvarint(out, uint64(points[0]-first))
		first = points[0]
		for _, p := range points[1:] {
			out = binary.AppendUvarint(out, uint64(p))
		}
		for i, weights := range e.levels {
			out = binary.AppendUvarint(out, uint64(len(weights)))
			for k, x := range weights {
				if k == len(last[i]) {
					last[i] = append(last[i], 0)
				}
				out = binary.AppendVarint(out, int64(x-last[i][k]))
				last[i][k] = x
			}
		}
	}
	check(w.Add(name, out))
	log.Printf("%s: %d entries", name, len(entries))
}

// legacy writes the sections of the collations of non-Unicode character sets.
func legacy(w *packed.Writer, s *server) {
	rows, err := s.Query(`SELECT COLLATION_NAME, CHARACTER_SET_NAME FROM information_schema.COLLATIONS
		WHERE CHARACTER_SET_NAME NOT REGEXP '^utf|ucs2|binary|ascii' AND COLLATION_NAME NOT LIKE '%\_bin'
		AND COLLATION_NAME NOT IN ('tis620_thai_ci', 'latin2_czech_cs', 'cp1250_czech_cs', 'gb18030_unicode_520_ci') ORDER BY 1`)
	check(err)
	var names [][2]string
	for rows.Next() {
		var n [2]string
		check(rows.Scan(&n[0], &n[1]))
		names = append(names, n)
	}
	check(rows.Err())
	for _, n := range names {
		if copyUnselected(w, n[0]) {
			continue
		}
		rows, err := s.Query(fmt.Sprintf(`SELECT t, HEX(CONVERT(t USING %[1]s)), `+
			`HEX(WEIGHT_STRING(CONVERT(t USING %[1]s) COLLATE %[2]s)) FROM characters
			WHERE LENGTH(CONVERT(t USING %[1]s)) > 0 AND (t = '?' OR CONVERT(t USING %[1]s) <> CONVERT('?' USING %[1]s)) `+
			`ORDER BY ORD(CONVERT(t USING utf32))`, n[1], n[0]))
		check(err)
		var out []byte
		entries, point, last := 0, rune(0), 0
		for rows.Next() {
			var text, code, key string
			check(rows.Scan(&text, &code, &key))
			r, k := []rune(text)[0], hex(key)
			if want := fmt.Sprintf("%X", k); len(want)+1 < len(key) {
				log.Fatalf("%s: the key %s of %s begins with zeros", n[0], key, text)
			}
			// Characters of big5 with equal keys compare by their codes, which have nearly the same order.
			if k == plainKey(hex(code)) || n[1] == "big5" && hex(code) > 0xff {
				continue
			}
			entries++
			out = binary.AppendUvarint(out, uint64(r-point))
			out = binary.AppendVarint(out, int64(k-last))
			point, last = r, k
		}
		check(rows.Err())
		check(w.Add(n[0], out))
		log.Printf("%s: %d entries, %d bytes", n[0], entries, len(out))
	}
}

// czech writes the section of a multi-level Czech collation, which has one byte per letter and level. The keys of latin2 have byte
// 1 between levels and byte 0 at the end.
func czech(w *packed.Writer, s *server, set string, levels int) {
	name := set + "_czech_cs"
	if copyUnselected(w, name) {
		return
	}
	letters := make([]string, 256, 259)
	for i := range letters {
		letters[i] = string([]byte{byte(i)})
	}
	weights := make([][]byte, levels)
	for _, letter := range append(letters, "CH", "Ch", "ch") {
		var key []byte
		check(s.QueryRow(fmt.Sprintf("SELECT WEIGHT_STRING(_%s x'%x' COLLATE %s)", set, letter, name)).Scan(&key))
		of := bytes.Split(bytes.TrimSuffix(key, []byte{0}), []byte{1})
		if levels == 2 {
			of = [][]byte{key[:1:1], key[1:]}
		}
		if levels == 4 && strings.TrimSpace(letter) == "" { // trailing blanks are ignored, so append a letter
			check(s.QueryRow(fmt.Sprintf("SELECT WEIGHT_STRING(_%s x'%x61' COLLATE %s)", set, letter, name)).Scan(&key))
			of[3] = key[bytes.LastIndexByte(key, 1)+1:]
		}
		for i := range weights {
			weights[i] = append(weights[i], append(of[i], 0)[0])
		}
	}
	var out []byte
	for _, x := range slices.Concat(weights...) {
		out = binary.AppendUvarint(out, uint64(x))
	}
	check(w.Add(name, out))
}

// plainKey returns the sort key of a code that has no entry: the code itself or, for a four-byte code, 0xFF followed by its
// ordinal.
func plainKey(c int) int {
	if c < 1<<24 {
		return c
	}
	return 0xff<<24 + ((c>>24-0x81)*10+c>>16&0xff-0x30)*1260 + (c>>8&0xff-0x81)*10 + c&0xff - 0x30
}

func hex(s string) int {
	v, err := strconv.ParseInt(s, 16, 64)
	check(err)
	return int(v)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
