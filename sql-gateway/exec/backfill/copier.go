package backfill

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Copier gives the rows of a table the form that a DDL job says: it implements catalog.Copier, but for the rows' safety from garbage
// collection. Nobody else writes to where it writes.
//
// The first batch of rows, which is all of a small table, goes through a transaction. The others are sorted and ingested, see
// sorted.go, if the stores can do that.
//
// Memory: three batches of rows, and what SortSpace allows.
type Copier struct {
	// Yield is called every yieldRows rows. It may pause, for others to go first.
	Yield func(ctx context.Context) error

	client *kvclient.Client
	job    *catalog.Job
	rows   *rowCopier
	space  dml.SortSpace
}

const (
	copyRows  = 8192
	copyBytes = 2 << 20
	yieldRows = 256
	// numbersIndex is the id of an index of the new table that has, by the handles that rows had before, the numbers that they were given.
	numbersIndex = 0
)

// NewCopier makes the Copier of a job. env gives the settings of the session that asked for the job, and any transaction.
func NewCopier(env *dml.Env, client *kvclient.Client, old *schema.Table, job *catalog.Job, space dml.SortSpace) (*Copier, error) {
	rows, err := newRowCopier(env, old, job)
	return &Copier{client: client, job: job, rows: rows, space: space}, err
}

// copyBatch are encoded rows.
type copyBatch struct {
	entries [][]dml.Entry
	numbers []dml.Entry // see numbersIndex
	number  int64       // the last one given
	end     []byte      // behind the last row's record key
	last    bool
}

// Copy implements catalog.Copier.
func (c *Copier) Copy(ctx context.Context, batches int) (done bool, err error) {
	sorts := c.job.Ingest != nil
	if batches > 1 && !sorts {
		if sorts, err = c.client.CanIngest(ctx); err != nil {
			return false, err
		}
	}
	if sorts {
		err = c.copySorted(ctx, batches)
	} else {
		err = c.eachBatch(ctx, c.scanSource(ctx), batches, copyRows, c.write)
	}
	return c.job.Copied, err
}

// eachBatch reads and encodes batches of up to so many rows, and has do take them, while the next is made.
func (c *Copier) eachBatch(ctx context.Context, it kvclient.Iterator, batches, rows int, do func(context.Context, *copyBatch) error) error {
	defer it.Close()
	g, ctx := errgroup.WithContext(ctx)
	ready := make(chan *copyBatch, 1)
	number := c.job.Number
	guard := func(f func() error) { g.Go(func() error { return executor.Guarded(f) }) }
	guard(func() error {
		defer close(ready)
		for range batches {
			b, err := c.read(ctx, it, rows, number)
			if err != nil {
				return err
			}
			number = b.number
			select {
			case ready <- b:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			if b.last {
				break
			}
		}
		return nil
	})
	guard(func() error {
		for b := range ready {
			if err := do(ctx, b); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
	return g.Wait()
}

// read makes the next batch, of up to most rows. number is the last one that was given to a row.
func (c *Copier) read(ctx context.Context, it kvclient.Iterator, most int, number int64) (*copyBatch, error) {
	b := &copyBatch{number: number}
	for n, size := 0, 0; n < most && size < copyBytes; n++ {
		if n%yieldRows == 0 {
			if err := c.Yield(ctx); err != nil {
				return nil, err
			}
		}
		key, val, ok, err := it.Next()
		if err != nil {
			return nil, err
		}
		if !ok {
			b.last = true
			break
		}
		if err := c.rows.reader.add(key, val); err != nil {
			return nil, err
		}
		size += len(key) + len(val)
		b.end = append(append(b.end[:0], key...), 0)
	}
	rows, err := c.rows.reader.take()
	if err != nil {
		return nil, err
	}
	if c.rows.numbersRows() {
		for i := range rows {
			b.giveNumber(c, &rows[i])
		}
	}
	b.entries, err = c.rows.entries(rows)
	return b, err
}

// giveNumber gives a row the next number if it needs one.
func (b *copyBatch) giveNumber(c *Copier, r *storedRow) {
	needs, given := c.rows.needsNumber(*r)
	if b.number = max(b.number, given); needs {
		b.number++
		r.number = b.number
		b.numbers = append(b.numbers, c.numberEntry(*r))
	}
}

func (c *Copier) numberKey(name []byte) []byte {
	return append(tablekey.IndexPrefix(c.job.Table.ID, numbersIndex), name...)
}

func (c *Copier) numberEntry(r storedRow) dml.Entry {
	return dml.Entry{Key: c.numberKey(r.name), Value: memcmp.AppendInt64(nil, r.number)}
}

// write commits a batch together with the progress.
func (c *Copier) write(ctx context.Context, b *copyBatch) error {
	c.job.Rows += int64(len(b.entries))
	c.count(b.entries)
	c.reachedRow(b.number, b.end, b.last)
	return c.commit(ctx, true, func(txn *kvclient.Txn) error {
		for _, x := range b.numbers {
			if err := txn.Set(x.Key, x.Value); err != nil {
				return err
			}
		}
		for _, entries := range b.entries {
			for _, x := range entries {
				if err := c.insert(txn, x); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// reachedRow notes that all rows up to a record key have been copied. end is nil if there were none.
func (c *Copier) reachedRow(number int64, end []byte, last bool) {
	c.job.Number, c.job.Copied, c.job.Resumable = number, last, true
	if end != nil {
		c.job.Position = end
	}
}

// insert writes a key that the row has not had so far.
func (c *Copier) insert(txn *kvclient.Txn, x dml.Entry) error {
	if !x.Unique {
		return txn.Set(x.Key, x.Value)
	}
	err := txn.Insert(x.Key, x.Value)
	if exists := (*kvclient.KeyExistsError)(nil); errors.As(err, &exists) {
		return c.rows.duplicate(x)
	}
	return err
}

// commit runs a transaction of the job.
func (c *Copier) commit(ctx context.Context, save bool, write func(*kvclient.Txn) error) error {
	txn, err := c.client.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if err := write(txn); err != nil {
		return err
	}
	if save {
		if err := c.job.Save(ctx, txn); err != nil {
			return err
		}
	}
	if txn.Len() == 0 {
		return nil
	}
	err = txn.Commit(ctx)
	if exists := (*kvclient.KeyExistsError)(nil); errors.As(err, &exists) {
		val, getErr := txn.Get(ctx, exists.Key)
		if getErr != nil {
			val = nil // the message shows the key's bytes then
		}
		return c.rows.duplicate(dml.Entry{Key: exists.Key, Value: val})
	}
	return err
}
