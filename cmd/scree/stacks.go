package main

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// stopFrame matches the stacks of goroutines that are stopping a component.
var stopFrame = regexp.MustCompile(`\.(?i:close|stop|shutdown)\w*:|process\.Run`)

// describeGoroutines returns a line for each distinct stack, with the number of its goroutines and the innermost call first. Those
// that are stopping a component precede the others.
func describeGoroutines() string {
	var records []runtime.StackRecord
	n, ok := runtime.GoroutineProfile(nil)
	for !ok {
		records = make([]runtime.StackRecord, 2*n)
		n, ok = runtime.GoroutineProfile(records)
	}
	counts := map[string]int{}
	for _, r := range records[:n] {
		counts[describeStack(r.Stack())]++
	}
	var stopping, others strings.Builder
	for _, stack := range slices.Sorted(maps.Keys(counts)) {
		list := &others
		if stopFrame.MatchString(stack) {
			list = &stopping
		}
		fmt.Fprintf(list, "%4d %s\n", counts[stack], stack)
	}
	return stopping.String() + others.String()
}

func describeStack(stack []uintptr) string {
	var calls []string
	for frames, more := runtime.CallersFrames(stack), true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); !strings.HasPrefix(f.Function, "runtime.") {
			calls = append(calls, fmt.Sprintf("%s:%d", path.Base(f.Function), f.Line))
		}
	}
	return cmp.Or(strings.Join(calls, " < "), "runtime")
}
