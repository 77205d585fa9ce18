package pd

import (
	"context"
	"fmt"
	"strings"

	"github.com/scree-db/scree/storage/engine/encryption"
)

// encryptedState encrypts region records in etcd, because region boundaries are row and index keys and so contain user data.
// Everything else in a State consists of numbers, addresses and keyspace names, and stays in plaintext.
//
// Each process has its own keys. Records that a previous leader encrypted are therefore deleted, and the stores report those
// regions again.
type encryptedState struct {
	State
	keys    *encryption.Keyring
	encrypt bool // whether Save encrypts; Load accepts both forms
}

// encryptedNote is appended to the stored cluster ID, which is read first. A process that cannot decrypt the regions fails to parse
// the ID, and shows this text in its error.
const encryptedNote = " (encrypted: this needs key.dict, and a release with encryption at rest)"

func encrypts(keys *encryption.Keyring) bool { return keys != nil && keys.Status().DataKey != "" }

// newEncryptedState wraps a State, and rewrites the stored records that do not match the current encryption setting.
func newEncryptedState(ctx context.Context, s State, keys *encryption.Keyring) (State, error) {
	if keys == nil {
		return s, nil
	}
	e := encryptedState{s, keys, encrypts(keys)}
	for _, prefix := range []string{keyClusterID, keyRegions} {
		if err := e.rewrite(ctx, prefix); err != nil {
			return nil, err
		}
	}
	return e, nil
}

func (s encryptedState) rewrite(ctx context.Context, prefix string) error {
	stored, err := s.State.Load(ctx, prefix)
	if err != nil {
		return err
	}
	var stale []Pair
	for _, p := range stored {
		plain, err := s.decode(p)
		switch {
		case err != nil:
			stale = append(stale, Pair{Key: p.Key})
		case isEncrypted(p) != s.encrypt:
			stale = append(stale, plain)
		}
	}
	for len(stale) > 0 {
		n := min(len(stale), saveMax)
		if err := s.Save(ctx, stale[:n]...); err != nil {
			return err
		}
		stale = stale[n:]
	}
	return nil
}

func isEncrypted(p Pair) bool {
	if p.Key == keyClusterID {
		return strings.HasSuffix(string(p.Value), encryptedNote)
	}
	return encryption.IsValue(p.Value)
}

func (s encryptedState) decode(p Pair) (Pair, error) {
	if p.Key == keyClusterID {
		return Pair{p.Key, []byte(strings.TrimSuffix(string(p.Value), encryptedNote))}, nil
	}
	plain, err := s.keys.OpenValue(p.Key, p.Value)
	if err != nil {
		return p, fmt.Errorf("stored %s: %w", p.Key, err)
	}
	return Pair{p.Key, plain}, nil
}

func (s encryptedState) encode(p Pair) (Pair, error) {
	switch {
	case p.Value == nil || !s.encrypt:
	case p.Key == keyClusterID:
		return Pair{p.Key, append(p.Value[:len(p.Value):len(p.Value)], encryptedNote...)}, nil
	case strings.HasPrefix(p.Key, keyRegions):
		sealed, err := s.keys.Value(p.Key, p.Value)
		if err != nil {
			return p, fmt.Errorf("encrypt %s: %w", p.Key, err)
		}
		return Pair{p.Key, sealed}, nil
	}
	return p, nil
}

// Load implements State.
func (s encryptedState) Load(ctx context.Context, prefix string) ([]Pair, error) {
	pairs, err := s.State.Load(ctx, prefix)
	if err != nil {
		return nil, err
	}
	for i, p := range pairs {
		if pairs[i], err = s.decode(p); err != nil {
			return nil, err
		}
	}
	return pairs, nil
}

// Save implements State.
func (s encryptedState) Save(ctx context.Context, pairs ...Pair) error {
	out := make([]Pair, len(pairs))
	for i, p := range pairs {
		var err error
		if out[i], err = s.encode(p); err != nil {
			return err
		}
	}
	return s.State.Save(ctx, out...)
}
