package executor

import (
	"math"

	"github.com/scree-db/scree/executor/spill"
)

// SeenKeys remembers byte strings, for an operator that removes duplicates while it streams. When memory is tight, the keys move to
// a file, and only about two bytes of each stay in memory.
type SeenKeys struct {
	recent           map[string]struct{}
	files            []*spill.Keys
	bytes, fileBytes int64 // in memory: all, and those of the files
	account
}

const (
	// keyOverhead is the approximate size of a map entry, without the bytes of its key.
	keyOverhead = 48
	// keyFileShare is the least part of the query's memory, 1/8, that goes to one file. Each search asks all files.
	keyFileShare = 8
)

// NewSeenKeys makes an empty set. The caller must close it.
func NewSeenKeys(env *Env) *SeenKeys {
	return &SeenKeys{recent: map[string]struct{}{}, account: newAccount(env)}
}

// Add adds a copy of key, and reports whether it is new.
func (s *SeenKeys) Add(key []byte) (isNew bool, err error) {
	if _, ok := s.recent[string(key)]; ok {
		return false, nil
	}
	if len(s.files) > 0 {
		hash := spill.HashKey(key)
		for _, f := range s.files {
			if found, err := f.Has(key, hash); found || err != nil {
				return false, err
			}
		}
	}
	s.recent[string(key)] = struct{}{}
	s.bytes += int64(len(key)) + keyOverhead
	forced := s.spillIn == 1
	tight, err := s.resize(s.bytes)
	if tight && (forced || s.held < s.bytes || s.bytes-s.fileBytes >= s.memory.Share(keyFileShare, math.MaxInt64)) {
		err = s.spill()
	}
	return true, err
}

func (s *SeenKeys) spill() error {
	f, err := s.dir.WriteKeys(s.recent)
	if err != nil {
		return err
	}
	s.files, s.recent = append(s.files, f), map[string]struct{}{}
	s.fileBytes += f.Bytes()
	s.bytes = s.fileBytes
	return s.set(s.bytes)
}

// Close releases the memory and removes the files. It does nothing if s is nil.
func (s *SeenKeys) Close() error {
	if s == nil {
		return nil
	}
	s.account.close()
	files := s.files
	s.files = nil
	return releaseAll(files, (*spill.Keys).Remove)
}
