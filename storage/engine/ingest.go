package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/storage"
)

// ingestPrefix begins the names of tables being written for Ingest.
const ingestPrefix = "ingest-"

// Range is [Start, End) of a family; nil bounds are the family's ends.
type Range struct {
	CF         storage.CF
	Start, End []byte
}

// Ingest replaces the contents of the ranges clear by what write puts, atomically and durably, without passing the
// memtable. Puts must come in strictly ascending order of family byte and key. If write fails nothing changes and its
// error is returned. Durable at once also holds without a write-ahead log: earlier batches in the way are flushed first.
//
// The database looks into the tables that it has to find the place of the new ones. If one of those is damaged, write is called a second
// time, and its puts pass the memtable after all.
//
// Batches that commit meanwhile wait for that flush, whatever they write. So there is a table for each range: only batches in the ranges
// themselves are in the way. A range that is empty needs none, if what was written to it before, and deleted again, was flushed by the
// caller.
func (e *Engine) Ingest(write func(put func(cf storage.CF, key, value []byte) error) error, clear []Range) error {
	tables := &rangeTables{e: e, spans: mergeSpans(clear)}
	changed := putSpans{spans: mergeSpans(clear)}
	err := changed.watch(write)(tables.put)
	if err == nil {
		err = tables.finish()
	}
	if err != nil {
		return errors.Join(err, tables.abort())
	}
	if len(tables.names) == 0 {
		return nil
	}
	locks := presenceChanges{missed: true}
	e.presence.enter(&locks)
	err = e.withInvalidation(changed.end(), func() error { return e.db.Ingest(context.Background(), tables.names) })
	e.presence.settle(&locks)
	if IsDamaged(err) {
		return errors.Join(e.replace(write, clear), e.removeFiles(tables.names))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("ingest: %w", err), e.removeFiles(tables.names))
	}
	return e.views.committed()
}

// replace does what Ingest does by way of the memtable, with all of the pairs in memory.
func (e *Engine) replace(write func(put func(cf storage.CF, key, value []byte) error) error, clear []Range) error {
	b := e.NewBatch()
	for _, r := range clear {
		b.DeleteRange(r.CF, r.Start, r.End)
	}
	err := write(func(cf storage.CF, key, value []byte) error { b.Put(cf, key, value); return nil })
	if err == nil {
		err = b.Commit(true)
	}
	if err = errors.Join(err, b.Close()); err != nil || !e.disableWAL {
		return err
	}
	return e.Flush()
}

// ingestName is the path of a new file to ingest.
func (e *Engine) ingestName() string {
	return e.fs.PathJoin(e.dir, fmt.Sprintf("%s%d.tmp", ingestPrefix, e.ingests.Add(1)))
}

// rangeTables writes the tables of Ingest: one for each of spans with something in it, then or now, and others for what is put between them.
type rangeTables struct {
	e      *Engine
	spans  []span // that are still to come; the first is that of w if inside
	w      *fittedWriter
	inside bool
	names  []string
	key    []byte
}

func (t *rangeTables) put(cf storage.CF, key, value []byte) error {
	t.key = familyKey(t.key[:0], cf, key)
	for len(t.spans) > 0 && bytes.Compare(t.key, t.spans[0].upper) >= 0 {
		if err := t.endSpan(); err != nil {
			return err
		}
	}
	inside := len(t.spans) > 0 && bytes.Compare(t.key, t.spans[0].lower) >= 0
	if t.w == nil || inside != t.inside {
		if err := errors.Join(t.endTable(), t.begin(inside)); err != nil {
			return err
		}
	}
	if err := t.w.Set(t.key, value); err != nil {
		return fmt.Errorf("write table to ingest: %w", err)
	}
	return nil
}

// begin opens a table. That of a span deletes what is there. Its range deletion has the sequence number of its points and so does not touch
// them.
func (t *rangeTables) begin(inside bool) error {
	name := t.e.ingestName()
	f, err := t.e.fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("create table to ingest: %w", err)
	}
	t.names, t.inside = append(t.names, name), inside
	t.w = t.e.newTableWriter(objstorageprovider.NewFileWritable(f))
	if inside {
		t.w.deleted = &t.spans[0]
	}
	return nil
}

