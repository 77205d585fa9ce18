package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// lockState has the mutexes that a function has locked (true) or unlocked (false) before a statement. A function may unlock a mutex
// of its caller. A name stands for all instances of a field or variable. A lockState is immutable.
type lockState map[string]bool

// sections maps files and lines to their lock states. A file has two keys: its absolute path, and its path with -trimpath.
type sections map[string]map[int]lockState

// moduleVersion matches the version in the path of a dependency's file.
var moduleVersion = regexp.MustCompile(`@[^/]+`)

func fileKey(f frame) string { return moduleVersion.ReplaceAllString(f.file, "") }

// held returns the mutexes that a stack holds exclusively, in the order of their names.
func (s sections) held(stack []frame) []string {
	state := lockState{}
	for _, f := range stack {
		if f.line != f.start { // the first line of a function literal has the state of the function around it
			maps.Copy(state, s[fileKey(f)][f.line])
		}
	}
	maps.DeleteFunc(state, func(_ string, locked bool) bool { return !locked })
	return slices.Sorted(maps.Keys(state))
}

// listedPackage is a package in the output of go list.
type listedPackage struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
	Standard                bool
}

// loadSections finds the critical sections of a main package and its dependencies, except for the standard library. It skips
// the packages that occur in no sample.
func loadSections(mainPackage string, samples []sample) (sections, error) {
	packages, err := listPackages(mainPackage)
	if err != nil {
		return nil, err
	}
	sampled := map[string]bool{}
	for _, s := range samples {
		for _, f := range s.stack {
			sampled[filepath.Dir(fileKey(f))] = true
		}
	}
	files, found := token.NewFileSet(), sections{}
	exports := importer.ForCompiler(files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(packages[path].Export) })
	for _, p := range packages {
		if !p.Standard && (sampled[p.ImportPath] || sampled[moduleVersion.ReplaceAllString(p.Dir, "")]) {
			if err := found.addPackage(p, files, exports); err != nil {
				return nil, fmt.Errorf("%s: %w", p.ImportPath, err)
			}
		}
	}
	return found, nil
}

func listPackages(mainPackage string) (map[string]listedPackage, error) {
	list := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Standard", mainPackage)
	list.Stderr = os.Stderr
	output, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	packages := map[string]listedPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(output)); ; {
		var p listedPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return packages, nil
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		packages[p.ImportPath] = p
	}
}

func (s sections) addPackage(p listedPackage, files *token.FileSet, exports types.Importer) error {
	var trees []*ast.File
	for _, name := range p.GoFiles {
		tree, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		trees = append(trees, tree)
	}
	info := &types.Info{Selections: map[*ast.SelectorExpr]*types.Selection{}}
	pkg, err := (&types.Config{Importer: exports}).Check(p.ImportPath, files, trees, info)
	if err != nil {
		return err
	}
	for i, tree := range trees {
		w := walker{files: files, info: info, pkg: pkg, lines: map[int]lockState{}}
		w.file(tree)
		s[p.ImportPath+"/"+p.GoFiles[i]] = w.lines
		s[fileKey(frame{file: filepath.Join(p.Dir, p.GoFiles[i])})] = w.lines
	}
	return nil
}

// walker computes the lock states of the lines of one file. It analyzes each function alone, so it misses the rest of a critical
// section after the function that locked has returned. A deferred Unlock keeps the mutex locked to the end of its function.
type walker struct {
	files *token.FileSet
	info  *types.Info
	pkg   *types.Package
	lines map[int]lockState
}

// file visits outer functions first, so that the lines of a function literal end up with its own states.
func (w *walker) file(tree *ast.File) {
	for n := range ast.Preorder(tree) {
		switch f := n.(type) {
		case *ast.FuncDecl:
			if f.Body != nil {
				w.lines[w.line(f.Body.Rbrace)] = w.block(f.Body.List, nil) // deferred calls run at the brace
			}
		case *ast.FuncLit:
			if first := w.line(f.Body.Lbrace); first < w.line(f.Body.Rbrace) {
				w.block(f.Body.List, nil)
			}
		}
	}
}

func (w *walker) line(pos token.Pos) int { return w.files.Position(pos).Line }

// block records the states of a list of statements, and returns the state after them.
func (w *walker) block(list []ast.Stmt, state lockState) lockState {
	for _, stmt := range list {
		if name, locks, ok := w.mutexCall(stmt); ok {
			next := lockState{}
			maps.Copy(next, state)
			next[name] = false
			w.lines[w.line(stmt.Pos())] = maps.Clone(next) // waiting for a mutex and waking its waiters are not serial
			next[name], state = locks, next
			continue
		}
		for line := w.line(stmt.Pos()); line <= w.line(stmt.End()); line++ {
			w.lines[line] = state
		}
		state = w.branches(stmt, state)
	}
	return state
}

// branches records the states of the blocks in a statement. It returns the state after the statement, in which a mutex is locked
// if any block that continues leaves it locked.
func (w *walker) branches(stmt ast.Stmt, before lockState) lockState {
	after := lockState{}
	maps.Copy(after, before)
	ast.Inspect(stmt, func(n ast.Node) bool {
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		case *ast.CommClause:
			list = n.Body
		default:
			return true
		}
		if end := w.block(list, before); !leaves(list) {
			for name, locked := range end {
				after[name] = after[name] || locked
			}
		}
		return false
	})
	return after
}

// leaves reports whether a block ends with a jump.
func leaves(list []ast.Stmt) bool {
	if len(list) == 0 {
		return false
	}
	switch list[len(list)-1].(type) {
	case *ast.ReturnStmt, *ast.BranchStmt:
		return true
	}
	return false
}

// mutexCall reports whether a statement calls Lock or Unlock of package sync, and returns the name of the mutex.
func (w *walker) mutexCall(stmt ast.Stmt) (name string, locks, ok bool) {
	expr, ok := stmt.(*ast.ExprStmt)
	if !ok {
		return "", false, false
	}
	call, ok := expr.X.(*ast.CallExpr)
	if !ok {
		return "", false, false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || method.Sel.Name != "Lock" && method.Sel.Name != "Unlock" {
		return "", false, false
	}
	selection := w.info.Selections[method]
	if selection == nil || selection.Obj().Pkg().Path() != "sync" {
		return "", false, false
	}
	if embedding := typeName(selection.Recv()); embedding != "" && !strings.HasPrefix(embedding, "sync.") {
		return embedding, method.Sel.Name == "Lock", true
	}
	return w.variableName(method.X), method.Sel.Name == "Lock", true
}

// variableName names a field by the type that has it, and another variable by its package.
func (w *walker) variableName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.IndexExpr:
		return w.variableName(e.X) + "[]"
	case *ast.SelectorExpr:
		if selection := w.info.Selections[e]; selection != nil {
			if owner := typeName(selection.Recv()); owner != "" {
				return owner + "." + e.Sel.Name
			}
			return w.variableName(e.X) + "." + e.Sel.Name
		}
	}
	return w.pkg.Name() + "." + types.ExprString(e)
}

// typeName returns package.Name for a named type or a pointer to one, and otherwise "".
func typeName(t types.Type) string {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := types.Unalias(t).(*types.Named); ok {
		return named.Obj().Pkg().Name() + "." + named.Obj().Name()
	}
	return ""
}
