package wire

import (
	"context"
	"errors"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

var errLate = errors.New("it broke late")

// lateFailures are statements that fail at each point of their answer.
func lateFailures(t *testing.T) map[string]fakeResult {
	cols := []Column{{Name: "n", Type: typeOf(column.TypeLongLong)}}
	rows := batchOf(t, cols, [][]datum.Datum{{number(1)}, {number(2)}})
	results := map[string]fakeResult{}
	for name, steps := range map[string]int{"after the columns": 1, "after rows": 2, "after the end": 3} {
		results[name] = fakeResult{cols: cols, run: func(_ context.Context, w *Writer) error {
			for i, step := range []func() error{
				func() error { return w.Columns(cols) }, func() error { return w.Rows(rows) }, func() error { return w.End(0) },
			} {
				if i < steps {
					require.NoError(t, step())
				}
			}
			return errLate
		}}
	}
	results["after OK"] = fakeResult{run: func(_ context.Context, w *Writer) error {
		w.OK(OK{Affected: 1})
		return errLate
	}}
	json := []Column{{Name: "j", Type: typeOf(column.TypeJSON)}}
	damaged := batchOf(t, []Column{{Name: "j", Type: typeOf(column.TypeBlob)}}, [][]datum.Datum{{datum.NewString("\xffnot JSON")}})
	results["within a row"] = fakeResult{cols: json, run: func(_ context.Context, w *Writer) error {
		require.NoError(t, w.Columns(json))
		if err := w.Rows(damaged); err != nil {
			return err
		}
		return w.End(0)
	}}
	return results
}

// TestLateErrors: wherever a statement fails, its answer ends with the error, and the next command gets its own answer.
func TestLateErrors(t *testing.T) {
	f := startFake(t)
	for name, res := range lateFailures(t) {
		f.results[name] = res
	}
	for name := range f.results {
		t.Run(name, func(t *testing.T) {
			c := dialRaw(t, f)
			c.login(0)
			p := c.command(mysql.ComQuery, []byte(name))
			for eofs := 0; p[0] != mysql.ErrHeader; p = c.get() {
				if p[0] == mysql.EOFHeader && len(p) == 5 {
					eofs++
				}
				require.LessOrEqual(t, eofs, 1, "only the columns end well")
			}
			require.Equal(t, mysql.OKHeader, c.command(mysql.ComPing, nil)[0])
		})
	}
}

// TestLateErrorsOfCursors: with a cursor the error is the whole answer to COM_STMT_EXECUTE, and there is nothing to fetch. A
// damaged value shows when it is fetched.
func TestLateErrorsOfCursors(t *testing.T) {
	f := startFake(t)
	for name, res := range lateFailures(t) {
		f.results[name] = res
	}
	for name := range f.results {
		t.Run(name, func(t *testing.T) {
			c := dialRaw(t, f)
			c.login(0)
			id := c.prepare(name)
			p := c.executeWithCursor(id)
			if name == "within a row" {
				require.Equal(t, []byte{1}, p)
				c.get()
				c.get()
				p = c.fetchRows(id, 10)
			}
			require.Equal(t, mysql.ErrHeader, p[0])
			require.Equal(t, uint16(mysql.ErrStmtHasNoOpenCursor), errorCode(c.fetchRows(id, 10)))
			require.Equal(t, mysql.OKHeader, c.command(mysql.ComPing, nil)[0])
		})
	}
}

// TestErrorBetweenStatements: the first of two statements is answered before the second fails.
func TestErrorBetweenStatements(t *testing.T) {
	f := startFake(t)
	f.results["a; b"] = fakeResult{ok: OK{Affected: 3}, more: &fakeResult{err: errLate}}
	c := dialRaw(t, f)
	c.login(0)
	require.Equal(t, []byte{mysql.OKHeader, 3}, c.command(mysql.ComQuery, []byte("a; b"))[:2])
	require.Equal(t, mysql.ErrHeader, c.get()[0])
	require.Equal(t, mysql.OKHeader, c.command(mysql.ComPing, nil)[0])
}

// TestTextOfYears: YEAR has four digits, with clients that read texts and not numbers.
func TestTextOfYears(t *testing.T) {
	f := startFake(t)
	f.results["years"] = fakeResult{cols: []Column{{Name: "y", Type: typeOf(column.TypeYear)}}, rows: [][]datum.Datum{{number(0)}, {number(2003)}}}
	c := dialRaw(t, f)
	c.login(0)
	require.Equal(t, []byte{1}, c.command(mysql.ComQuery, []byte("years")))
	c.get() // the column
	require.Equal(t, mysql.EOFHeader, c.get()[0])
	require.Equal(t, "\x040000", string(c.get()))
	require.Equal(t, "\x042003", string(c.get()))
}