// endSpan is done with the first span: if nothing was put there, what it has is deleted.
func (t *rangeTables) endSpan() error {
	if !t.inside || t.w == nil {
		err := t.endTable()
		if err == nil && !t.e.isEmpty(t.spans[0]) {
			err = t.begin(true)
		}
		if err != nil {
			return err
		}
	}
	t.spans = t.spans[1:]
	return t.endTable()
}

func (t *rangeTables) endTable() error {
	if t.w == nil {
		return nil
	}
	w := t.w
	t.w = nil
	if err := w.Close(); err != nil { // syncs the file
		return fmt.Errorf("write table to ingest: %w", err)
	}
	return nil
}

func (t *rangeTables) finish() error {
	for len(t.spans) > 0 {
		if err := t.endSpan(); err != nil {
			return err
		}
	}
	return t.endTable()
}

func (t *rangeTables) abort() error {
	if t.w != nil {
		_ = t.w.Close() // of a table that nobody wants
		t.w = nil
	}
	return t.e.removeFiles(t.names)
}

// isEmpty reports whether a span has no keys, neither now nor after a crash.
func (e *Engine) isEmpty(s span) bool {
	for _, durable := range []bool{false, true} {
		it, err := e.db.NewIter(&pebble.IterOptions{LowerBound: s.lower, UpperBound: s.upper, OnlyReadGuaranteedDurable: durable})
		if err != nil {
			return false
		}
		found := it.First()
		if err := errors.Join(it.Error(), it.Close()); err != nil || found { // damaged tables have something, too
			return false
		}
	}
	return true
}

type span struct{ lower, upper []byte }

// putSpans notes from where to where the puts of a table reach, in each family.
type putSpans struct {
	spans []span
	last  []byte // the last key that was put, with its family
}

// watch returns write, which notes what it puts.
func (p *putSpans) watch(write func(put func(cf storage.CF, key, value []byte) error) error) func(func(storage.CF, []byte, []byte) error) error {
	return func(put func(cf storage.CF, key, value []byte) error) error {
		return write(func(cf storage.CF, key, value []byte) error {
			if len(p.last) == 0 || p.last[0] != byte(cf) {
				p.end()
				p.spans = append(p.spans, span{lower: familyKey(nil, cf, key)})
			}
			p.last = familyKey(p.last[:0], cf, key)
			return put(cf, key, value)
		})
	}
}

// end returns the spans so far.
func (p *putSpans) end() []span {
	if len(p.last) > 0 {
		p.spans[len(p.spans)-1].upper = bytes.Clone(p.last)
	}
	return p.spans
}

// mergeSpans sorts ranges and joins those that touch: a table's range deletions come in order.
func mergeSpans(ranges []Range) []span {
	spans := make([]span, 0, len(ranges))
	for _, r := range ranges {
		s := span{}
		s.lower, s.upper = familyBounds(r.CF, r.Start, r.End)
		if bytes.Compare(s.lower, s.upper) < 0 {
			spans = append(spans, s)
		}
	}
	slices.SortFunc(spans, func(a, b span) int { return bytes.Compare(a.lower, b.lower) })
	merged := spans[:0]
	for _, s := range spans {
		last := len(merged) - 1
		if last >= 0 && bytes.Compare(s.lower, merged[last].upper) <= 0 {
			merged[last].upper = slices.MaxFunc([][]byte{merged[last].upper, s.upper}, bytes.Compare)
			continue
		}
		merged = append(merged, s)
	}
	return merged
}

// removeIngestLeftovers deletes tables that a crash left behind.
func (e *Engine) removeIngestLeftovers() error {
	names, err := e.fs.List(e.dir)
	if err != nil {
		return fmt.Errorf("list data directory %s: %w", e.dir, err)
	}
	for _, n := range names {
		if strings.HasPrefix(path.Base(n), ingestPrefix) {
			if err := e.fs.Remove(e.fs.PathJoin(e.dir, n)); err != nil {
				return fmt.Errorf("remove leftover: %w", err)
			}
		}
	}
	return nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
