package directplan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Statement is a plan or a DAG request that is ready to run once.
type Statement interface {
	Columns() (names []string, types []*tipb.FieldType)
	Open(ctx context.Context) (executor.Operator, error)
	// Warnings returns the first warnings so far, and how many there were.
	Warnings() (first []*tipb.Error, count int)
}

// Prepare is Compile for a text that holds a plan or one DAG request.
func Prepare(ctx context.Context, client *kvclient.Client, text []byte, o Options) (Statement, error) {
	if IsPlan(text) {
		q, err := Compile(ctx, client, text, o)
		if err != nil {
			return nil, err
		}
		return q, nil
	}
	doc, err := dagjson.Unmarshal(text)
	if err != nil {
		return nil, &Error{Err: err}
	}
	doc.DAG.EncodeType = tipb.EncodeType_TypeChunk
	list, err := PrepareDocuments(ctx, client, []*dagjson.Document{doc}, o)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// PrepareDocuments checks and authorizes DAG requests. Those without a snapshot get the same new one. Their results are those of
// OpenDocument. Faults of a request are of type *Error.
func PrepareDocuments(ctx context.Context, client *kvclient.Client, docs []*dagjson.Document, o Options) ([]Statement, error) {
	now, err := client.TS(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]Statement, len(docs))
	for i, doc := range docs {
		if o.Authorize != nil {
			if err := o.Authorize(doc); err != nil {
				return nil, err
			}
		}
		if err := doc.Runnable(); err != nil {
			return nil, &Error{Err: err}
		}
		if doc.Snapshot > now { // the stores would choose later commit timestamps above it
			return nil, &Error{"snapshot", fmt.Errorf("%d is in the future", doc.Snapshot)}
		}
		r := &request{client: client, doc: doc, ts: cmp.Or(doc.Snapshot, now)}
		if r.fields, err = o.Fields(doc.DAG); err != nil {
			return nil, &Error{"dag", err}
		}
		list[i] = r
	}
	return list, nil
}

// request is the Statement of a DAG request.
type request struct {
	client   *kvclient.Client
	doc      *dagjson.Document
	ts       uint64
	fields   []*tipb.FieldType
	warnings expr.Warnings
}

// Columns numbers the columns, because a DAG has no names for them.
func (r *request) Columns() (names []string, types []*tipb.FieldType) {
	for i := range r.fields {
		names = append(names, "c"+strconv.Itoa(i))
	}
	return names, r.fields
}

func (r *request) Warnings() (first []*tipb.Error, count int) {
	return r.warnings.List, int(r.warnings.Count)
}

func (r *request) Open(ctx context.Context) (executor.Operator, error) {
	rows, err := OpenDocument(ctx, r.client, r.ts, r.doc, r.fields, &r.warnings)
	if err != nil {
		return nil, err
	}
	return requestRows{rows, r}, nil
}

// requestRows names the key in an error about invalid JSON.
type requestRows struct {
	executor.Operator
	r *request
}

func (rows requestRows) Next(ctx context.Context) (executor.Batch, error) {
	b, err := rows.Operator.Next(ctx)
	if r := rows.r; err != nil && !errors.Is(err, io.EOF) {
		err = WithInvalidKey(ctx, r.client, r.ts, *r.doc, r.fields, err)
	}
	return b, err
}
