package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// replay divides a Source into imports: one for each data file, with the changes that the log has for the keys from the file's
// first to the next file's first. One goroutine prepares the imports; afterwards, rule is safe for concurrent use.
type replay struct {
	*Source
	history *history
	spill   *spill.Dir
	current version

	// The following are set if there is a log.
	meta []kvclient.Pair  // of the full backup
	kept *catalog.Visible // by the full backup

	files []*spill.File // of changes
}

// newReplay reads the log of s. Changes that do not fit in memory go to dir. The caller must close the replay.
func (s *Source) newReplay(ctx context.Context, dir *spill.Dir) (_ *replay, err error) {
	r := &replay{Source: s, spill: dir}
	if len(s.log) > 0 {
		if r.meta, err = s.readMeta(ctx, s.location); err != nil {
			return nil, err
		}
		if r.kept, err = catalog.KeptBy(ctx, r.meta); err != nil {
			return nil, err
		}
	}
	r.history, err = s.readHistory(ctx, dir)
	return r, err
}

// replayInto is newReplay for a restore into the cluster of c, which must support the formats that the pairs may have.
func (s *Source) replayInto(ctx context.Context, c *kvclient.Client, dir *spill.Dir) (*replay, error) {
	if err := c.Features().RequireVersion(ctx, s.ClusterVersion, "this backup"); err != nil {
		return nil, err
	}
	r, err := s.newReplay(ctx, dir)
	if err != nil {
		return nil, err
	}
	if err := c.Features().RequireVersion(ctx, r.history.version, "this backup's log"); err != nil {
		return nil, errors.Join(err, r.close())
	}
	return r, nil
}

func (r *replay) close() error {
	err := r.history.close()
	for _, f := range r.files {
		err = errors.Join(err, f.Remove())
	}
	return err
}

// filesLocation returns the directory of the data files.
func (r *replay) filesLocation() objectstore.Store { return objectstore.Below(r.location, r.Dir) }

// metaKeys are those of the schema, accounts and statistics.
var metaKeys = kvclient.KeyRange{Start: []byte("m"), End: []byte("n")}

// rangeOf returns the keys that belong to a data file. The first and the last range are unbounded.
func (m *Manifest) rangeOf(file int) (r kvclient.KeyRange) {
	if file > 0 {
		r.Start = m.Files[file].First
	}
	if file+1 < len(m.Files) {
		r.End = m.Files[file+1].First
	}
	return r
}

// overlaps reports whether a, which may be unbounded, has a key in common with b.
func overlaps(a, b kvclient.KeyRange) bool {
	return bytes.Compare(a.Start, b.End) < 0 && (a.End == nil || bytes.Compare(b.Start, a.End) < 0)
}

// readMeta returns the pairs in metaKeys. location is the root of the backup location.
func (f *Full) readMeta(ctx context.Context, location objectstore.Store) (meta []kvclient.Pair, err error) {
	for i, file := range f.Files {
		if !overlaps(f.rangeOf(i), metaKeys) {
			continue
		}
		if meta, err = appendMeta(ctx, meta, objectstore.Below(location, f.Dir), file); err != nil {
			return nil, err
		}
	}
	return meta, nil
}

// appendMeta reads the whole file, because only then has its last checksum been verified.
func appendMeta(ctx context.Context, meta []kvclient.Pair, from objectstore.Store, file File) ([]kvclient.Pair, error) {
	in, err := backuptask.Open(ctx, from, file)
	if err != nil {
		return nil, err
	}
	for {
		key, val, ok, err := in.Next()
		if err != nil || !ok {
			return meta, errors.Join(err, in.Close())
		}
		if key[0] == metaKeys.Start[0] {
			meta = append(meta, kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)})
		}
	}
}

func findPair(pairs []kvclient.Pair, key []byte) (int, bool) {
	return slices.BinarySearchFunc(pairs, key, func(p kvclient.Pair, key []byte) int { return bytes.Compare(p.Key, key) })
}

// eachChange consumes the log up to the key end, where nil means all of it, and calls visit with the newest version of each key.
// The deletion of a record that catalog.IsPurge requires becomes its last value.
func (r *replay) eachChange(ctx context.Context, end []byte, visit func(*version) error) error {
	for v := &r.current; r.history.more && (end == nil || bytes.Compare(r.history.next.key, end) < 0); {
		before, err := r.history.popNewest(v)
		if err = errors.Join(err, context.Cause(ctx)); err != nil {
			return err
		}
		if v.deleted && before == nil {
			if i, ok := findPair(r.meta, v.key); ok {
				before = r.meta[i].Value
			}
		}
		if v.deleted && before != nil {
			purge, err := catalog.IsPurge(v.key, before)
			if err != nil {
				return err
			}
			if purge {
				v.val, v.deleted = append(v.val[:0], before...), false
			}
		}
		if err := visit(v); err != nil {
			return err
		}
	}
	return nil
}

