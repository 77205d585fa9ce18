package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/files/durable"
)

// ident is who a store is, for as long as its directory lives.
type ident struct {
	ClusterID uint64 `json:"cluster_id"`
	StoreID   uint64 `json:"store_id"`
	// API is the version of the data.
	API kvrpcpb.APIVersion `json:"api_version"`
	// Format is that of everything in the directory, see storageFormat; the first release did not write it.
	Format int `json:"format"`
	// AcceptOld is set from AcceptOldCopy until the next admission.
	AcceptOld bool `json:"accept_old_copy,omitempty"`
	// Removed is set once the store has been told that it is no longer a member.
	Removed bool `json:"removed,omitempty"`
}

// storageFormat is what this release writes; it opens all earlier ones. docs/storage-format.md lists them.
const storageFormat = 5

// loadIdent reads the identity of the store in dir; the zero ident if it is a new one.
func loadIdent(dir string) (ident, error) {
	var id ident
	b, err := os.ReadFile(filepath.Join(dir, "IDENT"))
	if errors.Is(err, fs.ErrNotExist) {
		return id, nil
	}
	if err != nil {
		return id, fmt.Errorf("store identity: %w", err)
	}
	if err := json.Unmarshal(b, &id); err != nil || id.ClusterID == 0 || id.StoreID == 0 {
		return id, fmt.Errorf("store identity in %s is damaged: %q", dir, b)
	}
	if id.Format > storageFormat {
		return id, fmt.Errorf("store in %s has storage format %d of a later release; this release supports formats up to %d", dir, id.Format, storageFormat)
	}
	return id, nil
}

// save makes the identity durable.
func (id ident) save(dir string) error {
	b, err := json.Marshal(id)
	if err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(dir, "IDENT"), append(b, '\n')); err != nil {
		return fmt.Errorf("store identity: %w", err)
	}
	return nil
}

// checkParts rejects a directory that has a raft log, but lacks what is created before it.
func checkParts(dir string, id ident) error {
	hasLog, err := hasDatabase(filepath.Join(dir, "raft"))
	if err != nil || !hasLog {
		return err
	}
	hasData, err := hasDatabase(filepath.Join(dir, "data"))
	if err != nil || hasData && id.StoreID != 0 {
		return err
	}
	return fmt.Errorf("%s lacks IDENT or data: restore the whole directory, or use an empty one to start a new store", dir)
}

// hasDatabase reports whether an engine has been created in dir. A mount point without its disk exists, but has no manifest.
func hasDatabase(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), "MANIFEST-") }), err
}
