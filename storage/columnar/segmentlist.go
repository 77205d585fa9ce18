package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sort"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Bases survive restarts and crashes through the segment list, a manifest that Open reads. Deltas are not stored, because the row
// store has their content.
//
// The list may lag behind the store. Open drops listed segments whose files are missing, and deletes files that are not listed. If
// the list is missing, corrupt or of an unknown format, Open deletes all files.
//
// A crash costs no more than a restart, because the list on disk is valid at all times. A listed base is the snapshot at its
// timestamp T, and the row store has all records above T, unless the entry's CollectedTS is above T. These events could break that:
//
//	a record above T is removed (garbage collection)     Erasing first saves a list that says so, once for each base
//	a range is erased (raft snapshot, removed or         Erasing first saves a list without the range
//	salvaged replica, range deletion)
//	a version at or below T is ingested                  Applied saves a list without the segment; raft repeats the
//	                                                     ingestion after a crash until Applied has returned
//	versions from above T move to T or below             Expiring first saves a list without the segment
//	an unsafe recovery discards a commit of a base       Options.Sync precedes the list, so raft notices and erases the replica
//
// Commits add records above T. Splits and merges of regions change no records. The row store may lose its unflushed changes in a
// crash, but a segment is attached from a linearizable snapshot, and so only after raft has applied them again.
const (
	listName     = "segments" + fileSuffix
	listTempName = "segments-next" + fileSuffix // temporary name while the list is written
)

// listState tracks the segment list on disk. Store.mu guards all fields but writing.
type listState struct {
	writing sync.Mutex // held while the file is written; acquired before Store.mu
	changes uint64     // counts changes to the set of live segments
	written uint64     // value of changes that the file reflects
	// builds counts the builds that have installed segments. synced is its value before the last Options.Sync; writing guards it.
	builds, synced uint64
	// intact has the intact ranges of the file, and pending those of the list that is being written. Their segments may have been
	// dropped or replaced since.
	intact, pending intactRanges
}

// intactRanges are the ranges of listed segments in which the row store has lost no record above the base. They are ascending and
// disjoint.
type intactRanges []intactRange

type intactRange struct {
	lower, upper []byte
	ts           uint64 // of the base
}

// covers reports whether the ranges promise that the record of an encoded key at ts is not removed.
func (r intactRanges) covers(key []byte, ts uint64) bool {
	i := sort.Search(len(r), func(i int) bool { return bytes.Compare(key, r[i].upper) < 0 })
	return i < len(r) && ts > r[i].ts && bytes.Compare(r[i].lower, key) <= 0
}

// segmentList is the content of the list. It is stored with marshal, which writes the names of its types and fields.
type segmentList struct {
	Files    uint64 // number of file names allocated
	Segments []listedSegment
}

type listedSegment struct {
	Start, End      []byte
	TS, CollectedTS uint64
	Clipped         bool
	SmallRows       int
	Files           []listedFile
	Removed         []ColumnKey // columns of the files that the segment has given up
	Indexes         []listedIndex
}

type listedFile struct {
	Name          string // without the directory
	Footer, Bytes int64
}

// Save writes the segment list if it is out of date, and deletes it if that fails. Call it periodically.
func (s *Store) Save() {
	s.list.writing.Lock()
	defer s.list.writing.Unlock()
	s.mu.Lock()
	if s.closed || s.list.written == s.list.changes {
		s.mu.Unlock()
		return
	}
	s.mu.Unlock()
	if err := s.replaceList(); err != nil {
		s.log.Error("cannot save or delete the list of columnar segments; delete its directory before the next start", "err", err)
	}
}

// replaceList writes the list, or else deletes it. It fails if the previous list may still be on disk.
func (s *Store) replaceList() error {
	s.mu.Lock()
	list, changes, builds := s.captureList(), s.list.changes, s.list.builds
	s.list.pending = s.intactRanges()
	s.mu.Unlock()
	err := s.syncAndWrite(list, builds)
	if err != nil {
		s.log.Warn("cannot save the list of columnar segments", "err", err)
		if err := s.removeList(); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.list.intact = nil; err == nil {
		s.list.intact, s.list.written = s.list.pending, changes
	}
	s.list.pending = nil
	return nil
}

func (s *Store) intactRanges() (r intactRanges) {
	for _, g := range s.segments {
		if g.collectedTS <= g.ts {
			r = append(r, intactRange{g.lower, g.upper, g.ts})
		}
	}
	return r
}

// saveFinal closes the store and writes the list for the last time. The listed files are no longer deleted.
func (s *Store) saveFinal() {
	s.list.writing.Lock()
	defer s.list.writing.Unlock()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	list, builds := s.captureList(), s.list.builds
	s.closed = true
	for _, g := range s.segments {
		for _, f := range g.files {
			f.kept = true
		}
	}
	s.mu.Unlock()
	if err := s.syncAndWrite(list, builds); err != nil {
		s.log.Warn("cannot save the list of columnar segments", "err", err)
	}
}

func (s *Store) captureList() segmentList {
	list := segmentList{Files: s.files}
	for _, g := range s.segments {
		entry := listedSegment{
			Start: g.start, End: g.end, TS: g.ts, CollectedTS: g.collectedTS, Clipped: g.clipped, SmallRows: g.smallRows,
			Indexes: s.listIndexes(g),
		}
		for _, f := range g.files {
			entry.Files = append(entry.Files, listedFile{Name: s.opts.FS.PathBase(f.name), Footer: f.footer, Bytes: f.bytes})
			for _, c := range f.columns {
				if c != g.keys && g.columns[c.key] == nil {
					entry.Removed = append(entry.Removed, c.key)
				}
			}
		}
		list.Segments = append(list.Segments, entry)
	}
	return list
}

// syncAndWrite writes a list that was captured after the given number of builds.
func (s *Store) syncAndWrite(list segmentList, builds uint64) error {
	if s.opts.Sync != nil && builds != s.list.synced {
		if err := s.opts.Sync(); err != nil {
			return err
		}
	}
	s.list.synced = builds
	return s.writeList(list)
}

// writeList atomically replaces the list file.
func (s *Store) writeList(list segmentList) error {
	raw, err := marshal(list)
	if err != nil {
		return err
	}
	next := s.path(listTempName)
	f, err := s.opts.FS.Create(next, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(raw)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, s.opts.FS.Remove(next))
	}
	return errors.Join(s.opts.FS.Rename(next, s.path(listName)), s.syncDir())
}

