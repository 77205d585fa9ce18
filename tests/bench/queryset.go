package main

import (
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/scree-db/scree/internal/cli/tpch"
)

// querySet is what -analytics runs: tables, their rows, and queries over them in words that both databases know.
type querySet struct {
	name    string
	schema  []string // CREATE TABLE statements
	queries []tpch.Query
	// write makes the rows, a file for each table: fields with | between them, NULL as \N.
	write func(files rowFiles) error
}

//go:embed sets
var querySetFiles embed.FS

// querySets are those that -set names.
var querySets = map[string]func(o *options) (*querySet, error){
	"tpch": newTPCH, "reports": newReports, "tpcds": newTPCDS, "ssb": newStars, "hits": newHits,
}

func newTPCH(o *options) (*querySet, error) {
	return &querySet{name: "tpch", schema: tpch.Schema(), queries: tpch.Queries(),
		write: func(files rowFiles) error { return files.generate(o.scale) }}, nil
}

// newReports has other queries over the tables of TPC-H.
func newReports(o *options) (s *querySet, err error) {
	if s, err = newTPCH(o); err == nil {
		s.queries, err = writtenQueries("reports")
	}
	return s, err
}

// newWritten is a suite whose tables and queries are files of this package.
func newWritten(name string, write func(files rowFiles) error) (*querySet, error) {
	s := &querySet{name: name, write: write}
	schema, err := querySetFiles.ReadFile("sets/" + name + "-tables.sql")
	if err != nil {
		return nil, err
	}
	s.schema = statements(string(schema))
	s.queries, err = writtenQueries(name)
	return s, err
}

// writtenQueries are those of a file of this package.
func writtenQueries(name string) (queries []tpch.Query, err error) {
	file, err := querySetFiles.ReadFile("sets/" + name + "-queries.sql")
	for i, text := range statements(string(file)) {
		queries = append(queries, tpch.Query{Name: fmt.Sprintf("q%02d", i+1), Text: text})
	}
	return queries, err
}

// comment matches a line that is one.
var comment = regexp.MustCompile(`(?m)^--.*\n`)

// statements splits a text where a semicolon ends a line.
func statements(text string) (list []string) {
	for text := range strings.SplitSeq(comment.ReplaceAllString(text, ""), ";\n") {
		if text = strings.TrimSpace(text); text != "" {
			list = append(list, text)
		}
	}
	return list
}

// tables are the names of the tables.
func (s *querySet) tables() (names []string) {
	for _, ddl := range s.schema {
		names = append(names, strings.Fields(ddl)[2])
	}
	return names
}

// only leaves the queries whose names match.
func (s *querySet) only(pattern string) error {
	names, err := regexp.Compile("^(?:" + pattern + ")$")
	if err != nil || pattern == "" {
		return err
	}
	all := s.queries
	s.queries = nil
	for _, q := range all {
		if names.MatchString(q.Name) {
			s.queries = append(s.queries, q)
		}
	}
	if len(s.queries) == 0 {
		return fmt.Errorf("no query of %s is called %s", s.name, pattern)
	}
	return nil
}

// keptRows makes the files when they are first asked for.
func (s *querySet) keptRows(dir string) func() (rowFiles, error) {
	var files rowFiles
	return func() (rowFiles, error) {
		if files != "" {
			return files, nil
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return "", err
		}
		made, err := filepath.Abs(dir)
		if err == nil {
			err = s.write(rowFiles(made))
		}
		if err != nil {
			return "", fmt.Errorf("rows of %s: %w", s.name, err)
		}
		files = rowFiles(made)
		return files, nil
	}
}
