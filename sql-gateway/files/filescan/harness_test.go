package filescan

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// files has the contents of files by their names. They are both in the local directory and in every bucket.
type files map[string]string

func (f files) access() Access {
	local := make(fstest.MapFS)
	for name, content := range f {
		local[name] = &fstest.MapFile{Data: []byte(content)}
	}
	return Access{Local: local, Dir: "/data", Open: func(string) (objectstore.Store, error) { return memoryBucket{files: f}, nil }}
}

type memoryBucket struct {
	objectstore.Store
	files files
}

func (b memoryBucket) Versions(ctx context.Context, prefix string) iter.Seq2[objectstore.Version, error] {
	return func(yield func(objectstore.Version, error) bool) {
		for name := range maps.Keys(b.files) {
			if strings.HasPrefix(name, prefix) && !yield(b.Stat(ctx, name)) {
				return
			}
		}
	}
}

func (b memoryBucket) Stat(_ context.Context, name string) (v objectstore.Version, err error) {
	content, ok := b.files[name]
	if v.Name, v.Size = name, int64(len(content)); !ok {
		err = fs.ErrNotExist
	}
	return v, err
}

func (b memoryBucket) ReadRange(_ context.Context, v objectstore.Version, p []byte, offset int64) error {
	copy(p, b.files[v.Name][offset:][:len(p)])
	return nil
}

// with parses options such as "header=true", "nullstr=[a|b" and "types={a:INT|b:TEXT".
func with(texts ...string) (options []Option) {
	for _, text := range texts {
		name, value, _ := strings.Cut(text, "=")
		o := Option{Name: name, Values: []string{value}}
		if list, ok := strings.CutPrefix(value, "["); ok {
			o.Values = strings.Split(list, "|")
		} else if pairs, ok := strings.CutPrefix(value, "{"); ok {
			o.Values = nil
			for pair := range strings.SplitSeq(pairs, "|") {
				key, value, _ := strings.Cut(pair, ":")
				o.Keys, o.Values = append(o.Keys, key), append(o.Values, value)
			}
		}
		options = append(options, o)
	}
	return options
}

// query reads a table in one of the ways that must all give the same rows.
type query struct {
	columns []string // nil: those that are not hidden
	where   []*tipb.Expr
	// above builds the plan above the selection.
	above    func(child *tipb.Executor) *tipb.Executor
	other    executor.Operator // its second leaf
	location *time.Location
	memory   *executor.Memory // nil: one with memoryLimit

	workers, stores, pieceBytes, memoryLimit int
	rangeBytes, partMax                      int64
}

// ways has the extremes of query's settings.
var ways = []query{{}, {workers: 4, pieceBytes: 4096}, {stores: 3, rangeBytes: 8192, partMax: 1},
	{stores: 7, workers: 2, rangeBytes: 999}}

type result struct {
	rows   []string
	counts Counts
	peak   int64
}

var workers = scheduler.New(scheduler.Options{Cores: 4})

func (q query) request(table *Table) Request {
	r := Request{Conditions: q.where, Context: &expr.Context{Location: cmp.Or(q.location, time.UTC), Warnings: new(expr.Warnings)}}
	for i, c := range table.Columns {
		if q.columns == nil && !c.Hidden {
			r.Columns = append(r.Columns, i)
		}
	}
	for _, name := range q.columns {
		r.Columns = append(r.Columns, table.columnNamed(name))
	}
	return r
}

func (q query) run(ctx context.Context, table *Table) (out result, err error) {
	r := q.request(table)
	whole, err := table.plan(ctx, r, cmp.Or(q.rangeBytes, defaultRangeBytes))
	if err != nil {
		return out, err
	}
	var counters Counters
	counters.Add(whole.Planned)
	env := &executor.Env{Expr: r.Context, Memory: cmp.Or(q.memory, executor.NewMemory(int64(q.memoryLimit)))}
	if q.workers > 0 {
		env.Parallel = workers.Query(priority.Priority(0)).AtMost(q.workers)
	}
	for _, task := range whole.Divide(max(q.stores, 1)) {
		if q.stores > 0 {
			data, err := task.Marshal()
			if err == nil {
				task, err = Unmarshal(data)
			}
			if err != nil {
				return out, err
			}
		}
		source := task.newReader(table.opener.access, env, &counters)
		source.pieceBytes, source.partMax = cmp.Or(q.pieceBytes, source.pieceBytes), cmp.Or(q.partMax, source.partMax)
		if err = q.read(ctx, executor.NewPartScan(source, 1<<30, env), env, &out); err != nil {
			break
		}
	}
	if out.counts, out.peak = counters.Load(), env.Memory.Peak(); env.Memory.Used()+env.Memory.Values().Used() != 0 {
		panic("memory is still charged")
	}
	return out, err
}

