package main

import (
	"fmt"
	"regexp"
	"strings"
)

// costKind is the cost that an optimization is meant to lower.
type costKind string

const (
	cpuCost     costKind = "CPU"     // of all processes
	elapsedCost costKind = "elapsed" // for parallelism and round trips
	busiestCost costKind = "busiest" // the CPU time of the busiest process, which bounds a cluster of separate machines
)

// optimizationWorkload is a section of sql/optimizations.sql.
type optimizationWorkload struct {
	name     string // of the optimization, or sharedSetup
	topology topology
	cost     costKind
	// The statements. In those that are measured, # stands for the number of the call.
	before, measured []string
}

// sharedSetup names the section that runs before the workloads of its topology.
const sharedSetup = "setup"

var (
	// sectionHeader matches "-- [name]" and "-- [name option ...]".
	sectionHeader = regexp.MustCompile(`(?m)^-- \[(\w+)([\w ]*)\]\n`)
	commentLine   = regexp.MustCompile(`(?m)^--.*\n`)
)

func readOptimizationWorkloads() (all []optimizationWorkload, err error) {
	text, err := setFiles.ReadFile("sql/optimizations.sql")
	if err != nil {
		return nil, err
	}
	bodies := sectionHeader.Split(string(text), -1)[1:]
	for i, header := range sectionHeader.FindAllStringSubmatch(string(text), -1) {
		w := optimizationWorkload{name: header[1], topology: playground, cost: cpuCost}
		for option := range strings.FieldsSeq(header[2]) {
			if kind := costKind(option); kind == elapsedCost || kind == busiestCost {
				w.cost = kind
			} else if err := w.topology.Set(option); err != nil {
				return nil, fmt.Errorf("option %q of %s: %w", option, w.name, err)
			}
		}
		before, measured, found := strings.Cut(bodies[i], "-- measure\n")
		if !found {
			before, measured = "", before
		}
		if w.before, w.measured = statementsOf(before), statementsOf(measured); len(w.measured) == 0 {
			return nil, fmt.Errorf("%s has no statements", w.name)
		}
		all = append(all, w)
	}
	return all, nil
}

// statementsOf splits text at the semicolons that end a line.
func statementsOf(text string) (list []string) {
	for statement := range strings.SplitSeq(commentLine.ReplaceAllString(text, ""), ";\n") {
		if statement = strings.TrimSpace(statement); statement != "" {
			list = append(list, statement)
		}
	}
	return list
}
