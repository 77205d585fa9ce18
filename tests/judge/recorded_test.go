package judge

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

var record = flag.Bool("record", false, "record the samples in testdata from the oracle")

const (
	recordedFile = "testdata/answers.jsonl"
	// recordedRows is the condition of the rows for which answers are kept.
	recordedRows = " WHERE id IN (0, 17, 33)"
)

// recorded is a line of the file: the oracle's answer to an expression, texts in Go's quotes, NULL as null.
type recorded struct {
	Expr     string             `json:"expr"`
	Row      *int               `json:"row,omitempty"` // the row whose values replace the columns; nil for columns
	Err      uint16             `json:"err,omitempty"`
	Rows     map[string]*string `json:"rows,omitempty"`
	Warnings []int              `json:"warnings,omitempty"`
}

func (r recorded) answer(t *testing.T) answer {
	a := answer{err: r.Err, warnings: r.Warnings}
	for id, text := range r.Rows {
		if a.rows == nil {
			a.rows = map[string]cell{}
		}
		if text == nil {
			a.rows[id] = cell{null: true}
			continue
		}
		s, err := strconv.Unquote(*text)
		require.NoError(t, err)
		a.rows[id] = cell{text: s}
	}
	return a
}

func recordOf(e string, a answer) recorded {
	r := recorded{Expr: e, Err: a.err, Warnings: a.warnings}
	for id, c := range a.rows {
		if r.Rows == nil {
			r.Rows = map[string]*string{}
		}
		r.Rows[id] = nil
		if !c.null {
			text := strconv.QuoteToASCII(c.text)
			r.Rows[id] = &text
		}
	}
	return r
}

// TestRecorded compares one expression of each template, over columns and over constants, with the oracle's recorded answers.
func TestRecorded(t *testing.T) {
	ctx := context.Background()
	if *record {
		recordSample(ctx, t)
	}
	file, err := os.Open(recordedFile)
	require.NoError(t, err)
	defer file.Close()
	c := newComparison(ctx, t, nil)
	c.exec(ctx, settings[0].statements()...)
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var r recorded
		require.NoError(t, json.Unmarshal(lines.Bytes(), &r))
		if r.Row != nil {
			ours := c.ask(ctx, c.ours, c.table.ConstantQuery(r.Expr, *r.Row))
			c.compare("constants", r.Expr, ours, r.answer(t), knownDifferences, *r.Row)
			continue
		}
		for mode, query := range map[string]string{"pushed": pushed, "root": plain} {
			c.compare(mode, r.Expr, c.ask(ctx, c.ours, fmt.Sprintf(sample(query), r.Expr)), r.answer(t), knownDifferences)
		}
	}
	require.NoError(t, lines.Err())
	require.GreaterOrEqual(t, c.expressions, 2*len(corner.Templates))
	c.logTotals()
}

// sample is a query of all rows cut down to those that are recorded.
func sample(query string) string {
	const table = "FROM corner"
	return strings.Replace(query, table, table+recordedRows, 1)
}

// recordedMax bounds the length of a recorded value.
const recordedMax = 1000

func recordSample(ctx context.Context, t *testing.T) {
	oracle, table := openOracle(t), corner.NewTable()
	setup(ctx, t, oracle, table.Statements())
	require.NoError(t, oracle.exec(ctx, settings[0].statements()...))
	r := rand.New(rand.NewPCG(42, 1))
	g := corner.New(r)
	file, err := os.Create(recordedFile)
	require.NoError(t, err)
	out := json.NewEncoder(file)
	out.SetEscapeHTML(false)
	write := func(e, query string, row *int) {
		a, err := oracle.ask(ctx, query)
		require.NoError(t, err)
		for _, c := range a.rows {
			if len(c.text) > recordedMax {
				return
			}
		}
		r := recordOf(e, a)
		r.Row = row
		require.NoError(t, out.Encode(r))
	}
	for _, tm := range corner.Templates {
		e, row := g.Expression(tm, 0), r.IntN(corner.Rows)
		write(e, fmt.Sprintf(sample(plain), e), nil)
		write(e, table.ConstantQuery(e, row), &row)
	}
	require.NoError(t, file.Close())
}
