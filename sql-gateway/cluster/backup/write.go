package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/backuptask"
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
	Origin     Origin
	Dispatch   Dispatch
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
			err = errors.Join(err, deleteUnfinished(ctx, o.To))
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
	b := &copier{c: c, o: &o, totals: totals{report: o.Progress}}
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
	if m.ClusterVersion, err = clusterVersion(ctx, c); err != nil {
		return nil, err
	}
	if err := b.record(ctx); err != nil {
		return nil, err
	}
	return m, m.write(ctx, o.To)
}

// record gives a backup that a log could continue its timeline. A cluster that accepts no writes can still be backed up, except as
// the base of a log.
func (b *copier) record(ctx context.Context) error {
	m := &b.o.Manifest
	if m.Part || b.api == kvrpcpb.APIVersion_V1TTL {
		m.Previous = nil
		return nil
	}
	own, err := b.o.Origin.newTimeline(ctx, snapshotKind)
	if err != nil {
		return err
	}
	m.provenance, err = ledger{b.c}.recordBackup(ctx, position{own, m.TS})
	if err == nil || m.Previous != nil || ctx.Err() != nil {
		return err
	}
	b.o.Logger.Warn("the backup can be restored only by itself, without a log", "err", err)
	return nil
}

// clusterVersion returns a cluster version that covers the formats of everything that has been committed.
func clusterVersion(ctx context.Context, c *kvclient.Client) (feature.Version, error) {
	err := c.Features().Refresh(ctx)
	return c.Features().Version(), err
}

// copySnapshot copies the transactional keys.
func (b *copier) copySnapshot(ctx context.Context) (err error) {
	m, store := &b.o.Manifest, catalog.FromClient(b.c)
	if err := catalog.CheckNotRestoringAt(ctx, store, m.TS); err != nil { // the backup would have no tables
		return err
	}
	ranges := txnRanges(b.api)
	if m.Part = b.o.Names != nil; m.Part {
		if ranges, err = catalog.PartRanges(ctx, store, m.TS, b.o.Names); err != nil {
			return err
		}
		for _, n := range b.o.Names {
			m.Names = append(m.Names, Name{n.DB, n.Name})
		}
	}
	if m.Files, err = b.export(ctx, ranges); err != nil {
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
	return nil
}

// copyRawKeys copies the keys of TiKV's raw API.
func (b *copier) copyRawKeys(ctx context.Context) error {
	raw, err := newRawKeys(ctx, b.api, b.o.Keyspaces)
	if err != nil {
		return err
	}
	w := &rawCopier{c: b.c, to: b.o.To, api: b.api, progress: b.totals.add}
	raw.Files, err = w.copy(ctx)
	b.o.Manifest.Raw = raw
	return err
}

func requireEmpty(ctx context.Context, to objectstore.Store) error {
	for o, err := range to.List(ctx, "") {
		return cmp.Or(err, fmt.Errorf("%s is not empty: it contains %s", to, o.Name))
	}
	return nil
}

// deleteUnfinished deletes the files of a backup or a raw key copy, beginning with the manifest that a failed Put may have written.
// Other objects stay: the location was empty at the start, but others can write to it.
func deleteUnfinished(ctx context.Context, to objectstore.Store) error {
	errs := []error{to.Delete(ctx, manifestName)}
	for o, err := range to.List(ctx, "") {
		if err == nil && (isBackupFile(o.Name) || o.Name == rawManifestName) {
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
			if clock.Sleep(ctx, barrierTTL/10) != nil {
				return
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

// copier holds the state of one Write call.
type copier struct {
	c      *kvclient.Client
	o      *Options
	api    kvrpcpb.APIVersion
	totals totals
}

// errNoPairs aborts a Put, so that no empty file is written.
var errNoPairs = errors.New("no pairs")

// export writes one data file for each region that has pairs in ranges.
func (b *copier) export(ctx context.Context, ranges []kvclient.KeyRange) ([]File, error) {
	regions, err := b.c.Tasks(ctx, b.c.NewBackoff(), ranges)
	if err != nil {
		return nil, err
	}
	all := make([]*assignment, len(regions))
	for i, region := range regions {
		e := &backuptask.Export{Name: fmt.Sprintf("%06d", i+1) + fileSuffix, TS: b.o.Manifest.TS}
		if b.o.Control != nil {
			e.Control = b.o.Control()
		}
		for _, r := range region.Ranges {
			inKeyspaces := b.api == kvrpcpb.APIVersion_V2 && len(r.Start) > 0 && r.Start[0] == keyspaceMode
			e.Ranges = append(e.Ranges, backuptask.Range{KeyRange: r, InKeyspaces: inKeyspaces})
		}
		all[i] = &assignment{Task: backuptask.Task{Export: e}, home: region.Region.Leader.GetStoreId()}
	}
	d := &dispatcher{Dispatch: b.o.Dispatch, c: b.c, location: b.o.To, writes: true, progress: b.totals.add}
	if err := d.run(ctx, all); err != nil {
		return nil, err
	}
	files := make([]File, 0, len(all))
	for _, a := range all {
		if a.result.File.Pairs > 0 {
			files = append(files, a.result.File)
		}
	}
	return files, nil
}
