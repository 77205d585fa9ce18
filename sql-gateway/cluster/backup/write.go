package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// SafePoints manages the GC barriers that protect the versions that a backup reads.
type SafePoints interface {
	SetGCBarrier(ctx context.Context, id string, ts uint64, ttl time.Duration) error
	DeleteGCBarrier(ctx context.Context, id string) error
}

// barrierTTL is the TTL of a full backup's GC barrier. A crashed backup blocks garbage collection for at most this long.
const barrierTTL = 10 * time.Minute

// Options configures Write. Manifest supplies the fields that the client cannot determine. If Manifest.TS is set, the backup is a
// historical read at that timestamp.
type Options struct {
	To         objectstore.Store // must be empty
	SafePoints SafePoints
	// Keyspaces returns the IDs of all keyspaces by name. It is nil if there are none.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	Manifest  Manifest
	// Names lists the tables to back up; an entry without a table name selects a database. Nil selects everything, including
	// accounts.
	Names []schema.TableName
	// Control, if not nil, assigns the scans to a resource group.
	Control kvclient.ResourceControl
	// Progress, if not nil, is called periodically with the totals read so far.
	Progress func(pairs, bytes int64)
	Logger   *slog.Logger
}

// cleanupTimeout bounds the removal of the files of a failed backup.
const cleanupTimeout = time.Minute

// Write takes a full backup of a cluster. On error it deletes the files that it has written.
func Write(ctx context.Context, c *kvclient.Client, o Options) (_ *Manifest, err error) {
	if err := requireEmpty(ctx, o.To); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
			err = errors.Join(err, deleteAll(ctx, o.To))
			cancel()
		}
	}()
	m := &o.Manifest
	now, err := c.TS(ctx)
	if err != nil {
		return nil, err
	}
	if m.TS = cmp.Or(m.TS, now); m.TS > now {
		return nil, errors.New("the time to back up is in the future")
	}
	release, err := o.holdGCBarrier(ctx)
	if err != nil {
		return nil, fmt.Errorf("set GC barrier at the backup timestamp: %w", err)
	}
	defer release()
	b := &copier{c: c, o: &o}
	if b.api, err = c.APIVersion(ctx); err != nil {
		return nil, err
	}
	if b.api != kvrpcpb.APIVersion_V1TTL { // V1TTL has no transactions
		if err := b.copySnapshot(ctx); err != nil {
			return nil, err
		}
	}
	if !m.Part {
		if err := b.copyRawKeys(ctx); err != nil {
			return nil, err
		}
	}
	return m, m.write(ctx, o.To)
}

// copySnapshot copies the transactional keys.
func (b *copier) copySnapshot(ctx context.Context) (err error) {
	m, store := &b.o.Manifest, catalog.FromClient(b.c)
	ranges := txnRanges(b.api)
	if m.Part = b.o.Names != nil; m.Part {
		if ranges, err = catalog.PartRanges(ctx, store, m.TS, b.o.Names); err != nil {
			return err
		}
		for _, n := range b.o.Names {
			m.Names = append(m.Names, Name{n.DB, n.Name})
		}
	}
	tasks, err := b.c.Tasks(ctx, b.c.NewBackoff(), ranges)
	if err != nil {
		return err
	}
	b.files = make([]File, len(tasks))
	if err := b.copy(ctx, tasks); err != nil {
		return err
	}
	lost, err := catalog.LostSince(ctx, store, m.TS)
	if err != nil {
		return err
	}
	if lost != "" {
		return fmt.Errorf("rows of table %s were removed during the backup or since its time, by a flashback, by a gateway of an "+
			"older release or because a disk was full: repeat the backup at a later time", lost)
	}
	m.Files = slices.DeleteFunc(b.files, func(f File) bool { return f.Pairs == 0 })
	return nil
}

// copyRawKeys copies the keys of TiKV's raw API. It omits them, with a warning, if a store runs an earlier release that cannot
// export them.
func (b *copier) copyRawKeys(ctx context.Context) error {
	raw, err := newRawKeys(ctx, b.api, b.o.Keyspaces)
	if err != nil {
		return err
	}
	w := &rawCopier{c: b.c, to: b.o.To, api: b.api, progress: b.addProgress}
	raw.Files, err = w.copy(ctx)
	if errors.Is(err, kvclient.ErrNoExport) {
		b.o.Logger.Warn("the backup does not include the raw keys of TiKV clients", "err", err)
		return nil
	}
	b.o.Manifest.Raw = raw
	return err
}

