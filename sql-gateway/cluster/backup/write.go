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

// SafePoints keep garbage collection from what is being read.
type SafePoints interface {
	SetGCBarrier(ctx context.Context, id string, ts uint64, ttl time.Duration) error
	DeleteGCBarrier(ctx context.Context, id string) error
}

// barrierTime is how long old versions stay after a backup has died.
const barrierTime = 10 * time.Minute

// Options are what a backup needs besides the cluster's client. Manifest has what the client does not know, and may have a timestamp of the
// past that is to be read.
type Options struct {
	To         objectstore.Store // has no objects
	SafePoints SafePoints
	// Keyspaces gives the numbers of all keyspaces by their names; nil: there are none.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	Manifest  Manifest
	// Names are the tables to back up, and databases where they have no table; nil: all, with accounts.
	Names []schema.TableName
	// Control says which resource group the requests for rows belong to; nil: none.
	Control kvclient.ResourceControl
	// Progress is told now and then what has been read; nil: nobody asks.
	Progress func(pairs, bytes int64)
	Logger   *slog.Logger
}

// clearMax is how long removing what a failed backup has written may take.
const clearMax = time.Minute

// Write backs a cluster up. After an error nothing is left in the place.
func Write(ctx context.Context, c *kvclient.Client, o Options) (_ *Manifest, err error) {
	if err := requireEmpty(ctx, o.To); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), clearMax)
			err = errors.Join(err, clear(ctx, o.To))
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
	release, err := o.hold(ctx)
	if err != nil {
		return nil, fmt.Errorf("keep garbage collection from the backup's timestamp: %w", err)
	}
	defer release()
	b := &copier{c: c, o: &o}
	if b.api, err = c.APIVersion(ctx); err != nil {
		return nil, err
	}
	if b.api != kvrpcpb.APIVersion_V1TTL { // which has no transactions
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

// copySnapshot copies what is written in transactions.
func (b *copier) copySnapshot(ctx context.Context) (err error) {
	m, store := &b.o.Manifest, catalog.FromClient(b.c)
	ranges := rangesOf(b.api)
	if m.Part = b.o.Names != nil; m.Part {
		if ranges, err = catalog.PartRanges(ctx, store, m.TS, b.o.Names); err != nil {
			return err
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
		return fmt.Errorf("rows of table %s were removed while it was being read, by a gateway of an older release or for a full disk: back up again", lost)
	}
	m.Files = slices.DeleteFunc(b.files, func(f File) bool { return f.Pairs == 0 })
	return nil
}

// copyRawKeys copies the keys of TiKV's raw API. While there are stores of earlier releases, which cannot give them, the backup has none.
func (b *copier) copyRawKeys(ctx context.Context) error {
	raw, err := newRawKeys(ctx, b.api, b.o.Keyspaces)
	if err != nil {
		return err
	}
	w := &rawCopier{c: b.c, to: b.o.To, api: b.api, told: b.note}
	raw.Files, err = w.copy(ctx)
	if errors.Is(err, kvclient.ErrNoExport) {
		b.o.Logger.Warn("the backup lacks the raw keys of TiKV clients", "err", err)
		return nil
	}
	b.o.Manifest.Raw = raw
	return err
}

func requireEmpty(ctx context.Context, to objectstore.Store) error {
	for _, err := range to.List(ctx, "") {
		return cmp.Or(err, fmt.Errorf("%s is not empty", to))
	}
	return nil
}

// clear removes what a backup that failed has written.
func clear(ctx context.Context, to objectstore.Store) error {
	var errs []error
	for o, err := range to.List(ctx, "") {
		if err == nil {
			err = to.Delete(ctx, o.Name)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// hold keeps the versions of the backup's timestamp until release.
func (o *Options) hold(ctx context.Context) (release func(), err error) {
	id, ts := "backup-"+strconv.FormatUint(o.Manifest.TS, 10), o.Manifest.TS
	if err := o.SafePoints.SetGCBarrier(ctx, id, ts, barrierTime); err != nil {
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
			case <-time.After(barrierTime / 10):
			}
			if err := o.SafePoints.SetGCBarrier(ctx, id, ts, barrierTime); err != nil { // reads fail once it is too late
				o.Logger.Warn("cannot hold garbage collection back for the backup; trying again", "err", err)
			}
		}
	}()
	return func() {
		cancel()
		<-done
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		if err := o.SafePoints.DeleteGCBarrier(ctx, id); err != nil {
			o.Logger.Warn("garbage collection is held back for some minutes more", "err", err)
		}
	}, nil
}

// copier copies regions side by side.
type copier struct {
	c            *kvclient.Client
	o            *Options
	api          kvrpcpb.APIVersion
	files        []File // by task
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

// reportEvery is the number of pairs after which progress is told.
const reportEvery = 1 << 14

// errNoPairs keeps an empty file from being written.
var errNoPairs = errors.New("no pairs")

// copyTask writes the file of one region; there is none if that has no pairs.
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

// note adds to what has been read.
func (b *copier) note(pairs, bytes int64) {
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
	for told := w.file; ; {
		key, val, ok, err := it.Next()
		if err == nil && ok {
			err = w.add(key, val)
		}
		if err != nil {
			return err
		}
		if !ok || w.file.Pairs-told.Pairs >= reportEvery {
			b.note(w.file.Pairs-told.Pairs, w.file.Bytes-told.Bytes)
			told = w.file
		}
		if !ok {
			return nil
		}
	}
}
