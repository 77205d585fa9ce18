package backfill

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// verifier compares the keys that a job has written with those that the table's rows call for, by their digests.
//
// The first comparison reads both completely. Later ones update both digests from the versions that the stores have got since, so
// the last one is short enough for the exclusive lock. None reads the change log, whose gaps it is to find.
type verifier struct {
	c *Copier
	// rows converts as c.rows does, but discards the warnings, which the job has already.
	rows    *rowCopier
	written []kvclient.KeyRange // ascending

	want, found     digests // of the table as of wantTS, and of the written keys as of foundTS
	wantTS, foundTS uint64  // 0 before the first comparison
}

// digests holds a digest for each index id, and one for recordsID.
type digests map[int64]*dml.EntryDigest

// recordsID stands for the records of a copied table.
const recordsID = -1

func (d digests) of(id int64) *dml.EntryDigest {
	if d[id] == nil {
		d[id] = new(dml.EntryDigest)
	}
	return d[id]
}

// operation is EntryDigest.Add or EntryDigest.Remove.
type operation func(*dml.EntryDigest, dml.EntryDigest)

// MismatchError reports that the keys that a job has written do not match the table's rows.
type MismatchError struct {
	Index       string // empty for the records of a copied table
	Found, Want uint64 // numbers of entries
}

// Error implements error.
func (e *MismatchError) Error() string {
	what, difference := "The copy", "other values"
	if e.Index != "" {
		what = fmt.Sprintf("New index '%s'", e.Index)
	}
	if e.Found != e.Want {
		difference = fmt.Sprintf("%d entries, not %d", e.Found, e.Want)
	}
	return what + " does not match the table's rows: " + difference
}

func newVerifier(c *Copier, env *dml.Env, old *schema.Table) (*verifier, error) {
	rows, err := newRowCopier(env.Fork(new(expr.Warnings)), old, c.job)
	written := c.job.WrittenRanges()
	slices.SortFunc(written, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return &verifier{c: c, rows: rows, written: written}, err
}

// Verify implements catalog.Copier. It returns a *MismatchError for a difference, and so does Apply afterwards.
func (c *Copier) Verify(ctx context.Context) error {
	v := c.check
	if len(v.written) == 0 { // the job only checks constraints
		return nil
	}
	if done, err := c.verifyInStores(ctx); done || err != nil {
		return err
	}
	v.want, v.found = digests{}, digests{}
	return v.compare(ctx,
		func(ctx context.Context, ts uint64) error { return v.readRows(ctx, c.sourceRanges(), ts) },
		func(ctx context.Context, ts uint64) error { return v.readWritten(ctx, v.written, ts) })
}

// compareChanges compares again after the job has advanced. It does nothing before Verify.
func (v *verifier) compareChanges(ctx context.Context) error {
	if v.wantTS == 0 {
		return nil
	}
	return v.compare(ctx, v.readChangedRows, v.readChangedKeys)
}

// compare concurrently advances want to the job's snapshot and found to the present, and compares them.
func (v *verifier) compare(ctx context.Context, advanceWant, advanceFound func(ctx context.Context, to uint64) error) error {
	now, err := v.c.client.TS(ctx)
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return executor.Guarded(func() error { return advanceWant(ctx, v.c.job.AsOf) }) })
	g.Go(func() error { return executor.Guarded(func() error { return advanceFound(ctx, now) }) })
	if err := g.Wait(); err != nil {
		return fmt.Errorf("verify a DDL job: %w", err)
	}
	v.wantTS, v.foundTS = v.c.job.AsOf, now
	ids := slices.AppendSeq(slices.Collect(maps.Keys(v.want)), maps.Keys(v.found))
	slices.Sort(ids)
	for _, id := range ids {
		if want, found := v.want.of(id), v.found.of(id); *want != *found {
			return &MismatchError{Index: v.indexName(id), Found: found.Count, Want: want.Count}
		}
	}
	return nil
}

func (v *verifier) indexName(id int64) string {
	if id == recordsID {
		return ""
	}
	for _, ix := range v.c.job.Table.Fulltext {
		if ix.ID == id {
			return ix.Name
		}
	}
	return v.c.job.Table.KeyName(id)
}