// removeList durably deletes the list file.
func (s *Store) removeList() error {
	err := s.opts.FS.Remove(s.path(listName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, s.syncDir())
}

func (s *Store) path(name string) string { return s.opts.FS.PathJoin(s.opts.Dir, name) }

func (s *Store) syncDir() error {
	dir, err := s.opts.FS.OpenDir(s.opts.Dir)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// restore loads the listed segments and deletes all other files.
func (s *Store) restore() error {
	list, err := s.readList()
	if err != nil {
		return err
	}
	s.files = list.Files
	r := restorer{s: s, files: map[string]*segmentFile{}, indexes: map[*segmentFile]*blockIndex{}}
	for i := range list.Segments {
		g, err := r.openSegment(&list.Segments[i])
		if err != nil {
			s.log.Info("cannot restore a columnar segment; dropped it", "err", err)
			continue
		}
		s.insert(g)
		r.openIndexes(g, list.Segments[i].Indexes)
	}
	if err := r.removeUnused(); err != nil || len(list.Segments) == 0 {
		return err
	}
	return s.replaceList() // the old one may have segments that were dropped above, for which Erasing would not save it
}

// readList returns an empty list if the file is missing. If the file is unusable or Options.Discard is set, it also deletes it.
func (s *Store) readList() (list segmentList, err error) {
	f, err := s.opts.FS.Open(s.path(listName))
	if errors.Is(err, fs.ErrNotExist) {
		return list, nil
	}
	if err != nil {
		return list, err
	}
	raw, err := io.ReadAll(f)
	if err = errors.Join(err, f.Close()); err == nil {
		err = unmarshal(raw, &list)
	}
	if err == nil && !s.opts.Discard {
		return list, nil
	}
	if err != nil {
		s.log.Warn("cannot read the list of columnar segments; they will be built again", "err", err)
	}
	return segmentList{}, s.removeList()
}

// restorer opens each file once, although the parts of a cut segment share it.
type restorer struct {
	s       *Store
	files   map[string]*segmentFile
	indexes map[*segmentFile]*blockIndex
}

// openSegment opens the files of a listed segment. Blocks are verified when they are read.
func (r *restorer) openSegment(l *listedSegment) (*segment, error) {
	g := &segment{
		keyRange: newKeyRange(l.Start, l.End), base: base{ts: l.TS, smallRows: l.SmallRows},
		clipped: l.Clipped, collectedTS: l.CollectedTS,
	}
	for _, listed := range l.Files {
		f, err := r.openFile(listed)
		if err != nil {
			return nil, err
		}
		if g.addFile(f); g.blocks == nil {
			g.blocks = r.indexes[f]
		}
		if r.indexes[f].total != g.blocks.total || len(r.indexes[f].Blocks) != len(g.blocks.Blocks) {
			return nil, fmt.Errorf("%w: %s has other rows than its segment", ErrDamaged, f.name)
		}
	}
	for _, key := range l.Removed {
		g.removeColumn(key)
	}
	if g.keys == nil || bytes.Compare(g.start, g.end) >= 0 || len(r.s.between(g.lower, g.upper)) > 0 {
		return nil, fmt.Errorf("%w: entry of the segment list", ErrDamaged)
	}
	return g, nil
}

func (r *restorer) openFile(l listedFile) (f *segmentFile, err error) {
	if f := r.files[l.Name]; f != nil {
		return f, nil
	}
	f = &segmentFile{name: r.s.path(l.Name), footer: l.Footer, bytes: l.Bytes}
	if f.file, err = r.s.opts.FS.Open(f.name); err != nil {
		return nil, err
	}
	if r.indexes[f], err = f.readFooter(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", f.name, err), f.file.Close())
	}
	f.divide(r.s.opts.CacheMax)
	r.files[l.Name] = f
	return f, nil
}

func (f *segmentFile) readFooter() (*blockIndex, error) {
	info, err := f.file.Stat()
	if err != nil {
		return nil, err
	}
	if f.footer < 0 || f.footer > f.bytes || info.Size() < f.bytes { // an encrypted file is larger than its content
		return nil, fmt.Errorf("%w: %d bytes instead of %d", ErrDamaged, info.Size(), f.bytes)
	}
	raw := make([]byte, f.bytes-f.footer)
	if err := f.readAt(raw, f.footer); err != nil {
		return nil, err
	}
	return f.unmarshalFooter(raw)
}

func (r *restorer) removeUnused() error {
	names, err := r.s.opts.FS.List(r.s.opts.Dir)
	for _, name := range names {
		switch f := r.files[name]; {
		case f != nil && f.refs == 0:
			err = errors.Join(err, f.discard(r.s.opts.FS))
		case f == nil && name != listName && strings.HasSuffix(name, fileSuffix):
			err = errors.Join(err, r.s.opts.FS.Remove(r.s.path(name)))
		}
	}
	return err
}
