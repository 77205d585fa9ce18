package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/charmap"

	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

// dsKit is the directory of the TPC-DS kit, in which the caller has built the generators.
type dsKit string

// dsSeed is the seed of all query parameters.
const dsSeed = "42"

func newTPCDS(o *options) (*sets.Set, error) {
	kit := dsKit(o.analytics.tpcds)
	schema, err := os.ReadFile(filepath.Join(string(kit), "tools", "tpcds.sql"))
	if err != nil {
		return nil, fmt.Errorf("read the TPC-DS kit, whose directory -tpcds names: %w", err)
	}
	s := &sets.Set{
		Name: "tpcds", Database: "tpcds", Scale: o.scale, SQLMode: sets.StandardSQL, Schema: sets.Statements(string(schema)),
		Write: func(files sets.Files) error { return kit.writeRows(files, o.scale.String()) },
	}
	s.Queries, err = kit.queries(o.scale.String())
	return s, err
}

// run runs one of the kit's programs in its own directory, where it expects its data files.
func (kit dsKit) run(program string, args ...string) ([]byte, error) {
	cmd := exec.Command("./"+program, args...)
	cmd.Dir = filepath.Join(string(kit), "tools")
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s%s", program, err, tail(out), tail(complaint.Bytes()))
	}
	return out, nil
}

// queries instantiates the query templates. If a template has two queries, their names get the suffixes a and b.
func (kit dsKit) queries(scale string) (list []tpch.Query, err error) {
	dir, err := os.MkdirTemp("", "scree-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(string(kit), "query_templates"))); err != nil {
		return nil, err
	}
	dialect, err := os.OpenFile(filepath.Join(dir, "netezza.tpl"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return nil, err
	}
	_, err = io.WriteString(dialect, "\ndefine _END = \"\";\n") // required by the templates, but missing from the dialect files
	if err := errors.Join(err, dialect.Close()); err != nil {
		return nil, err
	}
	for i := 1; i <= 99; i++ {
		text, err := kit.run("dsqgen", "-DIRECTORY", dir, "-TEMPLATE", fmt.Sprintf("query%d.tpl", i), "-DIALECT", "netezza",
			"-SCALE", scale, "-FILTER", "Y", "-RNGSEED", dsSeed)
		if err != nil {
			return nil, err
		}
		parts := sets.Statements(string(text))
		for n, part := range parts {
			q := tpch.Query{Name: fmt.Sprintf("q%02d", i), Text: dsText(part)}
			if len(parts) > 1 {
				q.Name += string(rune('a' + n))
			}
			list = append(list, q)
		}
	}
	return list, nil
}

// dsRewrites adapt template syntax that the engines do not accept.
var dsRewrites = []struct {
	pattern *regexp.Regexp
	by      string
}{
	{regexp.MustCompile(`([+-])\s*(\d+) days`), "$1 INTERVAL $2 DAY"},
	{regexp.MustCompile(`\bc_last_review_date\b`), "c_last_review_date_sk"}, // the column's name in the kit's schema
	{regexp.MustCompile(`d_date \+ 5\b`), "d_date + INTERVAL 5 DAY"},
	{regexp.MustCompile(`\breturns\b`), `"returns"`},
	{regexp.MustCompile(`\) at\b`), ") am"},
}

func dsText(text string) string {
	for _, w := range dsRewrites {
		text = w.pattern.ReplaceAllString(text, w.by)
	}
	return nameDerived(text)
}

var (
	derivedBegin = regexp.MustCompile(`(?i)(\bfrom|,)\s*\(\s*select\b`)
	derivedNamed = regexp.MustCompile(`(?i)^\s*(as\b|[a-z_]\w*)`)
	clauseBegin  = regexp.MustCompile(`(?i)^\s*(where|group|order|limit|union|intersect|except)\b`)
)

// nameDerived adds an alias to each derived table that has none, as MySQL requires.
func nameDerived(text string) string {
	for from, n := 0, 1; ; n++ {
		at := derivedBegin.FindStringIndex(text[from:])
		if at == nil {
			return text
		}
		open := from + at[0] + strings.IndexByte(text[from+at[0]:], '(')
		from = open + 1
		end, depth := from, 1
		for ; end < len(text) && depth > 0; end++ {
			switch text[end] {
			case '(':
				depth++
			case ')':
				depth--
			}
		}
		if rest := text[end:]; !derivedNamed.MatchString(rest) || clauseBegin.MatchString(rest) {
			text = fmt.Sprintf("%s derived%d %s", text[:end], n, rest)
		}
	}
}

// writeRows runs dsdgen and converts its output, which has empty fields for NULL and is encoded in Latin-1.
func (kit dsKit) writeRows(files sets.Files, scale string) error {
	if _, err := kit.run("dsdgen", "-SCALE", scale, "-DIR", string(files), "-TERMINATE", "N", "-FORCE", "Y"); err != nil {
		return err
	}
	made, err := filepath.Glob(filepath.Join(string(files), "*.dat"))
	if err != nil {
		return err
	}
	for _, file := range made {
		table := strings.TrimSuffix(filepath.Base(file), ".dat")
		if err := files.WriteTable(table, func(w *sets.RowWriter) { copyDat(w, file) }); err != nil {
			return err
		}
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	return nil
}

// copyDat converts the rows of one dsdgen file.
func copyDat(w *sets.RowWriter, name string) {
	f, err := os.Open(name)
	if err != nil {
		w.Fail(err)
		return
	}
	defer f.Close()
	lines := bufio.NewScanner(charmap.ISO8859_1.NewDecoder().Reader(f))
	var line []byte
	for lines.Scan() {
		line = line[:0]
		for i, field := range bytes.Split(lines.Bytes(), []byte{'|'}) {
			if i > 0 {
				line = append(line, '|')
			}
			if len(field) == 0 {
				field = []byte(`\N`)
			}
			line = append(line, field...)
		}
		w.Line(line)
	}
	w.Fail(lines.Err())
}
