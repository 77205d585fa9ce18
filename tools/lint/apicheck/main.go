// Command apicheck runs apidiff on Scree's Go API and fails if a change is incompatible.
//
//	apicheck OLD-TREE NEW-TREE storage/kvclient PACKAGE...
//
// It compares the named packages in full. Of the module's other packages, it compares the types that can be reached through them.
// It also refuses a new exported method of kvclient.Txn unless the Go guide calls it: a release makes each one permanent.
// It accepts the removals that removed.txt lists, and fails on a line of that file that is no removal.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/types"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

const (
	module   = "github.com/scree-db/scree/"
	kvclient = "storage/kvclient"
	goGuide  = "docs/guides/go-client.md"
	removals = "tools/lint/apicheck/removed.txt"
	// internalType has the methods of Txn that are no part of the API.
	internalType = "internalTxn"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 4 || !slices.Contains(os.Args[3:], kvclient) {
		log.Fatal("usage: apicheck OLD-TREE NEW-TREE " + kvclient + " PACKAGE...")
	}
	changes, err := incompatibleChanges(os.Args[1], os.Args[2], os.Args[3:])
	if err != nil {
		log.Fatal(err)
	}
	if len(changes) > 0 {
		log.Fatalf("refused changes of the Go API:\n%s", strings.Join(changes, "\n"))
	}
}

// subject matches the top-level name with which a message of apidiff begins, as in "(*Client).Close: removed".
var subject = regexp.MustCompile(`\w+`)

func incompatibleChanges(oldTree, newTree string, api []string) ([]string, error) {
	api = slices.DeleteFunc(slices.Clone(api), func(pkg string) bool { // a package that is new has no promise to keep yet
		_, err := os.Stat(filepath.Join(oldTree, pkg))
		return errors.Is(err, os.ErrNotExist)
	})
	old, err := load(oldTree, api)
	if err != nil {
		return nil, err
	}
	reached := reachable{}
	for _, pkg := range old {
		for _, name := range pkg.Scope().Names() {
			if object := pkg.Scope().Lookup(name); object.Exported() {
				reached.walk(object.Type())
				reached.add(object)
			}
		}
	}
	paths := slices.Sorted(maps.Keys(reached))
	if old, err = load(oldTree, paths); err != nil {
		return nil, err
	}
	current, err := load(newTree, paths)
	if err != nil {
		return nil, err
	}
	var changes []string
	for _, path := range paths {
		for _, change := range apidiff.Changes(old[path], current[path]).Changes {
			name := subject.FindString(change.Message)
			public := name != internalType && (slices.Contains(api, path) || reached[path][name])
			if public && !change.Compatible && !isMove(change.Message, path, old, current) {
				changes = append(changes, path+": "+change.Message)
			}
		}
	}
	guide, err := os.ReadFile(filepath.Join(newTree, goGuide))
	if err != nil {
		return nil, err
	}
	listed, err := os.ReadFile(filepath.Join(newTree, removals))
	if err != nil {
		return nil, err
	}
	changes = withoutRemovals(changes, string(listed))
	return append(changes, undocumentedMethods(old[kvclient], current[kvclient], string(guide))...), nil
}

// withoutRemovals returns the changes that are not listed, and a message for each line of the list that matches none.
func withoutRemovals(changes []string, listed string) []string {
	for line := range strings.Lines(listed) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if i := slices.Index(changes, line+": removed"); i >= 0 {
			changes = slices.Delete(changes, i, i+1)
		} else {
			changes = append(changes, line+": listed in "+removals+", but not removed since the last release")
		}
	}
	return changes
}

// undocumentedMethods returns a message for each new exported method of Txn that no example of the guide calls.
func undocumentedMethods(old, current *types.Package, guide string) (messages []string) {
	methods := func(pkg *types.Package) *types.MethodSet {
		return types.NewMethodSet(types.NewPointer(pkg.Scope().Lookup("Txn").Type()))
	}
	released := methods(old)
	for method := range methods(current).Methods() {
		name := method.Obj().Name()
		if method.Obj().Exported() && released.Lookup(nil, name) == nil && !strings.Contains(guide, "txn."+name+"(") {
			messages = append(messages, fmt.Sprintf("%s: (*Txn).%s: added, but %s does not call it", kvclient, name, goGuide))
		}
	}
	return messages
}

