package estimates

import (
	"regexp"
	"strconv"
	"strings"
)

// Weights of a plan's operations, relative to one row read by a row scan.
const (
	scanned  = 1
	columnar = 0.02 // a row from a columnar replica
	lookup   = 12   // a row fetched by key
	request  = 200  // a request to a store
	send     = 0.5  // a row sent by a store
	build    = 2    // a row inserted into a hash table
	probe    = 0.5  // a row that probes a hash table, or is sorted or grouped

	// replicated is the minimum number of scanned rows for which stores build a columnar replica.
	replicated = 16 << 10
)

var requests = regexp.MustCompile(`cop_task: \{num: (\d+)`)

// work returns the weighted sum of the rows that a plan's operators processed; scan is the weight of a row in a large scan. Unlike
// time, it is deterministic.
func work(plan []node, scan float64) (sum float64) {
	for i, n := range plan {
		below := 0.0
		for _, k := range inputs(plan, i) {
			below += k.found
		}
		switch {
		case strings.Contains(n.id, "Scan"):
			switch {
			case strings.Contains(n.id, "TableRowIDScan"):
				sum += lookup * n.found
			case n.found < replicated:
				sum += scanned * n.found
			default:
				sum += scan * n.found
			}
		case strings.Contains(n.id, "Reader"):
			sum += send*n.found + request*number(requests, n.execution)
		case strings.Contains(n.id, "Join"):
			for _, k := range inputs(plan, i) {
				if strings.Contains(k.id, "(Build)") {
					sum += build * k.found
					if strings.Contains(n.id, "IndexHashJoin") && byKeys(plan[i:]) {
						sum += lookup * k.found
					}
				} else {
					sum += probe * k.found
				}
			}
			sum += probe * n.found
		case strings.Contains(n.id, "Agg"), strings.Contains(n.id, "Sort"), strings.Contains(n.id, "TopN"),
			strings.Contains(n.id, "Selection") && strings.Contains(n.info, " of HashJoin"):
			sum += probe * below
		}
	}
	return sum
}

// byKeys reports whether the index join at plan[0] looked up its inner side by the outer keys instead of scanning all of it.
func byKeys(plan []node) bool {
	depth, inner := depthOf(plan[0]), false
	for _, n := range plan[1:] {
		switch d := depthOf(n); {
		case d <= depth:
			return false
		case d == depth+1:
			inner = strings.Contains(n.id, "(Probe)")
		}
		if inner && strings.Contains(n.info, "range: decided by") {
			return true
		}
	}
	return false
}

func number(of *regexp.Regexp, text string) float64 {
	m := of.FindStringSubmatch(text)
	if m == nil {
		return 0
	}
	v, _ := strconv.ParseFloat(m[1], 64) // the pattern matches digits only
	return v
}

// inputs returns the children of plan[at], which it derives from the indentation of EXPLAIN's output.
func inputs(plan []node, at int) (list []node) {
	depth := depthOf(plan[at])
	for _, n := range plan[at+1:] {
		switch d := depthOf(n); {
		case d <= depth:
			return list
		case d == depth+1:
			list = append(list, n)
		}
	}
	return list
}

func depthOf(n node) int {
	first := strings.IndexFunc(n.id, func(r rune) bool { return r >= 'A' && r <= 'Z' })
	return len([]rune(n.id[:first])) / 2
}
