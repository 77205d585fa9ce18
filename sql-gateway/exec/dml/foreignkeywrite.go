package dml

import (
	"cmp"
	"context"
	"errors"
	"maps"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// checkNew runs the foreign key checks that precede writing e's entry in the given index. cause is the foreign key whose cascade
// changes the row, or nil.
func (k *foreignKeys) checkNew(ctx context.Context, index int, e *EncodedRow, cause *schema.ForeignKey) error {
	if k == nil {
		return nil
	}
	if err := k.checkParents(ctx, index, e.row, cause); err != nil {
		return err
	}
	x := e.entryAt(index)
	if cause != nil && x.Unique { // the statement checks only its own rows for duplicates
		taken, err := k.c.cache.get(ctx, x.Key)
		if err != nil {
			return err
		}
		if taken != nil {
			k.c.env.readRow(x.Key)
			if err := k.tg.readRecordOf(index, pair{x.Key, taken}); err != nil {
				return err
			}
			return k.duplicate(index, e, cause)
		}
	}
	return nil
}

// pushStep records the start of a row change, and returns a function that records its end.
func (k *foreignKeys) pushStep(deletes bool) (pop func()) {
	if k == nil {
		return func() {}
	}
	k.c.steps = append(k.c.steps, cascadeStep{k.tg.table.ID, deletes})
	return func() { k.c.steps = k.c.steps[:len(k.c.steps)-1] }
}

// tryChange runs the change of one row. With IGNORE, a change that violates a foreign key is rolled back and becomes a warning, and
// done is false.
func (tg *target) tryChange(change func() error) (done bool, err error) {
	if tg.keys == nil || !tg.env.ignores {
		err = change()
		return err == nil, err
	}
	undo := tg.keys.c.savepoint()
	err = change()
	refused := foreignKeyViolation(err)
	if refused == nil {
		return err == nil, err
	}
	undo()
	tg.env.Plan.Expr.Warnings.Add(refused)
	return false, nil
}

// foreignKeyViolation returns err if it is a foreign key violation that IGNORE turns into a warning, and otherwise nil.
func foreignKeyViolation(err error) *value.Error {
	if e, ok := errors.AsType[*value.Error](err); ok && (e.Code == mysql.ErrRowIsReferenced2 || e.Code == mysql.ErrNoReferencedRow2) {
		return e
	}
	return nil
}

// violationBefore returns the foreign key violation, if any, that writing a row would hit before its duplicate key in the given
// index is detected. old is nil for an insert. It is a dry run: all writes are rolled back.
func (tg *target) violationBefore(ctx context.Context, old, now *EncodedRow, index int) (*value.Error, error) {
	if tg.keys == nil {
		return nil, nil
	}
	c := tg.keys.c
	defer c.savepoint()()
	c.dryRunEnd = lastEntry{tg.keys, index}
	defer func() { c.dryRunEnd = lastEntry{} }()
	var err error
	if old != nil {
		err = tg.replace(ctx, old, now, nil)
	} else {
		err = tg.put(ctx, now)
	}
	if refused := foreignKeyViolation(err); refused != nil {
		return refused, nil
	}
	return nil, err
}

// reportDuplicate reports an update that would cause a duplicate key. A foreign key violation that InnoDB would detect first takes
// precedence.
func (tg *target) reportDuplicate(ctx context.Context, old, now *EncodedRow, hit *conflict) error {
	tg.env.readDuplicate(hit)
	refused, err := tg.violationBefore(ctx, old, now, hit.index)
	if refused == nil && err == nil {
		refused = tg.duplicate(hit.index, now.row)
	}
	return tg.errorOrWarn(refused, err)
}

// errorOrWarn returns violation, or adds it as a warning if the statement has IGNORE. If err is not nil, it returns err instead.
func (tg *target) errorOrWarn(violation *value.Error, err error) error {
	if err != nil {
		return err
	}
	if !tg.env.ignores {
		return violation
	}
	tg.env.Plan.Expr.Warnings.Add(violation)
	return nil
}

// lastEntry identifies the entry after which the dry run of violationBefore stops.
type lastEntry struct {
	keys  *foreignKeys
	index int
}

func (k *foreignKeys) endsAt(index int) bool { return k != nil && k.c.dryRunEnd == lastEntry{k, index} }

// savepoint returns a function that rolls back all later writes.
func (c *cascade) savepoint() (undo func()) {
	at, rows := c.env.Txn.Savepoint(), maps.Clone(c.rowDelta)
	return func() {
		c.cache.rollbackTo(at)
		c.rowDelta = rows
	}
}

// guardUnique reports whether a parent exists for a foreign key that references a unique key, and protects it.
func (c *cascade) guardUnique(ctx context.Context, ref *reference, key []byte) (found bool, err error) {
	if c.env.Guard != nil {
		return c.cache.guard(ctx, key)
	}
	val, err := c.cache.get(ctx, key)
	if _, written := c.env.Txn.Internal().Written(key); written || err != nil {
		return val != nil, err
	}
	if c.env.readRow(key); val == nil {
		return false, nil
	}
	return true, ref.other.readRecordOf(ref.otherIx, pair{key, val})
}

// guardOne reports whether a parent exists for a foreign key that references a non-unique key. It guards the record of one matching
// parent, because that is the key which other transactions lock to change the row.
func (c *cascade) guardOne(ctx context.Context, ref *reference, child []datum.Datum, prefix []byte) (found bool, err error) {
	pairs, err := c.cache.scan(ctx, prefix)
	if err == nil {
		pairs, err = c.matching(ctx, ref, child, pairs)
	}
	if err == nil && len(pairs) > 0 {
		err = ref.other.readRecordOf(ref.otherIx, pairs[0])
	}
	if err != nil || c.env.Guard == nil {
		return len(pairs) > 0, cmp.Or(err, c.env.readPrefix(ctx, prefix))
	}
	for _, p := range pairs {
		handle, err := ref.other.handleOfPair(ref.otherIx, p)
		if err != nil {
			return false, err
		}
		if found, err := c.cache.guard(ctx, ref.other.recordKey(handle)); found || err != nil {
			return found, err
		}
	}
	return false, nil
}