func requireEmpty(ctx context.Context, to objectstore.Store) error {
	for o, err := range to.List(ctx, "") {
		return cmp.Or(err, fmt.Errorf("%s is not empty: it contains %s", to, o.Name))
	}
	return nil
}

// deleteAll deletes every object in to.
func deleteAll(ctx context.Context, to objectstore.Store) error {
	var errs []error
	for o, err := range to.List(ctx, "") {
		if err == nil {
			err = to.Delete(ctx, o.Name)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// holdGCBarrier sets a GC barrier at the backup timestamp and renews it in the background until release is called.
func (o *Options) holdGCBarrier(ctx context.Context) (release func(), err error) {
	id, ts := "backup-"+strconv.FormatUint(o.Manifest.TS, 10), o.Manifest.TS
	if err := o.SafePoints.SetGCBarrier(ctx, id, ts, barrierTTL); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(barrierTTL / 10):
			}
			if err := o.SafePoints.SetGCBarrier(ctx, id, ts, barrierTTL); err != nil { // reads fail if GC passes ts
				o.Logger.Warn("cannot renew the backup's GC barrier; retrying", "err", err)
			}
		}
	}()
	return func() {
		cancel()
		<-done
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		if err := o.SafePoints.DeleteGCBarrier(ctx, id); err != nil {
			o.Logger.Warn("cannot delete the backup's GC barrier; it expires in a few minutes", "err", err)
		}
	}, nil
}

// copier copies regions concurrently. Each task writes only its own element of files; the counters are atomic.
type copier struct {
	c            *kvclient.Client
	o            *Options
	api          kvrpcpb.APIVersion
	files        []File // indexed by task
	pairs, bytes atomic.Int64
}

func (b *copier) copy(ctx context.Context, tasks []kvclient.Task) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(max(2, runtime.GOMAXPROCS(0)))
	for i, task := range tasks {
		g.Go(func() (err error) {
			b.files[i], err = b.copyTask(ctx, fmt.Sprintf("%06d", i+1)+fileSuffix, task)
			return err
		})
	}
	return g.Wait()
}

// reportEvery is the number of pairs between progress reports.
const reportEvery = 1 << 14

// errNoPairs aborts a Put, so that no empty file is written.
var errNoPairs = errors.New("no pairs")

// copyTask writes the data file of one region. An empty region gets no file.
func (b *copier) copyTask(ctx context.Context, name string, task kvclient.Task) (file File, err error) {
	err = b.o.To.Put(ctx, name, func(out io.Writer) error {
		w, err := newWriter(out, name)
		if err != nil {
			return err
		}
		for _, r := range task.Ranges {
			if err := b.copyRange(ctx, w, r); err != nil {
				return errors.Join(err, w.close())
			}
		}
		if file = w.file; file.Pairs == 0 {
			return errors.Join(errNoPairs, w.close())
		}
		return w.close()
	})
	if errors.Is(err, errNoPairs) {
		return file, nil
	}
	if err != nil {
		return file, fmt.Errorf("back up to %s: %w", name, err)
	}
	return file, nil
}

// addProgress adds to the totals and reports them.
func (b *copier) addProgress(pairs, bytes int64) {
	pairs, bytes = b.pairs.Add(pairs), b.bytes.Add(bytes)
	if b.o.Progress != nil {
		b.o.Progress(pairs, bytes)
	}
}

func (b *copier) copyRange(ctx context.Context, w *writer, r kvclient.KeyRange) error {
	snap := b.c.Snapshot(b.o.Manifest.TS).InGroup(b.o.Control)
	if b.api == kvrpcpb.APIVersion_V2 && len(r.Start) > 0 && r.Start[0] == keyspaceMode {
		snap.InKeyspaces()
	}
	it := snap.Scan(ctx, r, false)
	defer it.Close()
	for reported := w.file; ; {
		key, val, ok, err := it.Next()
		if err == nil && ok {
			err = w.add(key, val)
		}
		if err != nil {
			return err
		}
		if !ok || w.file.Pairs-reported.Pairs >= reportEvery {
			b.addProgress(w.file.Pairs-reported.Pairs, w.file.Bytes-reported.Bytes)
			reported = w.file
		}
		if !ok {
			return nil
		}
	}
}
