package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
)

// Verify reads every file in the backup location and returns all problems: damaged or missing files, gaps in the log,
// unfinished backups, a log that does not belong to the backup before it, and a log that a copy has taken over. Of the log, it
// reads only the chain.
func (c *Contents) Verify(ctx context.Context, progress func(pairs, bytes int64)) error {
	v := &verification{location: c.location, progress: progress, heads: make(map[string]segmentHead)}
	v.add(errors.Join(c.unreadableErrors(), c.checkDisplaced()))
	for _, f := range c.Full {
		if f.standing == offChain && !f.Scheduled { // a schedule deletes those of a copy when they expire
			v.add(c.unusedError(&f))
		}
	}
	for _, dir := range c.unfinished {
		if _, inFull := parseFullDir(dir); !c.scheduled || !inFull { // a schedule finishes or deletes its own
			v.add(fmt.Errorf("%s is incomplete: the backup was not finished", objectstore.Below(c.location, dir)))
		}
	}
	if len(c.log) > 0 && len(c.wholeCluster()) == 0 {
		v.add(fmt.Errorf("%s has a log, but no full backup that it continues", c.location))
	}
	for _, g := range c.gaps() {
		if !g.expected {
			v.add(fmt.Errorf("%w: files are missing", c.gapError(g.span)))
		}
	}
	var g errgroup.Group
	g.SetLimit(max(segmentsMax, runtime.GOMAXPROCS(0)))
	for _, full := range c.Full {
		from := objectstore.Below(c.location, full.Dir)
		for _, f := range full.Files {
			g.Go(func() error { v.addOfFile(full.TS, v.checkFile(ctx, from, f)); return nil })
		}
	}
	for _, f := range c.rawFiles() {
		g.Go(func() error { v.addOfFile(c.timestampOf(f), v.checkFile(ctx, c.location, f.File)); return nil })
	}
	for _, seg := range c.log {
		if seg.name != "" {
			g.Go(func() error { v.addOfFile(seg.To-1, v.checkSegment(ctx, seg)); return nil })
		}
	}
	err := errors.Join(g.Wait(), c.withoutExpired(ctx, v.missing))
	return errors.Join(err, context.Cause(ctx), errors.Join(v.errs...), c.checkClusters(v.heads), c.checkEndMarker(v.heads))
}

// Warnings describes the traces of other writers, which do not affect what can be restored, and a log that may be lost.
func (c *Contents) Warnings() []string {
	return slices.Concat(c.branchWarnings(latest), c.unusedWarnings(span{0, latest}), c.endWarnings())
}

// endWarnings reports a log that has begun, but has no end marker. That is no error, because its first flush may be yet to come.
func (c *Contents) endWarnings() []string {
	begun := slices.ContainsFunc(c.Full, func(f Full) bool { return f.Scheduled || f.Previous != nil })
	if !begun || c.hasEndMarker() {
		return nil
	}
	return []string{fmt.Sprintf("%s has no usable %s, so the latest changes may be missing", c.location, logEnd)}
}

func (c *Contents) hasEndMarker() bool {
	return slices.ContainsFunc(c.log, func(s segment) bool { return s.name == "" })
}

// missingFile is the error for a file that does not exist. The file expires once a schedule's oldest backup is later than ts.
type missingFile struct {
	ts  uint64
	err error
}

// withoutExpired joins the errors of missing files, except for those that a schedule has deleted since c was listed.
func (c *Contents) withoutExpired(ctx context.Context, missing []missingFile) error {
	var errs []error
	if c.scheduled && len(missing) > 0 {
		now, err := Inspect(ctx, c.location)
		if err != nil {
			return err
		}
		oldest := uint64(0)
		if i := slices.IndexFunc(now.Full, func(f Full) bool { return f.Scheduled }); i >= 0 {
			oldest = now.Full[i].TS
		}
		// A backup that still has its manifest has not expired, whatever its age.
		missing = slices.DeleteFunc(missing, func(m missingFile) bool {
			return m.ts < oldest && !slices.ContainsFunc(now.Full, func(f Full) bool { return f.TS == m.ts })
		})
	}
	for _, m := range missing {
		errs = append(errs, m.err)
	}
	return errors.Join(errs...)
}

