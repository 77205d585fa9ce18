// Package planclient runs plans from a Go program and returns Arrow records. A plan is a JSON document that names a table or a
// range of keys, and has SQL expressions; docs/guides/plans.md describes it. The program sends the compiled DAG request to the
// stores and merges the results of their regions. No gateway is needed.
package planclient

import (
	"context"
	"errors"
	"io"
	"iter"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/sql-gateway/directplan"
	"github.com/scree-db/scree/storage/kvclient"
)

// Query is a compiled plan with its snapshot. It is not safe for concurrent use.
type Query struct {
	query   *directplan.Query
	convert *arrowtype.Converter
}

// Compile checks a plan against the schema. An error about the plan names the offending field. ctx must live until the records have
// been read.
func Compile(ctx context.Context, client *kvclient.Client, plan string) (*Query, error) {
	return CompileWithParams(ctx, client, plan, nil)
}

// CompileWithParams is Compile with values for the plan's @name parameters, which override those in its field params. A value is
// nil, a string, a []byte, a bool, a number of a built-in type or a json.Number. A slice of these is a list for IN.
func CompileWithParams(ctx context.Context, client *kvclient.Client, plan string, params map[string]any) (*Query, error) {
	q, err := directplan.Compile(ctx, client, []byte(plan), directplan.Options{Params: params})
	if err != nil {
		return nil, err
	}
	return &Query{q, arrowtype.NewConverter(q.Columns())}, nil
}

// Schema returns the names and types of the result's columns.
func (q *Query) Schema() *arrow.Schema { return q.convert.Schema() }

// Records runs the query and yields its result. A record is valid until the next one is yielded. An error ends the sequence.
func (q *Query) Records(ctx context.Context) iter.Seq2[arrow.Record, error] {
	return func(yield func(arrow.Record, error) bool) {
		stopped := false
		err := q.each(ctx, func(r arrow.Record) bool {
			stopped = !yield(r, nil)
			return !stopped
		})
		if err != nil && !stopped {
			yield(nil, err)
		}
	}
}

func (q *Query) each(ctx context.Context, visit func(arrow.Record) (more bool)) (err error) {
	rows, err := q.query.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for {
		b, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		records, err := q.convert.Records(b)
		if err != nil {
			return err
		}
		for _, r := range records {
			if !visit(r) {
				return nil
			}
		}
	}
}

// Warnings returns the messages of the first warnings so far, such as those about text that is not a number, and how many there
// were.
func (q *Query) Warnings() (first []string, count int) {
	list, count := q.query.Warnings()
	for _, w := range list {
		first = append(first, w.Msg)
	}
	return first, count
}

// Run compiles a plan and yields its records; see Compile and Query.Records.
func Run(ctx context.Context, client *kvclient.Client, plan string) iter.Seq2[arrow.Record, error] {
	return func(yield func(arrow.Record, error) bool) {
		q, err := Compile(ctx, client, plan)
		if err != nil {
			yield(nil, err)
			return
		}
		q.Records(ctx)(yield)
	}
}