// typeChange matches the message of apidiff for a name whose type is now another named type.
var typeChange = regexp.MustCompile(`changed from (?:` + module + `(\S+)\.)?(\w+) to (\S+)$`)

// isMove reports whether a message is about a type that has moved unchanged and left an alias. Programs still compile after such a
// move, but apidiff does not follow aliases across packages.
func isMove(message, path string, old, current map[string]*types.Package) bool {
	_, change, _ := strings.Cut(message, "changed from ")
	if from, to, found := strings.Cut(change, " to "); found && from == to {
		return true // it only uses such a type, which has a message of its own
	}
	m := typeChange.FindStringSubmatch(message)
	if m == nil {
		return false
	}
	home := cmp.Or(m[1], path)
	if old[home] == nil {
		return false
	}
	before, after := old[home].Scope().Lookup(m[2]), current[home].Scope().Lookup(m[2])
	if before == nil || after == nil {
		return false
	}
	for method := range types.NewMethodSet(types.NewPointer(before.Type())).Methods() {
		if method.Obj().Exported() {
			return false // methods of moved types are not compared
		}
	}
	moved, ok := types.Unalias(after.Type()).(*types.Named)
	if !ok || moved.String() != m[3] {
		return false
	}
	qualifier := func(p *types.Package) string { // the types of its fields may have moved with it
		if p.Path() == module+home || p.Path() == moved.Obj().Pkg().Path() {
			return ""
		}
		return p.Path()
	}
	return types.TypeString(before.Type().Underlying(), qualifier) == types.TypeString(moved.Underlying(), qualifier)
}

// load returns the types of packages by their paths within the module.
func load(tree string, paths []string) (map[string]*types.Package, error) {
	var patterns []string
	for _, path := range paths {
		patterns = append(patterns, module+path)
	}
	loaded, err := packages.Load(&packages.Config{Dir: tree, Mode: packages.NeedName | packages.NeedTypes}, patterns...)
	if err != nil {
		return nil, fmt.Errorf("load %s: %w", tree, err)
	}
	if packages.PrintErrors(loaded) > 0 {
		return nil, errors.New("cannot load the API of " + tree)
	}
	byPath := map[string]*types.Package{}
	for _, pkg := range loaded {
		byPath[strings.TrimPrefix(pkg.PkgPath, module)] = pkg.Types
	}
	return byPath, nil
}

// reachable holds, by package, the names that a user of the API can refer to.
type reachable map[string]map[string]bool

// add records an object of this module and reports whether it is new.
func (r reachable) add(object types.Object) bool {
	if object.Pkg() == nil {
		return false
	}
	path, ours := strings.CutPrefix(object.Pkg().Path(), module)
	if !ours || r[path][object.Name()] {
		return false
	}
	if r[path] == nil {
		r[path] = map[string]bool{}
	}
	r[path][object.Name()] = true
	return true
}

// walk adds the named types that a value of type t exposes.
func (r reachable) walk(t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		for argument := range t.TypeArgs().Types() {
			r.walk(argument)
		}
		if t.Obj().Name() != internalType && r.add(t.Obj()) {
			r.walk(t.Underlying())
			for method := range t.Methods() {
				r.walkMember(method)
			}
		}
	case *types.Struct:
		for field := range t.Fields() {
			r.walkMember(field)
		}
	case *types.Interface:
		for method := range t.Methods() {
			r.walkMember(method)
		}
	case *types.Signature:
		r.walk(t.Params())
		r.walk(t.Results())
	case *types.Tuple:
		for variable := range t.Variables() {
			r.walk(variable.Type())
		}
	case *types.Map:
		r.walk(t.Key())
		r.walk(t.Elem())
	case interface{ Elem() types.Type }:
		r.walk(t.Elem())
	}
}

// walkMember walks a field or method that is exported, or may promote exported members.
func (r reachable) walkMember(member types.Object) {
	if field, ok := member.(*types.Var); member.Exported() || ok && field.Embedded() {
		r.walk(member.Type())
	}
}
