package kvclient

import (
	"context"
	"encoding/binary"
)

// flushReferences moves a map of references to runs. A key has the parent, the child, the parent's length and Exact.
func (s *spill) flushReferences(references *map[string]Reference, runs *sortedRuns) error {
	keys := make([][]byte, 0, len(*references))
	for id, r := range *references {
		key := append(binary.BigEndian.AppendUint32(append(make([]byte, 0, len(id)+5), id...), uint32(len(r.Parent))), 0)
		if r.Exact {
			key[len(key)-1] = 1
		}
		keys = append(keys, key)
	}
	*references = nil
	return runs.addKeys(s.spillFiles, keys)
}

// findOrphan is check.findOrphan for the references in runs.
func (s *spill) findOrphan(ctx context.Context, runs sortedRuns, check referenceCheck) (orphan []byte, err error) {
	searching := func(*record) bool { return orphan == nil }
	err = runs.seek(KeyRange{}, false, false).eachKeys(s.chunkBytes()/4+1, searching, func(keys [][]byte) (err error) {
		references := make(map[string]Reference, len(keys))
		for _, key := range keys {
			id, tail := key[:len(key)-5], key[len(key)-5:]
			split := binary.BigEndian.Uint32(tail)
			references[string(id)] = Reference{Parent: id[:split:split], Child: id[split:], Exact: tail[4] == 1}
		}
		orphan, err = check.findOrphan(ctx, references)
		return err
	})
	return orphan, err
}

// flushGuards moves the keys of guard locks to a table. The primary stays, so that releasing it never depends on a file.
func (s *spill) flushGuards() error {
	g := s.t.guard
	if g == nil {
		return nil
	}
	var keys [][]byte
	for key := range g.keys {
		if key != string(g.primary) {
			keys = append(keys, []byte(key))
		}
	}
	if err := s.guards.addKeys(s.spillFiles, keys); err != nil {
		return err
	}
	for _, key := range keys {
		delete(g.keys, string(key))
	}
	return nil
}

// guarded reports whether key is among the guard locks in tables. s may be nil.
func (s *spill) guarded(key []byte) bool {
	if s == nil {
		return false
	}
	_, found, err := s.guards.get(key)
	return s.fail(err) == nil && found
}
