package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
)

// Format is the number of the layout of backups that this release writes; it reads all up to it.
const Format = 1

const (
	manifestName = "backup.json"
	// fileSuffix ends the names of files with pairs.
	fileSuffix = ".kv.zst"
)

// Manifest describes a backup.
type Manifest struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"cluster_id"`
	// TS is the timestamp whose state the backup has, and Time the same for people.
	TS      uint64    `json:"timestamp"`
	Time    time.Time `json:"time"`
	Release string    `json:"release"`
	// Part: it has some databases or tables only.
	Part bool `json:"part,omitempty"`
	// Variables are the values of SET GLOBAL.
	Variables map[string]string `json:"variables"`
	Files     []File            `json:"files"`
	// Raw are the raw keys; nil: the backup has none.
	Raw *RawKeys `json:"raw,omitempty"`
}

// File is a part of a backup. Parts are in key order and do not overlap.
type File struct {
	Name  string `json:"name"`
	First []byte `json:"first_key"`
	Pairs int64  `json:"pairs"`
	Bytes int64  `json:"bytes"` // of keys and values
}

// Size sums the files up.
func (m *Manifest) Size() (pairs, bytes int64) {
	for _, f := range m.Files {
		pairs, bytes = pairs+f.Pairs, bytes+f.Bytes
	}
	if m.Raw != nil {
		for _, f := range m.Raw.Files {
			pairs, bytes = pairs+f.Pairs, bytes+f.Bytes
		}
	}
	return pairs, bytes
}

// Read reads the description of the backup in a place.
func Read(ctx context.Context, from objectstore.Store) (*Manifest, error) {
	r, err := from.Get(ctx, manifestName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no finished backup: %w", from, err)
	}
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, err
	}
	m := new(Manifest)
	if err := json.Unmarshal(text, m); err != nil {
		return nil, fmt.Errorf("%s in %s: %w", manifestName, from, err)
	}
	if m.Format < 1 || m.Format > Format {
		return nil, fmt.Errorf("backup in %s has format %d; this release reads formats up to %d", from, m.Format, Format)
	}
	return m, nil
}

// write makes the manifest appear whole.
func (m *Manifest) write(ctx context.Context, to objectstore.Store) error {
	m.Format, m.Time = Format, tso.Time(m.TS).UTC()
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	return to.Put(ctx, manifestName, func(w io.Writer) error {
		_, err := w.Write(append(text, '\n'))
		return err
	})
}
