package engine

import (
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/scree-db/scree/storage"
)

// Snapshot is a frozen view of the whole database. Safe for concurrent use. Holding one keeps old data on disk.
type Snapshot struct {
	e    *Engine
	view *view
	// Damaged is in the chain of errors of reads that meet a damaged table; nil: nothing is.
	Damaged error
}

// NewSnapshot returns a view of everything committed so far. The caller closes it.
func (e *Engine) NewSnapshot() *Snapshot { return &Snapshot{e: e, view: e.views.current(e.db)} }

// Get is Engine.Get on the snapshot.
func (s *Snapshot) Get(cf storage.CF, key []byte) ([]byte, error) {
	value, err := s.get(cf, key)
	if dropped := s.dropped(); dropped != nil && err == nil {
		err = checkDropped(dropped, Range{CF: cf, Start: key, End: successor(key)}, s.Damaged)
	}
	return value, err
}

func (s *Snapshot) get(cf storage.CF, key []byte) ([]byte, error) {
	switch paths := &s.e.fastPaths; {
	case cf == storage.CFLock && paths.enabled(LockPresence) &&
		paths.answered(LockPresence, s.e.presence.absentIn(s.view.number, key)):
		return nil, nil
	case cf == storage.CFDefault && paths.enabled(VersionCache):
		return s.longValue(key)
	}
	return get(s.view.snap, cf, key, s.Damaged)
}

// NewIterator iterates the snapshot. Bounds that are nil are the family's ends.
func (s *Snapshot) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	paths := &s.e.fastPaths
	switch knownLocks := o.CF == storage.CFLock && paths.enabled(LockPresence); {
	case knownLocks && paths.answered(LockPresence, s.e.presence.emptyIn(s.view.number)):
		return emptyIterator{}, nil
	case knownLocks && o.FixedBounds:
		return s.newLockIterator(o)
	case o.CF == storage.CFWrite && o.Prefix && o.MinTS == 0:
		return s.newPointIterator(o), nil
	}
	it, err := s.newIterator(o)
	if err != nil {
		return nil, err
	}
	if o.CF == storage.CFWrite && o.MinTS == 0 && paths.enabled(DeadSpans) {
		it.dead, it.paths = &s.e.dead, paths
	}
	return it, nil
}

// newIterator opens an iterator of Pebble's on the view.
func (s *Snapshot) newIterator(o storage.IterOptions) (*iterator, error) {
	it, err := newIterator(s.view.snap, s.e.cache, o, s.Damaged)
	if err != nil {
		return nil, err
	}
	it.view, it.dropped = s.view.number, s.dropped()
	if err := checkDropped(it.dropped, Range{CF: o.CF, Start: o.Lower, End: o.Upper}, s.Damaged); err != nil {
		return nil, errors.Join(err, it.Close())
	}
	return it, nil
}

// Absent implements storage.Snapshot, for storage.CFLock.
func (s *Snapshot) Absent(cf storage.CF, key []byte) bool { return s.e.Absent(cf, key) }

// Close releases the snapshot. Iterators opened on it stay valid.
func (s *Snapshot) Close() error {
	v := s.view
	s.view = nil
	return v.release()
}

// view is a snapshot of Pebble's that several of ours share.
type view struct {
	snap   *pebble.Snapshot
	number uint64 // views are counted from 1
	refs   atomic.Int64

	commitMap uint64 // see commitMapVersion
}

func (v *view) release() error {
	if v.refs.Add(-1) > 0 {
		return nil
	}
	return v.snap.Close()
}

// views has the newest view, which serves everybody until something is committed: when Pebble's oldest snapshot closes, it
// looks for compactions with the database locked, which for a point read would cost as much again as the read.
//
// A commit ends the newest view before it returns, so no view lacks what was acknowledged before it was asked for. One ended view
// at a time is retained for viewRetention. Those that end meanwhile are not Pebble's oldest, so commits do not look for compactions,
// which also waits for writes of the manifest. No other view stays open without a reader, because it would keep compactions from
// dropping what later commits overwrite.
type views struct {
	// made is the number of the newest view, or of the one that is being made: a change that is visible when made is read is in all
	// later ones.
	made atomic.Uint64

	commitMap commitMapVersion

	log *slog.Logger
	// releasing is held while the retained view is released, so that the database is not closed meanwhile. It is locked before mu.
	releasing sync.Mutex

	mu       sync.Mutex
	newest   *view // holds one reference; nil if there is none
	retained *view // likewise; it is older than newest
}

const viewRetention = 100 * time.Millisecond

// current returns a view of everything committed so far, with a reference for the caller.
func (vs *views) current(db *pebble.DB) *view {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if vs.newest == nil {
		number := vs.made.Add(1) // before the snapshot is taken
		commitMap := vs.commitMap.current.Load()
		if vs.newest = (&view{snap: db.NewSnapshot(), number: number}); commitMap == vs.commitMap.current.Load() {
			vs.newest.commitMap = commitMap
		}
		vs.newest.refs.Store(1)
	}
	vs.newest.refs.Add(1)
	return vs.newest
}

// committed ends the newest view. Call it when a commit is visible, and before it is acknowledged.
func (vs *views) committed() error {
	vs.mu.Lock()
	v := vs.newest
	if vs.newest = nil; v != nil && vs.retained == nil {
		vs.retained, v = v, nil
		time.AfterFunc(viewRetention, func() {
			if err := vs.releaseRetained(); err != nil {
				vs.log.Error("cannot close a snapshot", "err", err)
			}
		})
	}
	vs.mu.Unlock()
	if v == nil {
		return nil
	}
	return v.release()
}

// releaseRetained releases the retained view, if there is one. Call it before work that must drop all overwritten data.
func (vs *views) releaseRetained() error {
	vs.releasing.Lock()
	defer vs.releasing.Unlock()
	vs.mu.Lock()
	v := vs.retained
	vs.retained = nil
	vs.mu.Unlock()
	if v == nil {
		return nil
	}
	return v.release()
}
