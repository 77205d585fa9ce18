package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/kvclient"
)

// rawManifestName is the name of a rawCopy, in a directory of the log that has its new files.
const rawManifestName = "raw.json"

// rawCopy are the raw keys between two full backups. Files that have not changed since the copy before, or the full backup, are theirs. All names begin in the place.
type rawCopy struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"cluster_id"`
	TS        uint64 `json:"timestamp"`
	RawKeys
}

func readRawCopy(ctx context.Context, place objectstore.Store, name string) (*rawCopy, error) {
	r, err := place.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	c := new(rawCopy)
	err = json.NewDecoder(r).Decode(c)
	if err == nil && (c.Format < 1 || c.Format > Format) {
		err = fmt.Errorf("it has format %d; this release reads formats up to %d", c.Format, Format)
	}
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, fmt.Errorf("%s in %s: %w", name, place, err)
	}
	return c, nil
}

// rawAt finds the newest raw keys up to a timestamp, for a state that begins with a full backup.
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

// rawKeys are those of the backup, with names that begin in the place.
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

// rawFiles are all files with raw keys, each once.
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

// copyRawKeys adds the raw keys to the log, if they have changed since the last copy.
func (l *log) copyRawKeys(ctx context.Context) (err error) {
	if l.begun {
		return nil
	}
	raw, err := newRawKeys(ctx, l.api, l.Keyspaces)
	if err != nil {
		return err
	}
	dir := tso.Time(l.at).UTC().Format(logDir+"2006-01-02/150405") + fmt.Sprintf("_%d_raw/", l.at)
	w := &rawCopier{c: l.c, to: l.To, dir: dir, api: l.api, last: make(map[rawRange]RawFile), told: l.Progress}
	if l.raw != nil && l.raw.API == raw.API {
		for _, f := range l.raw.Files {
			w.last[f.of()] = f
		}
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), clearMax)
			err = errors.Join(err, clear(ctx, objectstore.Below(l.To, dir)))
			cancel()
		}
	}()
	raw.Files, err = w.copy(ctx)
	if errors.Is(err, kvclient.ErrNoExport) {
		l.Logger.Warn("the log of changes lacks the raw keys of TiKV clients", "err", err)
		return clear(ctx, objectstore.Below(l.To, dir))
	}
	if err != nil || w.written.Load() == 0 && l.raw != nil && len(raw.Files) == len(l.raw.Files) {
		return err
	}
	copied := rawCopy{Format: Format, ClusterID: l.ClusterID, TS: l.at, RawKeys: *raw}
	return l.To.Put(ctx, dir+rawManifestName, func(out io.Writer) error { return json.NewEncoder(out).Encode(copied) })
}
