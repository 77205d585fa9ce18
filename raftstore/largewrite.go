package raftstore

import (
	"bytes"

	"github.com/scree-db/scree/storage"
)

// This file decides which part of a large write is replicated as SSTables. The leader builds them once, and no replica inserts
// their keys into a memtable or flushes them. The locks of a large prewrite overlap nothing, so their SSTable is never compacted:
// the commit deletes it with a range tombstone.

// overlapFactor bounds the existing data that an SSTable may span, as a multiple of its size. Compacting it then costs at most that
// factor. Sparser changes are cheaper to collect in the memtable first.
const overlapFactor = 8

// familyPuts describes the changes of a write in one column family.
type familyPuts struct {
	first, last []byte
	bytes       int
	unsorted    bool // there is a deletion, or the keys do not ascend
	// The puts above after go into an SSTable, if selected is set.
	selected bool
	after    []byte
}

// tableFamilies are the column families that can be ingested. Long values come first, because observers need them for the records.
var tableFamilies = [...]storage.CF{storage.CFDefault, storage.CFLock, storage.CFWrite}

// extractTables moves puts of a large write into SSTables, and returns them with the remaining changes. If too few bytes qualify,
// it returns nil and mods.
//
// The SSTables may become visible before the rest of the write. For a one-phase commit, the transaction blocks reads at its
// timestamp until the whole write is applied (txn.Concurrency). In two phases, its locks are removed after its records have
// appeared, and count for no reader before their long values are there, because the transaction cannot commit until then. That
// holds for prepared versions too, whose span an earlier write has added.
func (ig *ingester) extractTables(mods []storage.Modify, size int) (*Tables, []storage.Modify) {
	if size < ig.cfg.TableBytesMin {
		return nil, mods
	}
	families, ok := describePuts(mods)
	if !ok {
		return nil, mods
	}
	for cf, f := range families {
		if err := ig.selectPuts(cf, f); err != nil {
			return nil, mods // a later read reports the error
		}
	}
	inTable := func(m *storage.Modify) bool {
		f := families[m.CF]
		return f != nil && f.selected && bytes.Compare(m.Key, f.after) > 0
	}
	selected := 0
	for i := range mods {
		if m := &mods[i]; inTable(m) {
			selected += len(m.Key) + len(m.Value)
		}
	}
	if selected < ig.cfg.TableBytesMin {
		return nil, mods
	}
	t, rest, err := ig.buildTables(mods, inTable)
	if err != nil {
		ig.log.Warn("cannot build an SSTable from a write", "err", err)
		return nil, mods
	}
	return t, rest
}

// describePuts returns the families of tableFamilies that a write changes. ok is false if it deletes a range, or if its changes of
// records or long values are not ascending puts.
func describePuts(mods []storage.Modify) (families map[storage.CF]*familyPuts, ok bool) {
	var all [len(tableFamilies)]familyPuts
	for i := range mods {
		m := &mods[i]
		if m.Op == storage.OpDeleteRange {
			return nil, false
		}
		for n, cf := range tableFamilies {
			if m.CF == cf {
				all[n].add(m)
			}
		}
	}
	families = make(map[storage.CF]*familyPuts)
	for n, cf := range tableFamilies {
		switch f := &all[n]; {
		case f.unsorted && cf != storage.CFLock:
			return nil, false
		case !f.unsorted && f.first != nil:
			families[cf] = f
		}
	}
	return families, true
}

func (f *familyPuts) add(m *storage.Modify) {
	f.unsorted = f.unsorted || m.Op != storage.OpPut || bytes.Compare(f.last, m.Key) >= 0
	if f.first == nil {
		f.first = m.Key
	}
	f.last, f.bytes = m.Key, f.bytes+len(m.Key)+len(m.Value)
}

// selectPuts selects all puts of a family if they are dense, and otherwise those beyond the existing keys of their span, as in a
// load of ascending rows with random index keys. Such an SSTable goes directly to the bottom level.
func (ig *ingester) selectPuts(cf storage.CF, f *familyPuts) error {
	existing, err := ig.data.ApproximateBytes(cf, f.first, f.last)
	if err != nil {
		return err
	}
	if f.selected = true; existing > overlapFactor*uint64(f.bytes) {
		f.after, err = ig.data.Last(cf, f.first, f.last)
	}
	return err
}

func (ig *ingester) buildTables(mods []storage.Modify, inTable func(*storage.Modify) bool) (*Tables, []storage.Modify, error) {
	w := ig.NewTableWriter()
	defer w.Abort()
	for _, cf := range tableFamilies {
		for i := range mods {
			if m := &mods[i]; m.CF == cf && inTable(m) {
				if err := w.Put(cf, m.Key, m.Value); err != nil {
					return nil, nil, err
				}
			}
		}
	}
	var rest []storage.Modify
	for i := range mods {
		if !inTable(&mods[i]) {
			rest = append(rest, mods[i])
		}
	}
	t, err := w.Finish()
	return t, rest, err
}
