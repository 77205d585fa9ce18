package directplan

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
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
	invalid := asInvalidJSON(failure)
	if invalid == nil || q.keys == nil {
		return failure
	}
	key, cause, err := q.findInvalidKey(ctx)
	switch {
	case err != nil:
		return value.Errorf(invalid.Code, "%s The search for its key failed: %v", invalid.Message, err)
	case key == nil:
		return failure
	}
	return value.Errorf(cause.Code, "%s It is the value of key %q.", cause.Message, key)
}

// findInvalidKey returns the first key whose value is not JSON and fails the plan, with that error. The plan may skip other such
// values, so it is run again over each batch of them, which is bisected if it fails.
func (q *Query) findInvalidKey(ctx context.Context) (found []byte, cause *value.Error, err error) {
	asBytes := *q.keys
	asBytes.keyIsText, asBytes.valueIsText = false, false
	candidates := plan{selects: []string{"`key`"}, where: "JSON_VALID(CONVERT(value USING utf8mb4)) IS NOT TRUE"}
	unlimited := *q.parsed
	unlimited.limit, unlimited.offset = nil, 0
	err = q.runVariant(ctx, candidates, asBytes, func(b executor.Batch) (more bool) {
		key := func(i int) []byte {
			return slices.Clone(datum.FromColumn(b.Cols[0], b.Row(i), pairType(false)).Bytes())
		}
		var bisect func(from, to int) bool
		bisect = func(from, to int) bool {
			keys := *q.keys
			keys.start, keys.end = key(from), append(key(to-1), 0)
			again := asInvalidJSON(q.runVariant(ctx, unlimited, keys, func(executor.Batch) bool { return true }))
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
	return executor.Guarded(func() (err error) {
		if err := variant.compileParsed(ctx, &p); err != nil {
			return err
		}
		rows, err := variant.plan.Open(ctx, runtime{variant})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, rows.Close()) }()
		for {
			b, err := rows.Next(ctx)
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil || !visit(b) {
				return err
			}
		}
	})
}
