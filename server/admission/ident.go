package admission

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/feature"
)

// Ident is the identity of a store, for the life of its directory. It is stored in the file IDENT.
type Ident struct {
	ClusterID uint64 `json:"cluster_id"`
	StoreID   uint64 `json:"store_id"`
	// API is the version of the data.
	API kvrpcpb.APIVersion `json:"api_version"`
	// Format is that of everything in the directory, see storageFormat; the first release did not write it.
	Format int `json:"format"`
	// ClusterVersion is the latest one that the store has seen. Releases up to 0.5.0 do not write it.
	ClusterVersion feature.Version `json:"cluster_version,omitempty"`
	// AcceptOld is set from AcceptOldCopy until the next admission.
	AcceptOld bool `json:"accept_old_copy,omitempty"`
	// Removed is set once the store has been told that it is no longer a member.
	Removed bool `json:"removed,omitempty"`
}

// storageFormat is the last format; docs/internals/storage-format.md lists them.
const storageFormat = 8

// at returns the identity with a cluster version, and with the format that keeps out releases which do not check that.
func (id Ident) at(v feature.Version) Ident {
	id.ClusterVersion, id.Format = max(id.ClusterVersion, v), storageFormat
	return id
}

// LoadIdent reads the identity of the store in dir. It is zero for a new store.
func LoadIdent(fs vfs.FS, dir string) (Ident, error) {
	var id Ident
	b, err := readFile(fs, fs.PathJoin(dir, "IDENT"))
	if errors.Is(err, os.ErrNotExist) {
		return id, nil
	}
	if err != nil {
		return id, fmt.Errorf("store identity: %w", err)
	}
	if err := json.Unmarshal(b, &id); err != nil || id.ClusterID == 0 || id.StoreID == 0 {
		return id, fmt.Errorf("store identity in %s is damaged: %q", dir, b)
	}
	if id.Format > storageFormat {
		return id, fmt.Errorf("store in %s has storage format %d of a later release; this release supports formats up to %d",
			dir, id.Format, storageFormat)
	}
	return id, id.ClusterVersion.CheckSupported("the store in " + dir)
}

// save makes the identity durable.
func (id Ident) save(fs vfs.FS, dir string) error {
	b, err := json.Marshal(id)
	if err != nil {
		return err
	}
	if err := replaceFile(fs, fs.PathJoin(dir, "IDENT"), append(b, '\n')); err != nil {
		return fmt.Errorf("store identity: %w", err)
	}
	return nil
}

// checkParts rejects a directory that has a raft log, but lacks what is created before it.
func checkParts(fs vfs.FS, dir string, id Ident) error {
	hasLog, err := hasDatabase(fs, fs.PathJoin(dir, "raft"))
	if err != nil || !hasLog {
		return err
	}
	hasData, err := hasDatabase(fs, fs.PathJoin(dir, "data"))
	if err != nil || hasData && id.StoreID != 0 {
		return err
	}
	return fmt.Errorf("%s lacks IDENT or data: restore the whole directory, or use an empty one to start a new store", dir)
}

// hasDatabase reports whether an engine has been created in dir. A mount point without its disk exists, but has no manifest.
func hasDatabase(fs vfs.FS, dir string) (bool, error) {
	names, err := fs.List(dir)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "MANIFEST-") }), err
}

// AcceptOldCopy marks the store in dir, so that its next start is admitted even if the directory is an older copy. It returns the
// store's id, or 0 if dir has no store.
func AcceptOldCopy(fs vfs.FS, dir string) (store uint64, err error) {
	id, err := LoadIdent(fs, dir)
	if err != nil || id.StoreID == 0 {
		return 0, err
	}
	id.AcceptOld, id.Removed = true, false
	return id.StoreID, id.save(fs, dir)
}