// timestampOf returns the timestamp of the full backup that has a file of rawFiles, or latest if none has it.
func (c *Contents) timestampOf(f RawFile) uint64 {
	dir, _ := path.Split(f.Name)
	if i := slices.IndexFunc(c.Full, func(full Full) bool { return full.Dir == dir }); i >= 0 {
		return c.Full[i].TS
	}
	return latest
}

// checkClusters names the full backups that a restore would continue with the log of another cluster. heads are those of the
// segments, by name.
func (c *Contents) checkClusters(heads map[string]segmentHead) (err error) {
	whole := c.wholeCluster()
	for i, f := range whole {
		until := uint64(latest)
		if i+1 < len(whole) {
			until = whole[i+1].TS
		}
		log, _ := c.contiguousSegments(f.TS, until)
		if slices.ContainsFunc(log, func(s segment) bool {
			head, ok := heads[s.name]
			return ok && head.ClusterID != f.ClusterID
		}) {
			err = errors.Join(err, fmt.Errorf("%s is a backup of another cluster than the log after it: move it out of %s",
				objectstore.Below(c.location, f.Dir), c.location))
		}
	}
	return err
}

// checkEndMarker returns an error if the end marker is lost, and with it the evidence that the last segments are there.
func (c *Contents) checkEndMarker(heads map[string]segmentHead) error {
	if c.hasEndMarker() || len(c.log) == 0 || !heads[c.log[len(c.log)-1].name].Marked {
		return nil
	}
	return fmt.Errorf("%s is missing in %s, and the last files of the log may be too", logEnd, c.location)
}

// verification collects the results of the concurrent checks of one Verify call. mu guards the fields below it, and
// serializes the calls to progress.
type verification struct {
	location objectstore.Store
	progress func(pairs, bytes int64)

	mu           sync.Mutex
	errs         []error
	missing      []missingFile
	heads        map[string]segmentHead
	pairs, bytes int64
}

func (v *verification) add(err error) {
	if err != nil {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.errs = append(v.errs, err)
	}
}

// addOfFile is add for the result of reading a file. ts is as in missingFile.
func (v *verification) addOfFile(ts uint64, err error) {
	if !errors.Is(err, fs.ErrNotExist) {
		v.add(err)
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.missing = append(v.missing, missingFile{ts, err})
}

func (v *verification) addProgress(pairs, bytes int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.pairs, v.bytes = v.pairs+pairs, v.bytes+bytes
	if v.progress != nil {
		v.progress(v.pairs, v.bytes)
	}
}

func (v *verification) checkFile(ctx context.Context, from objectstore.Store, f File) error {
	r, err := backuptask.Open(ctx, from, f)
	if err != nil {
		return err
	}
	for ok := true; ok && err == nil; {
		_, _, ok, err = r.Next()
	}
	if err = errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("%s: %w", from, err)
	}
	v.addProgress(f.Pairs, f.Bytes)
	return nil
}

func (v *verification) checkSegment(ctx context.Context, seg segment) error {
	in, err := v.location.Get(ctx, seg.name)
	if err != nil {
		return err
	}
	var pairs, bytes int64
	head, err := readSegment(in, seg.link, func(key []byte, _ uint64, val []byte) error {
		pairs, bytes = pairs+1, bytes+int64(len(key)+len(val))
		return nil
	})
	if err = errors.Join(err, in.Close()); err != nil {
		return fmt.Errorf("%s in %s: %w", seg.name, v.location, err)
	}
	v.addProgress(pairs, bytes)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.heads[seg.name] = head
	return nil
}