func (q query) read(ctx context.Context, leaf executor.Operator, env *executor.Env, out *result) error {
	scan := &tipb.Executor{Tp: tipb.ExecType_TypeTableScan}
	root := scan
	if q.where != nil {
		root = &tipb.Executor{Tp: tipb.ExecType_TypeSelection, Selection: &tipb.Selection{Conditions: q.where, Child: root}}
	}
	if q.above != nil {
		root = q.above(root)
	}
	op, err := executor.Build(root, func(e *tipb.Executor) (executor.Operator, error) {
		if e == scan {
			return leaf, nil
		}
		return q.other, nil
	}, env)
	if err != nil {
		return err
	}
	reader := executor.ReadInParallel(op, env)
	return errors.Join(executor.EachBatch(ctx, &reader, func(b executor.Batch) error {
		for i := range b.Len() {
			values := make([]string, len(b.Cols))
			for k, ft := range op.Fields() {
				values[k] = textOf(datum.FromColumn(b.Cols[k], b.Row(i), ft), ft)
			}
			out.rows = append(out.rows, strings.Join(values, "|"))
		}
		return nil
	}), reader.Close())
}

func textOf(d datum.Datum, ft *tipb.FieldType) string {
	if d.IsNull() {
		return "∅"
	}
	return string(d.AppendText(nil, ft))
}

func describe(t testing.TB, f files, format Format, pattern string, options ...string) *Table {
	t.Helper()
	table, err := new(Typing).Describe(t.Context(), f.access(), format, strings.Split(pattern, " "), with(options...))
	require.NoError(t, err)
	return table
}

// rowsOf returns the rows of a table, which all ways must agree on.
func rowsOf(t *testing.T, table *Table) (rows []string) {
	t.Helper()
	for i, q := range ways {
		out, err := q.run(t.Context(), table)
		require.NoError(t, err, "way %d", i)
		if i == 0 {
			rows = out.rows
		}
		requireSameRows(t, rows, out.rows)
	}
	return rows
}

func requireSameRows(t require.TestingT, want, got []string) {
	for i := range min(len(want), len(got)) {
		require.Equal(t, want[i], got[i], "row %d", i+1)
	}
	require.Equal(t, len(want), len(got), "rows") //nolint:testifylint // Len would print them all
}

// errorOf returns the message with which describing fails, or all ways of reading.
func errorOf(t *testing.T, f files, format Format, pattern string, options ...string) (message string) {
	t.Helper()
	table, err := new(Typing).Describe(t.Context(), f.access(), format, strings.Split(pattern, " "), with(options...))
	if err != nil {
		return err.Error()
	}
	for i, q := range ways {
		_, err := q.run(t.Context(), table)
		require.Error(t, err, "way %d", i)
		message = cmp.Or(message, err.Error())
		require.Equal(t, message, err.Error(), "way %d", i)
	}
	return message
}

func schemaOf(table *Table) string {
	var columns []string
	for _, c := range table.Columns {
		if !c.Hidden {
			columns = append(columns, c.Name+" "+c.Type)
		}
	}
	return strings.Join(columns, ", ")
}

// imported returns the rows that an import of a file stores in the columns of a table.
func imported(ctx context.Context, content string, o tabular.Options, into *Table, loc *time.Location) (rows []string, _ error) {
	file := tabular.File{Name: "f", Open: func() (io.ReadCloser, error) { return files{"f": content}.access().Local.Open("f") }}
	table, err := tabular.Survey(ctx, []tabular.File{file}, o)
	if err != nil {
		return nil, err
	}
	columns := slices.Clone(table.Columns)
	for i := range min(len(columns), len(into.Columns)) {
		columns[i].Type = into.Columns[i].Type
	}
	if table, err = table.With(columns); err != nil {
		return nil, err
	}
	all, err := table.Head(ctx, -1)
	converter := assign.New(loc, 0, nil, nil, true)
	for _, row := range all {
		values := make([]string, len(row))
		for i, text := range row {
			var d datum.Datum
			ft := fieldOf(columns[i].Type)
			target, err := assign.NewTarget("c", ft)
			if err == nil && text != nil {
				d, err = converter.Assign(&target, datum.NewString(*text), nil)
			}
			if values[i] = textOf(d, ft); err != nil {
				return nil, err
			}
		}
		rows = append(rows, strings.Join(values, "|"))
	}
	return rows, err
}

var bigint = &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}

func ref(i int, ft *tipb.FieldType) *tipb.Expr {
	return &tipb.Expr{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, int64(i)), FieldType: ft}
}

func integer(n int64) *tipb.Expr {
	return &tipb.Expr{Tp: tipb.ExprType_Int64, Val: memcmp.AppendInt64(nil, n), FieldType: bigint}
}

func call(sig tipb.ScalarFuncSig, args ...*tipb.Expr) *tipb.Expr {
	return &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: sig, FieldType: bigint, Children: args}
}

func newEnv() *executor.Env {
	return &executor.Env{Expr: &expr.Context{Location: time.UTC, Warnings: new(expr.Warnings)}, Memory: executor.NewMemory(0)}
}

// settled runs a table as a statement does, again while a guess was wrong. It returns the last one and its rows.
func settled(t *testing.T, typing Typing, f files, format Format, pattern string, options ...string) (*Table, []string) {
	t.Helper()
	for {
		table, err := typing.Describe(t.Context(), f.access(), format, strings.Split(pattern, " "), with(options...))
		require.NoError(t, err)
		if _, err = (query{}).run(t.Context(), table); !typing.Correct(err) {
			return table, rowsOf(t, table)
		}
	}
}
