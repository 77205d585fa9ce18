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

// Copier backfills the rows or index entries of a DDL job. It implements most methods of catalog.Copier; the caller
// must protect the snapshot at Job.AsOf from GC. A Copier is the only writer of its destination keys, and is not safe for
// concurrent use.
//
// The first batch of rows, which covers a small table entirely, is written in a transaction. The remaining rows are sorted and
// ingested (see sorted.go) if the stores support that.
//
// It holds three batches of rows in memory, plus what SortSpace allows.
type Copier struct {
	// Yield is called every yieldRows rows. It may block to give priority to other work.
	Yield func(ctx context.Context) error
	// Stores, if not nil, may do the work.
	Stores *Stores

	env    *dml.Env
	client *kvclient.Client
	job    *catalog.Job
	rows   *rowCopier
	space  dml.SortSpace
	check  *verifier
	spread distribution
}

// These are constant outside tests.
var (
	copyRows = 8192
	// sortedBytesMax bounds the size of a part's keys, all of which may be spilled to disk.
	sortedBytesMax = 16 << 30
	// sampleStep is the number of rows that a sampled one stands for. It is prime, because values often repeat with round periods.
	sampleStep = 1021
)

const (
	copyBytes = 2 << 20
	yieldRows = 256
	// numbersIndex is the id of a pseudo-index of the new table. It maps the old name of each row to the number that the job
	// assigned to it, which is an AUTO_INCREMENT value or a hidden row id.
	numbersIndex = 0
)

// NewCopier returns the Copier for a job. env supplies the settings of the session that started the job; its transaction may be
// any.
func NewCopier(env *dml.Env, client *kvclient.Client, old *schema.Table, job *catalog.Job, space dml.SortSpace) (*Copier, error) {
	rows, err := newRowCopier(env, old, job)
	if err != nil {
		return nil, err
	}
	c := &Copier{env: env, client: client, job: job, rows: rows, space: space}
	c.check, err = newVerifier(c, env, old)
	return c, err
}

// NeedsLock implements catalog.Copier. Apply finds the obsolete keys of a changed row by computing them again.
func (c *Copier) NeedsLock() string {
	if c.rows.volatileKeys {
		return "a key depends on a default that is not deterministic"
	}
	return ""
}

// copyBatch is a batch of encoded rows.
type copyBatch struct {
	entries [][]dml.Entry
	numbers []dml.Entry // see numbersIndex
	number  int64       // the last number assigned
	end     []byte      // the key after the last row's record key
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

// eachBatch reads and encodes up to the given number of batches of at most rows rows, and calls do for each. One goroutine produces
// the next batch while another runs do.
func (c *Copier) eachBatch(
	ctx context.Context, it kvclient.Iterator, batches, rows int, do func(context.Context, *copyBatch) error,
) error {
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

// read reads and encodes the next batch of at most limit rows. number is the last number assigned to a row.
func (c *Copier) read(ctx context.Context, it kvclient.Iterator, limit int, number int64) (*copyBatch, error) {
	end, more, err := c.fill(ctx, c.rows.reader, it, limit)
	if err != nil {
		return nil, err
	}
	b := &copyBatch{number: number, end: end, last: !more}
	rows, err := c.rows.reader.finishBatch()
	if err != nil {
		return nil, err
	}
	if c.rows.assignsNumbers() {
		for i := range rows {
			b.assignNumber(c, &rows[i])
		}
	}
	b.entries, err = c.rows.entries(rows)
	return b, err
}

// fill adds a batch of at most limit rows to r. end is the key after the last one, and more is false if the iterator has ended.
func (c *Copier) fill(ctx context.Context, r *batchReader, it kvclient.Iterator, limit int) (end []byte, more bool, err error) {
	for n, size := 0, 0; n < limit && size < copyBytes; n++ {
		if n%yieldRows == 0 {
			if err := c.Yield(ctx); err != nil {
				return nil, false, err
			}
		}
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return end, false, err
		}
		if err := r.add(key, val); err != nil {
			return nil, false, err
		}
		size += len(key) + len(val)
		end = append(append(end[:0], key...), 0)
	}
	return end, true, nil
}

// assignNumber assigns the next number to r if it needs one.
func (b *copyBatch) assignNumber(c *Copier, r *storedRow) {
	needs, existing := c.rows.needsNumber(*r)
	if b.number = max(b.number, existing); needs {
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

// write commits a batch together with the job's progress.
func (c *Copier) write(ctx context.Context, b *copyBatch) error {
	c.job.Rows += int64(len(b.entries))
	c.count(b.entries)
	c.markCopied(b.number, b.end, b.last)
	return c.commit(ctx, true, func(txn *kvclient.Txn) error {
		for _, x := range b.numbers {
			if err := txn.Set(x.Key, x.Value); err != nil {
				return err
			}
		}
		for _, entries := range b.entries {
			for _, x := range entries {
				if err := c.insert(ctx, txn, x); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// markCopied records that all rows before the record key end have been copied. end is nil if the batch was empty.
func (c *Copier) markCopied(number int64, end []byte, last bool) {
	c.job.Number, c.job.Copied, c.job.Resumable = number, last, true
	if end != nil {
		c.job.Position = end
	}
}

// insert writes a key that is new for its row. A unique key must not exist yet.
func (c *Copier) insert(ctx context.Context, txn *kvclient.Txn, x dml.Entry) error {
	if !x.Unique {
		return txn.Set(x.Key, x.Value)
	}
	err := txn.Insert(x.Key, x.Value)
	if exists := (*kvclient.KeyExistsError)(nil); errors.As(err, &exists) {
		return c.duplicate(ctx, txn.Get, x)
	}
	return err
}

// duplicate returns error 1062 for an entry. get reads the entry's row.
func (c *Copier) duplicate(ctx context.Context, get func(context.Context, []byte) ([]byte, error), x dml.Entry) error {
	return dml.DuplicateError(c.rows.new.Schema, x.Key, x.Value, func(key []byte) ([]byte, error) { return get(ctx, key) })
}

// commit runs write in a transaction and commits it. With save, the transaction also stores the job.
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
		if err := c.job.Save(ctx, txn.Internal()); err != nil {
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
			val = nil // the message then shows the raw key
		}
		return c.duplicate(ctx, txn.Get, dml.Entry{Key: exists.Key, Value: val})
	}
	return err
}