// schema returns the schema at the time to restore. It consumes the changes of all keys before those of tables.
func (r *replay) schema(ctx context.Context) (_ *catalog.Backup, err error) {
	old := r.meta
	if len(r.log) == 0 {
		if old, err = r.readMeta(ctx, r.location); err != nil {
			return nil, err
		}
	}
	var meta []kvclient.Pair
	err = r.eachChange(ctx, metaKeys.End, func(v *version) error {
		i, replaces := findPair(old, v.key)
		if meta, old = append(meta, old[:i]...), old[i:]; replaces {
			old = old[1:]
		}
		if !v.deleted && !isClientKey(v.key) {
			meta = append(meta, kvclient.Pair{Key: bytes.Clone(v.key), Value: bytes.Clone(v.val)})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return catalog.ReadBackup(ctx, append(meta, old...))
}

// selection says what a restore writes, and where.
type selection interface {
	// needsFile reports whether a file with the given keys may have pairs to restore.
	needsFile(keys kvclient.KeyRange) bool
	// needsChange reports whether a change of a key may have to be restored.
	needsChange(key []byte) bool
	// regionStart returns the key at which the region of a file with the given first key starts, or nil if it needs none.
	regionStart(first []byte) []byte
	// rule is backuptask.Job.Rule. It is called concurrently.
	rule(key, val []byte) (backuptask.Rule, error)
}

// imports consumes the log, and returns the tasks that restore sel at ts, with the regionStart of each.
func (r *replay) imports(ctx context.Context, sel selection, ts uint64) (all []*assignment, starts [][]byte, err error) {
	for i := range max(len(r.Files), 1) {
		keys := r.rangeOf(i)
		a := &assignment{Task: backuptask.Task{Import: &backuptask.Import{TS: ts}}, job: backuptask.Job{Rule: sel.rule}}
		if err := r.saveChanges(ctx, a, sel, keys.End); err != nil {
			return nil, nil, err
		}
		if !sel.needsFile(keys) {
			continue
		}
		var start []byte
		if i > 0 {
			start = sel.regionStart(keys.Start)
		}
		if i < len(r.Files) {
			a.Import.File = r.Files[i]
		}
		all, starts = append(all, a), append(starts, start)
	}
	return all, starts, nil
}

// saveChanges moves the changes up to the key end to a temporary file, from which the task can be repeated.
func (r *replay) saveChanges(ctx context.Context, a *assignment, sel selection, end []byte) (err error) {
	var out io.WriteCloser
	var w *backuptask.Writer
	var change []byte
	err = r.eachChange(ctx, end, func(v *version) (err error) {
		if !sel.needsChange(v.key) {
			return nil
		}
		if out == nil {
			if out, a.job.Changes, err = r.createFile(); err != nil {
				return err
			}
			if w, err = backuptask.NewWriter(out, "changes from the log"); err != nil {
				return err
			}
		}
		change = backuptask.AppendChange(change[:0], v.val, v.deleted)
		return w.Add(v.key, change)
	})
	if out == nil {
		return err
	}
	if err == nil {
		a.Import.Changes, err = w.File, w.Flush()
	}
	return errors.Join(err, out.Close())
}

// createFile returns the writer of a new temporary file, and the function that opens it afterwards.
func (r *replay) createFile() (io.WriteCloser, func() (io.ReadCloser, error), error) {
	if r.spill == nil {
		r.spill = spill.NewDir(new(spill.MemFS), "memory", 0)
	}
	f, out, err := r.spill.Create()
	if err != nil {
		return nil, nil, err
	}
	r.files = append(r.files, f)
	return out, f.Open, nil
}

// dataRule returns the rule for the table or index of key. With a log, it omits the file's pairs if DDL was still backfilling them
// or a prefix tombstone covers them. The log contains the data if it was published later.
func (r *replay) dataRule(key []byte) backuptask.Rule {
	rule := backuptask.Rule{End: successor(key), Obsolete: r.kept != nil && (!r.kept.Has(key) || !r.history.isLive(key, r.TS))}
	if k, err := tablekey.Decode(key); err == nil {
		rule.End = tablekey.PrefixNext(key[:len(key)-len(k.Rest)])
	}
	return rule
}

// successor returns the smallest key after key.
func successor(key []byte) []byte { return append(slices.Clip(key), 0) }