// note adds a pair to d or removes it. It leaves out what a second conversion of the row need not reproduce.
func (v *verifier) note(d digests, op operation, key, val []byte) error {
	k, err := tablekey.Decode(key)
	if err != nil {
		return err
	}
	id := k.IndexID
	if !k.Index {
		id = recordsID
	}
	switch {
	case id == numbersIndex:
	case v.rows.volatileKeys:
		if id == recordsID || slices.ContainsFunc(v.rows.new.Indexes, func(ix *schema.Index) bool { return ix.ID == id }) {
			op(d.of(id), dml.EntryDigest{Count: 1}) // the number of postings depends on the values
		}
	case v.rows.volatile && id == recordsID:
		op(d.of(id), dml.DigestOf(key, nil))
	default:
		op(d.of(id), dml.DigestOf(key, val))
	}
	return nil
}

// noteRows adds the keys of the rows in the reader to want, or removes them.
func (v *verifier) noteRows(ctx context.Context, op operation) error {
	rows, err := v.rows.reader.finishBatch()
	if err != nil || len(rows) == 0 {
		return err
	}
	names := make([][]byte, len(rows))
	for i, r := range rows {
		names[i] = r.name
	}
	numbers, err := v.c.readNumbers(ctx, names)
	if err != nil {
		return err
	}
	for i := range rows {
		rows[i].number = numbers[string(rows[i].name)]
	}
	defer v.rows.new.ResetBuffer()
	entries, err := v.rows.entries(rows)
	if err != nil {
		return err
	}
	for _, ofRow := range entries {
		for _, x := range ofRow {
			if err := v.note(v.want, op, x.Key, x.Value); err != nil {
				return err
			}
		}
	}
	return nil
}

// readRows adds the rows in ranges as of ts to want.
func (v *verifier) readRows(ctx context.Context, ranges []kvclient.KeyRange, ts uint64) error {
	it := newPrefetcher(ctx, func(ctx context.Context) kvclient.Iterator { return v.c.scan(ctx, ranges, ts) })
	defer it.Close()
	for more := true; more; {
		var err error
		if _, more, err = v.c.fill(ctx, v.rows.reader, it, sortRows); err != nil {
			return err
		}
		if err := v.noteRows(ctx, (*dml.EntryDigest).Add); err != nil {
			return err
		}
	}
	return nil
}

// readWritten adds the written keys in ranges as of ts to found.
func (v *verifier) readWritten(ctx context.Context, ranges []kvclient.KeyRange, ts uint64) error {
	it := v.c.scan(ctx, ranges, ts)
	return kvutil.Each(it, func(key, val []byte) error {
		return v.note(v.found, (*dml.EntryDigest).Add, key, val)
	})
}

// readChangedRows advances want to the timestamp to.
func (v *verifier) readChangedRows(ctx context.Context, to uint64) error {
	return v.eachChange(ctx, v.c.sourceRanges(), v.wantTS, to, func(op operation, pairs []kvclient.Pair) error {
		for batch := range slices.Chunk(pairs, sortRows) {
			for _, p := range batch {
				if err := v.rows.reader.add(p.Key, p.Value); err != nil {
					return err
				}
			}
			if err := v.noteRows(ctx, op); err != nil {
				return err
			}
		}
		return nil
	})
}

// readChangedKeys advances found to the timestamp to.
func (v *verifier) readChangedKeys(ctx context.Context, to uint64) error {
	return v.eachChange(ctx, v.written, v.foundTS, to, func(op operation, pairs []kvclient.Pair) error {
		for _, p := range pairs {
			if err := v.note(v.found, op, p.Key, p.Value); err != nil {
				return err
			}
		}
		return nil
	})
}

// eachChange has do remove the changed pairs of ranges as of from, and add them as of to. It skips the versions in between, which
// need not be valid under the new definition.
func (v *verifier) eachChange(
	ctx context.Context, ranges []kvclient.KeyRange, from, to uint64, do func(operation, []kvclient.Pair) error,
) error {
	return v.c.client.Changes(ctx, ranges, from, to, func(changes []*cdcpb.Event_Row) error {
		var was, now []kvclient.Pair
		for i, c := range changes { // a batch has all versions of its keys, newest first
			if (i == 0 || !bytes.Equal(changes[i-1].Key, c.Key)) && c.OpType == cdcpb.Event_Row_PUT {
				now = append(now, kvclient.Pair{Key: c.Key, Value: c.Value})
			}
			if (i == len(changes)-1 || !bytes.Equal(changes[i+1].Key, c.Key)) && len(c.OldValue) > 0 {
				was = append(was, kvclient.Pair{Key: c.Key, Value: c.OldValue})
			}
		}
		if err := do((*dml.EntryDigest).Remove, was); err != nil {
			return err
		}
		return do((*dml.EntryDigest).Add, now)
	})
}
