package directplan

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/kvclient"
)

// asInvalidJSON returns err if it is an evaluation error about invalid JSON text, and nil otherwise.
func asInvalidJSON(err error) *value.Error {
	e, ok := errors.AsType[*value.Error](err)
	if !ok || e.Code != mysql.ErrInvalidJSONText && e.Code != mysql.ErrInvalidJSONTextInParam {
		return nil
	}
	return e
}

// withInvalidKey adds the key to an error about invalid JSON in a plan over keys. Expressions do not know the keys of their rows,
// and may fail in a store or here, so the key is searched afterwards. Plans that succeed pay nothing.
func (q *Query) withInvalidKey(ctx context.Context, failure error) error {
	if asInvalidJSON(failure) == nil || q.keys == nil {
		return failure
	}
	unlimited := *q.parsed
	unlimited.limit, unlimited.offset = nil, 0
	return q.nameInvalidKey(ctx, failure, func(keys keySource) error {
		return q.runVariant(ctx, unlimited, keys, func(executor.Batch) bool { return true })
	})
}

// WithInvalidKey adds the key to a failure of OpenDocument's rows, if that is invalid JSON in key-value pairs outside of keyspaces.
func WithInvalidKey(
	ctx context.Context, client *kvclient.Client, ts uint64, doc dagjson.Document, fields []*tipb.FieldType, failure error,
) error {
	isValue := func(c *tipb.ColumnInfo) bool { return c.ColumnId == dag.ColumnValue }
	scansValues := func(e *tipb.Executor) bool { return slices.ContainsFunc(e.GetTblScan().GetColumns(), isValue) }
	if asInvalidJSON(failure) == nil || doc.Keyspaces || !slices.ContainsFunc(doc.DAG.Executors, scansValues) {
		return failure
	}
	rerun := func(keys keySource) error {
		doc.Ranges = []dagjson.Range{{Start: keys.start, End: keys.end}}
		rows, err := OpenDocument(ctx, client, ts, &doc, fields, new(expr.Warnings))
		if err != nil {
			return err
		}
		return visitBatches(ctx, rows, func(executor.Batch) bool { return true })
	}
	q := &Query{client: client, ts: ts, parsed: &plan{timeZone: "UTC", collation: defaultCollation}}
	for _, keys := range doc.Ranges {
		q.keys = &keySource{start: keys.Start, end: keys.End, raw: doc.Raw}
		if named := q.nameInvalidKey(ctx, failure, rerun); !errors.Is(named, failure) {
			return named
		}
	}
	return failure
}

// nameInvalidKey returns failure, an error about invalid JSON, with its key if findInvalidKey finds one.
func (q *Query) nameInvalidKey(ctx context.Context, failure error, rerun func(keySource) error) error {
	switch key, cause, err := q.findInvalidKey(ctx, rerun); {
	case err != nil:
		invalid := asInvalidJSON(failure)
		return value.Errorf(invalid.Code, "%s The search for its key failed: %v", invalid.Message, err)
	case key != nil:
		return value.Errorf(cause.Code, "%s It is the value of key %q.", cause.Message, key)
	}
	return failure
}

// findInvalidKey returns the first key whose value is not JSON and fails the plan, with that error. The plan may skip other such
// values, so rerun repeats it over each batch of them, which is bisected if it fails.
func (q *Query) findInvalidKey(ctx context.Context, rerun func(keySource) error) (found []byte, cause *value.Error, err error) {
	asBytes := *q.keys
	asBytes.keyIsText, asBytes.valueIsText = false, false
	candidates := plan{selects: []string{"`key`"}, where: "JSON_VALID(CONVERT(value USING utf8mb4)) IS NOT TRUE"}
	err = q.runVariant(ctx, candidates, asBytes, func(b executor.Batch) (more bool) {
		key := func(i int) []byte {
			return slices.Clone(datum.FromColumn(b.Cols[0], b.Row(i), pairType(false)).Bytes())
		}
		var bisect func(from, to int) bool
		bisect = func(from, to int) bool {
			keys := *q.keys
			keys.start, keys.end = key(from), append(key(to-1), 0)
			again := asInvalidJSON(rerun(keys))
			if middle := (from + to) / 2; again != nil && middle > from {
				return bisect(from, middle) || bisect(middle, to)
			}
			if again != nil {
				found, cause = keys.start, again
			}
			return found != nil
		}
		return b.Len() == 0 || !bisect(0, b.Len())
	})
	return found, cause, err
}

// runVariant runs p over keys with the snapshot, settings and rights of q, until visit returns false.
func (q *Query) runVariant(ctx context.Context, p plan, keys keySource, visit func(executor.Batch) (more bool)) error {
	p.keys, p.snapshot, p.timeZone, p.collation = &keys, q.ts, q.parsed.timeZone, q.parsed.collation
	variant := &Query{client: q.client, opts: q.opts, schema: q.schema}
	return executor.Guarded(func() error {
		if err := variant.compileParsed(ctx, &p); err != nil {
			return err
		}
		rows, err := variant.plan.Open(ctx, runtime{variant})
		if err != nil {
			return err
		}
		return visitBatches(ctx, rows, visit)
	})
}

// visitBatches reads rows until visit returns false, and closes them.
func visitBatches(ctx context.Context, rows executor.Operator, visit func(executor.Batch) (more bool)) (err error) {
	defer func() { err = errors.Join(err, rows.Close()) }()
	for {
		if b, err := rows.Next(ctx); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil || !visit(b) {
			return err
		}
	}
}
