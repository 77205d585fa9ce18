package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"slices"
	"strings"
)

const module = "github.com/scree-db/scree/"

type position struct{ line, column int }

func (p position) compare(q position) int { return cmp.Or(p.line-q.line, p.column-q.column) }

// block is a basic block of a profile.
type block struct {
	start, end        position
	statements, count int
}

// sourceFile is a parsed file with its blocks, in the order of the text.
type sourceFile struct {
	path   string
	set    *token.FileSet
	syntax *ast.File
	blocks []block
}

// load adds up profiles, and parses the files that they name.
func load(profiles []string) (files []*sourceFile, err error) {
	counts := map[string]map[block]int{}
	for _, name := range profiles {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			file, numbers, _ := strings.Cut(strings.TrimPrefix(line, module), ":")
			if file == "mode" {
				continue
			}
			var b block
			var count int
			if _, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d",
				&b.start.line, &b.start.column, &b.end.line, &b.end.column, &b.statements, &count); err != nil {
				return nil, fmt.Errorf("%s: %q: %w", name, line, err)
			}
			if counts[file] == nil {
				counts[file] = map[block]int{}
			}
			counts[file][b] += count
		}
	}
	for _, path := range slices.Sorted(maps.Keys(counts)) {
		f := &sourceFile{path: path, set: token.NewFileSet()}
		if f.syntax, err = parser.ParseFile(f.set, path, nil, parser.SkipObjectResolution); err != nil {
			return nil, err
		}
		for b, count := range counts[path] {
			b.count = count
			f.blocks = append(f.blocks, b)
		}
		slices.SortFunc(f.blocks, func(a, b block) int { return a.start.compare(b.start) })
		files = append(files, f)
	}
	return files, nil
}

func (f *sourceFile) position(p token.Pos) position {
	at := f.set.Position(p)
	return position{at.Line, at.Column}
}

// blockAt returns the index of the block that contains a position, or -1.
func (f *sourceFile) blockAt(pos token.Pos) int {
	p := f.position(pos)
	return slices.IndexFunc(f.blocks, func(b block) bool { return b.start.compare(p) <= 0 && p.compare(b.end) < 0 })
}

func (f *sourceFile) functionAt(p position) string {
	for _, d := range f.syntax.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && f.position(fn.Pos()).compare(p) <= 0 && p.compare(f.position(fn.End())) <= 0 {
			return fn.Name.Name
		}
	}
	return "(variables)"
}
