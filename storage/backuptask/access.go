package backuptask

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// The objects from which proofs are computed.
const (
	// ManifestName is the manifest of a full backup. Its hash proves that the caller can read the backup.
	ManifestName = "backup.json"
	// TokenName has random bytes, and exists while a backup is written. Its hash proves that the caller has created it.
	TokenName = "backup.token"
)

// proofBytes is the length of the start of an object that a proof covers.
const proofBytes = 64 << 10

// Access lets a store read or write the data files of one backup.
type Access struct {
	// URL is the path or URL of the backup. It may have credentials.
	URL   string `json:"url"`
	Write bool   `json:"write,omitempty"`
	// Proof is the SHA-256 hash of the start of TokenName if Write is set, and otherwise of ManifestName.
	Proof []byte `json:"proof"`
	// Key is the key of the task's file if the backup is encrypted.
	Key *objectstore.ObjectKey `json:"key,omitempty"`
}

// NewAccess returns the Access to a backup. For writing, it creates TokenName, which the caller must delete.
func NewAccess(ctx context.Context, location *objectstore.Shared, write, credentials bool) (*Access, error) {
	a := &Access{URL: location.URL(credentials), Write: write}
	if !write {
		var err error
		a.Proof, err = hashOf(ctx, location.Plain, ManifestName)
		return a, err
	}
	token := []byte(rand.Text())
	sum := sha256.Sum256(token)
	a.Proof = sum[:]
	return a, location.Plain.Put(ctx, TokenName, func(w io.Writer) error {
		_, err := w.Write(token)
		return err
	})
}

func hashOf(ctx context.Context, location objectstore.Store, name string) ([]byte, error) {
	in, err := location.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, io.LimitReader(in, proofBytes))
	return hash.Sum(nil), errors.Join(err, in.Close())
}

// Locations says which backup locations a store may access. The zero value allows no directory.
type Locations struct {
	// Dir is the directory below which backups may be, or empty.
	Dir string
	S3  objectstore.Policy
}

// open returns the location of a, without encryption, if l allows it and the proof holds.
func (l Locations) open(ctx context.Context, a *Access) (objectstore.Store, error) {
	location, err := l.S3.Open(a.URL)
	if errors.Is(err, objectstore.ErrEndpoint) {
		return nil, fmt.Errorf("S3 %w; see its security.s3-endpoints", err)
	}
	if err != nil {
		return nil, err
	}
	if path := location.String(); !objectstore.IsURL(path) && !l.contains(path) {
		return nil, fmt.Errorf("%s is not below its secure-file-priv", path)
	}
	name := ManifestName
	if a.Write {
		name = TokenName
	}
	sum, err := hashOf(ctx, location, name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && subtle.ConstantTimeCompare(sum, a.Proof) == 0 {
		return nil, fmt.Errorf("%s is not shared with it", location)
	}
	return location, err
}

// contains reports whether an absolute path is below l.Dir. As in a gateway, the operator's symbolic links there are followed.
func (l Locations) contains(path string) bool {
	dir, err := filepath.Abs(l.Dir)
	if l.Dir == "" || err != nil {
		return false
	}
	inside, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(inside)
}
