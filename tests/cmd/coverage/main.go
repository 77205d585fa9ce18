// Command coverage reports the share of statements that a test run has reached, without error returns. It reads profiles of
// `go test -covermode=count`, and must run in the root of the module.
//
//	coverage [-min 90] [-functions 40] [-constants] PROFILE...
//
// With -constants, it lists the conditions that compare with a named number and had only one outcome.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

func main() {
	least := flag.Float64("min", 0, "fail if the total is below this percentage")
	functions := flag.Int("functions", 0, "list this many functions with the most unreached statements")
	constants := flag.Bool("constants", false, "list the constants that no run has crossed")
	flag.Parse()
	log.SetFlags(0)
	files, err := load(flag.Args())
	if err != nil {
		log.Fatal(err)
	}
	reportFunctions(os.Stdout, files, *functions)
	if *constants {
		reportConstants(os.Stdout, files)
	}
	if total := reportPackages(os.Stdout, files); total.percent() < *least {
		log.Fatalf("%.1f %% of the statements were reached, want at least %g %%", total.percent(), *least)
	}
}

// tally counts statements.
type tally struct{ reached, all int }

func (t tally) plus(b block) tally {
	if t.all += b.statements; b.count > 0 {
		t.reached += b.statements
	}
	return t
}

func (t tally) percent() float64 { return 100 * float64(t.reached) / float64(max(t.all, 1)) }

// reportPackages prints a line for each package, for each top-level folder, and for the total, which it returns.
func reportPackages(w io.Writer, files []*sourceFile) (total tally) {
	tallies := map[string]tally{}
	for _, f := range files {
		top, _, _ := strings.Cut(f.path, "/")
		for _, b := range f.counted() {
			dir := path.Dir(f.path)
			tallies[dir], tallies[top+"/..."], total = tallies[dir].plus(b), tallies[top+"/..."].plus(b), total.plus(b)
		}
	}
	tallies["total"] = total
	for _, name := range slices.Sorted(maps.Keys(tallies)) {
		t := tallies[name]
		fmt.Fprintf(w, "%-32s %5.1f %% of %d statements\n", name, t.percent(), t.all)
	}
	return total
}

func reportFunctions(w io.Writer, files []*sourceFile, limit int) {
	missed, lines := map[string]int{}, map[string][]int{}
	for _, f := range files {
		for _, b := range f.counted() {
			if b.count == 0 {
				name := f.path + " " + f.functionAt(b.start)
				missed[name], lines[name] = missed[name]+b.statements, append(lines[name], b.start.line)
			}
		}
	}
	names := slices.SortedFunc(maps.Keys(missed), func(a, b string) int { return cmp.Or(missed[b]-missed[a], cmp.Compare(a, b)) })
	for _, name := range names[:min(limit, len(names))] {
		fmt.Fprintf(w, "%4d unreached in %s, lines %v\n", missed[name], name, lines[name])
	}
}
