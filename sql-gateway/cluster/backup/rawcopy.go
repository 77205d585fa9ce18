package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// rawManifestName is the object name of a rawCopy. It is stored with the copy's new files in a directory of the log.
const rawManifestName = "raw.json"

// rawCopy is the manifest of an incremental copy of the raw keys, taken between full backups. For unchanged ranges it refers to the
// files of the previous copy or full backup. File names are relative to the root of the backup location.
type rawCopy struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"cluster_id"`
	TS        uint64 `json:"timestamp"`
	provenance
	RawKeys
}

// rawCopyDir returns the directory of the raw key copy with a timestamp.
func rawCopyDir(ts uint64) string {
	return utc(ts).Format(logDir+"2006-01-02/150405") + fmt.Sprintf("_%d_raw/", ts)
}

// mayBeRawCopyIn reports whether dir is, or may be, the directory of a raw key copy with a timestamp in s.
func mayBeRawCopyIn(dir string, s span) bool {
	_, number, _ := strings.Cut(strings.TrimSuffix(path.Base(withoutTimeline(dir)), "_raw"), "_")
	ts, err := strconv.ParseUint(number, 10, 64)
	return err != nil || s.From < ts && ts <= s.To
}

func readRawCopy(ctx context.Context, location objectstore.Store, name string) (*rawCopy, error) {
	c := new(rawCopy)
	if err := readJSON(ctx, location, name, c); err != nil {
		return nil, err
	}
	if c.Format < 1 || c.Format > Format {
		return nil, fmt.Errorf("%s in %s has format %d; this release reads formats up to %d", name, location, c.Format, Format)
	}
	return c, nil
}

// rawAt returns the newest raw keys with a timestamp up to at, from full or from a later copy, and that timestamp.
func (c *Contents) rawAt(full *Full, at uint64) (raw *RawKeys, ts uint64) {
	if full.Part {
		return nil, 0
	}
	raw, ts = full.rawKeys(), full.TS
	for i := range c.raw {
		if next := &c.raw[i]; next.TS > ts && next.TS <= at && next.ClusterID == full.ClusterID {
			raw, ts = &next.RawKeys, next.TS
		}
	}
	return raw, ts
}

// rawKeys returns the raw keys of the backup, with file names relative to the root of the backup location.
func (f *Full) rawKeys() *RawKeys {
	if f.Raw == nil {
		return nil
	}
	raw := *f.Raw
	raw.Files = slices.Clone(raw.Files)
	for i := range raw.Files {
		raw.Files[i].Name = f.Dir + raw.Files[i].Name
	}
	return &raw
}

// rawFiles returns all raw key files in the location, without duplicates.
func (c *Contents) rawFiles() (all []RawFile) {
	seen := make(map[string]bool)
	add := func(raw *RawKeys) {
		for _, f := range raw.Files {
			if !seen[f.Name] {
				seen[f.Name] = true
				all = append(all, f)
			}
		}
	}
	for i := range c.Full {
		if raw := c.Full[i].rawKeys(); raw != nil {
			add(raw)
		}
	}
	for i := range c.raw {
		add(&c.raw[i].RawKeys)
	}
	return all
}

// copyRawKeys adds a copy of the raw keys to the log if they have changed since the last copy.
func (l *logWriter) copyRawKeys(ctx context.Context) (err error) {
	if l.tookFull {
		return nil
	}
	raw, err := newRawKeys(ctx, l.api, l.Keyspaces)
	if err != nil {
		return err
	}
	dir := l.timeline.inDir(rawCopyDir(l.checkpoint))
	w := &rawCopier{c: l.c, to: l.To, dir: dir, api: l.api, last: make(map[rawRange]RawFile), progress: l.Progress}
	if l.raw != nil && l.raw.API == raw.API {
		for _, f := range l.raw.Files {
			w.last[f.keyRange()] = f
		}
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
			err = errors.Join(err, deleteUnfinished(ctx, objectstore.Below(l.To, dir)))
			cancel()
		}
	}()
	raw.Files, err = w.copy(ctx)
	if err != nil || w.written.Load() == 0 && l.raw != nil && len(raw.Files) == len(l.raw.Files) {
		return err
	}
	copied := rawCopy{ClusterID: l.ClusterID, TS: l.checkpoint, RawKeys: *raw}
	if copied.provenance, err = l.recordRawCopy(ctx); err != nil {
		return err
	}
	copied.Format = formatOf(copied.Timeline)
	return putManifest(ctx, l.To, dir+rawManifestName, copied)
}

// recordRawCopy gives the raw key copy at the checkpoint its timeline, and flushes the segment that confirms it.
func (l *logWriter) recordRawCopy(ctx context.Context) (p provenance, err error) {
	if l.marker.Timeline == "" {
		return p, nil
	}
	if p.Timeline, err = l.Origin.newTimeline(ctx, snapshotKind); err != nil {
		return p, err
	}
	if p.Recorded, err = l.guard.ledger.record(ctx, position{p.Timeline, l.checkpoint}); err != nil {
		return p, err
	}
	return p, l.flush(ctx)
}
