// Command skips lists the tests that a run has skipped, and compares them with allowed.txt.
//
//	skips [-strict] EVENTS
//
// EVENTS is a file with the output of go test -json. With -strict, a skip that is not allowed is an error.
package main

import (
	"cmp"
	_ "embed" // for allowed.txt
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

//go:embed allowed.txt
var allowedText string

const module = "github.com/scree-db/scree/"

func main() {
	log.SetFlags(0)
	strict := flag.Bool("strict", false, "fail if a test was skipped that allowed.txt does not list")
	flag.Parse()
	events, err := os.Open(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	skips, err := readSkips(events)
	if err := errors.Join(err, events.Close()); err != nil {
		log.Fatal(err)
	}
	text, unexpected := report(skips, parseAllowed(allowedText))
	fmt.Print(text)
	if *strict && unexpected > 0 {
		log.Fatalf("%d tests were skipped that tests/cmd/skips/allowed.txt does not list", unexpected)
	}
}

// cause identifies skips by their package and the message of t.Skip.
type cause struct{ pkg, message string }

// logLine matches the first line of a message of t.Log or t.Skip.
var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// readSkips returns the names of the skipped tests by their cause.
func readSkips(events io.Reader) (map[cause][]string, error) {
	skips, lastMessage := map[cause][]string{}, map[[2]string]string{}
	for decoder := json.NewDecoder(events); ; {
		var e struct{ Action, Package, Test, Output string }
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			return skips, nil
		} else if err != nil {
			return nil, fmt.Errorf("read test events: %w", err)
		}
		test := [2]string{e.Package, e.Test}
		if m := logLine.FindStringSubmatch(e.Output); m != nil {
			lastMessage[test] = m[1]
		}
		if e.Action == "skip" && e.Test != "" { // without a test, it is a package that has none
			c := cause{strings.TrimPrefix(e.Package, module), lastMessage[test]}
			skips[c] = append(skips[c], e.Test)
		}
	}
}

func parseAllowed(text string) map[cause]bool {
	allowed := map[cause]bool{}
	for line := range strings.Lines(text) {
		if pkg, message, ok := strings.Cut(strings.TrimSpace(line), ": "); ok && line[0] != '#' {
			allowed[cause{pkg, message}] = true
		}
	}
	return allowed
}

// report describes the skips, and counts those that are not allowed.
func report(skips map[cause][]string, allowed map[cause]bool) (text string, unexpected int) {
	byName := func(a, b cause) int { return cmp.Or(cmp.Compare(a.pkg, b.pkg), cmp.Compare(a.message, b.message)) }
	for _, c := range slices.SortedFunc(maps.Keys(skips), byName) {
		label := "skipped"
		if !allowed[c] {
			label = "SKIPPED, but required in CI"
			unexpected += len(skips[c])
		}
		text += fmt.Sprintf("%s: %s: %s (%s)\n", label, c.pkg, c.message, strings.Join(slices.Sorted(slices.Values(skips[c])), ", "))
	}
	return text, unexpected
}
