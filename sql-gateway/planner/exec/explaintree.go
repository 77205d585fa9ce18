package exec

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ExplainNode is an operator of a plan as EXPLAIN FORMAT=TIDB_JSON shows it.
type ExplainNode struct {
	Operation string `json:"operation"`
	// Task says whether the operator runs in the gateway or in the stores.
	Task          string  `json:"task"`
	EstimatedRows float64 `json:"estimated_rows"`
	// EstimatedCost includes the cost of the inputs.
	EstimatedCost float64 `json:"estimated_cost"`
	ActualRows    *int64  `json:"actual_rows,omitempty"`
	// EstimateOff is the q-error of the row estimate: the factor by which it was too high or too low.
	EstimateOff float64        `json:"estimate_off,omitempty"`
	TableName   string         `json:"table_name,omitempty"`
	IndexName   string         `json:"index_name,omitempty"`
	Partitions  []string       `json:"partitions,omitempty"`
	Info        string         `json:"operator_info,omitempty"`
	Execution   string         `json:"execution_info,omitempty"`
	Memory      string         `json:"memory,omitempty"`
	Disk        string         `json:"disk,omitempty"`
	Inputs      []*ExplainNode `json:"inputs,omitempty"`
}

// ExplainTree returns the rows of ExplainVerbose as trees: the statement's first, then those of scalar subqueries and shared
// queries.
func (q *Query) ExplainTree(analyze *RunStats) []*ExplainNode {
	header, rows := q.ExplainVerbose(analyze)
	var roots []*ExplainNode
	var path []*ExplainNode // from the root to the previous node
	for _, row := range rows {
		n, depth := newExplainNode(header, row)
		if depth == 0 {
			roots, path = append(roots, n), path[:0]
		} else {
			parent := path[depth-1]
			parent.Inputs = append(parent.Inputs, n)
		}
		path = append(path[:depth], n)
	}
	return roots
}

// newExplainNode parses one row of EXPLAIN. Each tree level indents the operator's name by two characters.
func newExplainNode(header, row []string) (n *ExplainNode, depth int) {
	column := func(name string) string {
		if i := slices.Index(header, name); i >= 0 && row[i] != "N/A" {
			return row[i]
		}
		return ""
	}
	id := column("id")
	name := strings.TrimLeft(id, "│├└─ ")
	n = &ExplainNode{Operation: name, Task: column("task"), Info: column("operator info"), Execution: column("execution info"),
		Memory: column("memory"), Disk: column("disk")}
	n.EstimatedRows, _ = strconv.ParseFloat(column("estRows"), 64) // cannot fail: both columns were formatted from floats
	n.EstimatedCost, _ = strconv.ParseFloat(column("estCost"), 64)
	if rows, err := strconv.ParseInt(column("actRows"), 10, 64); err == nil {
		n.ActualRows = &rows
		expected, found := math.Max(n.EstimatedRows, 1), math.Max(float64(rows), 1)
		n.EstimateOff = math.Round(10*math.Max(expected/found, found/expected)) / 10
	}
	for _, part := range strings.SplitN(column("access object"), ", ", 3) {
		if table, ok := strings.CutPrefix(part, "table:"); ok {
			n.TableName = table
		} else if partitions, ok := strings.CutPrefix(part, "partition:"); ok {
			n.Partitions = strings.Split(partitions, ",")
		} else if index, ok := strings.CutPrefix(part, "index:"); ok {
			n.IndexName, _, _ = strings.Cut(index, "(")
		}
	}
	return n, utf8.RuneCountInString(id[:len(id)-len(name)]) / 2
}

// ExplainJSON renders EXPLAIN FORMAT=TIDB_JSON. The outermost member is named query_block, which client tools expect.
func (q *Query) ExplainJSON(analyze *RunStats) (string, error) {
	roots := q.ExplainTree(analyze)
	type block struct {
		SelectID int `json:"select_id"`
		*ExplainNode
		Others []*ExplainNode `json:"subqueries,omitempty"`
	}
	var out strings.Builder
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	err := enc.Encode(map[string]block{"query_block": {1, roots[0], roots[1:]}})
	return strings.TrimSpace(out.String()), err
}

// ExplainText renders EXPLAIN FORMAT=TREE: one line per operator, with its inputs indented below it.
func (q *Query) ExplainText(analyze *RunStats) string {
	var b strings.Builder
	for _, root := range q.ExplainTree(analyze) {
		root.write(&b, "")
	}
	return b.String()
}

func (n *ExplainNode) write(b *strings.Builder, indent string) {
	fmt.Fprintf(b, "%s-> %s", indent, n.Operation)
	for _, part := range []struct{ before, text string }{{" on ", n.TableName}, {" using ", n.IndexName}, {": ", n.Info}} {
		if part.text != "" {
			b.WriteString(part.before + part.text)
		}
	}
	fmt.Fprintf(b, "  (cost=%.4g rows=%.4g)", n.EstimatedCost, n.EstimatedRows)
	if n.ActualRows != nil {
		fmt.Fprintf(b, " (actual rows=%d, estimate off by %.4g times, %s)", *n.ActualRows, n.EstimateOff, n.Execution)
	}
	if n.Disk != "" {
		fmt.Fprintf(b, " (spilled %s)", n.Disk)
	}
	b.WriteByte('\n')
	for _, in := range n.Inputs {
		in.write(b, indent+"    ")
	}
}
