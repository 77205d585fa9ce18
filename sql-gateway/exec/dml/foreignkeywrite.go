package dml

import (
	"context"
	"errors"
	"maps"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// checkNew looks for the parents of a row whose entry of an index is about to be written. cause is the foreign key whose parent has changed, if
// that is why the row does.
func (k *foreignKeys) checkNew(ctx context.Context, index int, e *EncodedRow, cause *schema.ForeignKey) error {
	if k == nil {
		return nil
	}
	if err := k.checkParents(ctx, index, e.row, cause); err != nil {
		return err
	}
	x := e.entryAt(index)
	if cause != nil && x.Unique { // the statement has looked for duplicates of its own rows
		taken, err := k.c.view.get(ctx, x.Key)
		if err != nil {
			return err
		}
		if taken != nil {
			return k.duplicate(index, e, cause)
		}
	}
	k.c.view.wrote(x.Key)
	return nil
}

// enter begins the change of a row; what it returns ends it.
func (k *foreignKeys) enter(deletes bool) (leave func()) {
	if k == nil {
		return func() {}
	}
	k.c.steps = append(k.c.steps, step{k.tg.table.ID, deletes})
	return func() { k.c.steps = k.c.steps[:len(k.c.steps)-1] }
}

// attempt makes the change of one row. With IGNORE, one that a foreign key forbids is undone and becomes a warning: done is false then.
func (tg *target) attempt(change func() error) (done bool, err error) {
	if tg.keys == nil || !tg.env.ignores {
		err = change()
		return err == nil, err
	}
	undo := tg.keys.c.savepoint()
	err = change()
	refused := forbidden(err)
	if refused == nil {
		return err == nil, err
	}
	undo()
	tg.env.Plan.Expr.Warnings.Add(refused)
	return false, nil
}

// forbidden is err, if that is the error of a foreign key which IGNORE makes a warning.
func forbidden(err error) *value.Error {
	var e *value.Error
	if errors.As(err, &e) && (e.Code == mysql.ErrRowIsReferenced2 || e.Code == mysql.ErrNoReferencedRow2) {
		return e
	}
	return nil
}

// refusedBefore returns the error of a foreign key which a change of a row, or a new row if old is nil, meets before it comes to the entry at
// which another row is in its way. Nothing is written.
func (tg *target) refusedBefore(ctx context.Context, old, now *EncodedRow, index int) (*value.Error, error) {
	if tg.keys == nil {
		return nil, nil
	}
	c := tg.keys.c
	defer c.savepoint()()
	c.end = lastEntry{tg.keys, index}
	defer func() { c.end = lastEntry{} }()
	var err error
	if old != nil {
		err = tg.replace(ctx, old, now, nil)
	} else {
		err = tg.put(ctx, now)
	}
	if refused := forbidden(err); refused != nil {
		return refused, nil
	}
	return nil, err
}

// refuse is the error of a change that would take the key of another row.
func (tg *target) refuse(ctx context.Context, old, now *EncodedRow, hit *conflict) error {
	refused, err := tg.refusedBefore(ctx, old, now, hit.index)
	if refused == nil && err == nil {
		refused = tg.duplicate(hit.index, now.row)
	}
	return tg.warn(refused, err)
}

// warn makes the reason why a row is not written a warning if the statement says IGNORE. err is another error.
func (tg *target) warn(refused *value.Error, err error) error {
	if err != nil {
		return err
	}
	if !tg.env.ignores {
		return refused
	}
	tg.env.Plan.Expr.Warnings.Add(refused)
	return nil
}

// current returns the row of e as it is now, if it has changed as a consequence of another change; nil if it is gone.
func (tg *target) current(ctx context.Context, e *EncodedRow) (*EncodedRow, error) {
	if tg.keys == nil || !tg.keys.c.changed[string(e.Record.Key)] {
		return e, nil
	}
	return tg.keys.c.row(ctx, tg, e.handle)
}

// lastEntry is the entry after which a change that is only tried ends.
type lastEntry struct {
	keys  *foreignKeys
	index int
}

func (k *foreignKeys) endsAt(index int) bool { return k != nil && k.c.end == lastEntry{k, index} }

// savepoint returns what undoes the writes that follow.
func (c *cascade) savepoint() (undo func()) {
	at, rows := c.env.Txn.Savepoint(), maps.Clone(c.rows)
	c.view.late = c.view.late[:0]
	return func() {
		c.env.Txn.RollbackTo(at)
		c.rows = rows
		for _, prefix := range c.view.late { // read without what is there again
			delete(c.view.runs, prefix)
		}
	}
}
