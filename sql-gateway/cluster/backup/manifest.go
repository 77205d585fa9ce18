package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
)

// Format is the newest backup format version. This release reads all versions up to this one. Format 2 adds timelines, and an
// object without one is written in format 1.
const Format = 2

const (
	manifestName = backuptask.ManifestName
	fileSuffix   = backuptask.FileSuffix
)

// Manifest describes a backup.
type Manifest struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"cluster_id"`
	// TS is the snapshot timestamp of the backup. Time is the same instant in readable form.
	TS      uint64    `json:"timestamp"`
	Time    time.Time `json:"time"`
	Release string    `json:"release"`
	// ClusterVersion says which formats the pairs may have. Earlier releases did not record it.
	ClusterVersion feature.Version `json:"cluster_version,omitempty"`
	// provenance is zero in a partial backup, in a cluster without transactions, and before cluster version 0.7.
	provenance
	// Previous is set if a log starts or restarts with the backup. It is the end of the log's last segment, or zero.
	Previous *position `json:"previous,omitempty"`
	// Scheduled is set if a backup schedule has taken the backup, and may delete it.
	Scheduled bool `json:"scheduled,omitempty"`
	// Part is set if the backup contains only selected databases or tables.
	Part bool `json:"part,omitempty"`
	// Names lists what a partial backup was asked for. Earlier releases did not record it.
	Names []Name `json:"names,omitempty"`
	// Variables holds the values set with SET GLOBAL.
	Variables map[string]string `json:"variables"`
	Files     []File            `json:"files"`
	// Raw describes the raw keys. It is nil if the backup has none.
	Raw *RawKeys `json:"raw,omitempty"`
}

// Name identifies a table, or a whole database if Table is empty.
type Name struct {
	Database string `json:"database"`
	Table    string `json:"table,omitempty"`
}

// File describes a data file. The files of a backup are in key order and do not overlap.
type File = backuptask.File

// Size returns the number and total size of the pairs in the backup, including raw keys.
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

// Read reads the manifest of the backup in from.
func Read(ctx context.Context, from objectstore.Store) (*Manifest, error) {
	m := new(Manifest)
	err := readJSON(ctx, from, manifestName, m)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no finished backup: %w", from, err)
	}
	if err != nil && !errors.Is(err, errChecksum) { // a later format may have another checksum
		return nil, err
	}
	if m.Format < 1 || m.Format > Format {
		return nil, fmt.Errorf("backup in %s has format %d; this release reads formats up to %d", from, m.Format, Format)
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// readJSON decodes an object into v.
func readJSON(ctx context.Context, from objectstore.Store, name string, v any) error {
	r, err := from.Get(ctx, name)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil {
		return err
	}
	if objectstore.IsEncrypted(text) {
		return fmt.Errorf("%s in %s is encrypted: name its key with --key-file or ENCRYPTION_KEYFILE", name, from)
	}
	if err := cmp.Or(json.Unmarshal(text, v), verifyChecksum(text)); err != nil {
		return fmt.Errorf("%s in %s: %w", name, from, err)
	}
	return nil
}

// write stores the manifest atomically.
func (m *Manifest) write(ctx context.Context, to objectstore.Store) error {
	m.Format, m.Time = formatOf(m.Timeline), tso.Time(m.TS).UTC()
	return putManifest(ctx, to, manifestName, m)
}
