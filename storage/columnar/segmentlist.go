package columnar

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/mvcc"
)

// Segments survive restarts and crashes through the segment list, a manifest file that Open reads. Save writes the list after
// segments have been added or dropped, and Close always writes it.
//
// A restored segment may be old. A plan finds the versions committed since then in the usual way, but it cannot find records that
// have been physically removed. So before the removal of a record that a listed segment depends on becomes visible, Erasing durably
// deletes the list. The next Save writes a list without those segments.
//
// The list may lag behind the store. Open drops listed segments whose files are missing, and deletes files that are not listed. If
// the list is missing or corrupt, Open deletes all files. Earlier releases delete the list when they open the store, and write one
// only on a clean shutdown.
//
// The file consists of a CRC-32C of the rest, listFormat, and a keptStore in gob encoding.
const (
	listName     = "segments" + fileSuffix
	listTempName = "segments-next" + fileSuffix // temporary name while the list is written
	// listFormat changes with the format of the list or of blocks, and whenever equal column keys no longer imply equal values.
	listFormat     = 3
	listHeaderSize = 8 // bytes before the gob
)

// listState tracks the segment list on disk. Store.mu guards all fields except writing.
type listState struct {
	writing      sync.Mutex   // held while the file is written or deleted; acquired before Store.mu
	dependencies []dependency // of the segments in the file and in the one being written
	stale        bool         // the file being written is stale and must not take effect
	changes      uint64       // counts changes to the store's segments
	written      uint64       // value of changes that the file reflects
	seen         uint64       // value of changes at the last call of Save
}

// dependency is the range and timestamp of a segment. The segment is valid only while no record in that range that is newer than ts
// has been removed.
type dependency struct {
	start, end []byte // encoded
	ts         uint64
}

// keptStore is the content of the segment list. The names of the kept* types and of their fields are written to the file.
type keptStore struct {
	Files    uint64 // number of file names allocated
	Segments []keptSegment
}

type keptSegment struct {
	From, To    []byte
	BuiltAt, TS uint64
	Blocks      []keptRows
	Columns     []keptColumn
}

type keptColumn struct {
	Key    ColumnKey
	Kind   column.Kind
	Name   string // without the directory
	Bytes  int64
	Blocks []keptBlock
}

// keptRows holds the sampled keys (marks) of a block and its row count.
type keptRows struct {
	Keys [][]byte
	Rows int32
}

// keptBlock is the stored form of a blockPlace.
type keptBlock struct {
	Offset        int64
	Length, Nulls int32
	Bounded, Open bool
	Min, Max      []byte
}

// Save writes the segment list if it is out of date and the segments have not changed since the previous call. Call it
// periodically.
func (s *Store) Save() {
	s.list.writing.Lock()
	defer s.list.writing.Unlock()
	s.mu.Lock()
	stable := s.list.seen == s.list.changes
	s.list.seen = s.list.changes
	if s.closed || !stable || s.list.written == s.list.changes {
		s.mu.Unlock()
		return
	}
	list, changes := s.captureList(), s.list.changes
	s.mu.Unlock()
	if err := s.writeList(list, changes); err != nil {
		s.log.Warn("cannot keep columnar segments", "err", err)
	}
}

// captureList returns the list of the current segments and registers their dependencies. The caller holds s.mu.
func (s *Store) captureList() keptStore {
	list := keptStore{Files: s.files}
	s.list.stale = false
	for _, g := range s.segments {
		list.Segments = append(list.Segments, g.listEntry(s.opts.FS))
		s.list.dependencies = append(s.list.dependencies, dependency{g.start, g.end, g.ts})
	}
	return list
}

// writeList atomically replaces the list file, unless a record that the new list depends on has been removed in the meantime.
func (s *Store) writeList(list keptStore, changes uint64) error {
	body := bytes.NewBuffer(make([]byte, listHeaderSize))
	if err := gob.NewEncoder(body).Encode(list); err != nil {
		return err
	}
	text := body.Bytes()
	binary.LittleEndian.PutUint32(text[4:], listFormat)
	binary.LittleEndian.PutUint32(text, crc32.Checksum(text[4:], castagnoli))
	next := s.opts.FS.PathJoin(s.opts.Dir, listTempName)
	f, err := s.opts.FS.Create(next, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil || s.listIsStale() {
		return errors.Join(err, s.opts.FS.Remove(next))
	}
	if err := errors.Join(s.opts.FS.Rename(next, s.listPath()), s.syncDir()); err != nil {
		return errors.Join(err, s.removeList())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.list.stale {
		s.list.dependencies = slices.Clone(s.list.dependencies[len(s.list.dependencies)-len(list.Segments):])
	}
	s.list.written = changes
	return nil
}

// listIsStale reports whether the list being written has been invalidated. If Erasing invalidates it after this check, Erasing
// waits for the write and then deletes the file.
func (s *Store) listIsStale() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.list.stale
}

// invalidate reports whether a listed segment depends on a record that r removes. If so, it marks the list as stale, and the caller
// must delete the file.
func (l *listState) invalidate(r *removed) bool {
	for _, g := range l.dependencies {
		if g.ts < r.ts && overlaps(g.start, g.end, r.start, r.end) {
			l.dependencies, l.stale = nil, true
			l.changes++
			return true
		}
	}
	return false
}

// removeList durably deletes the list file.
func (s *Store) removeList() error {
	err := s.opts.FS.Remove(s.listPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, s.syncDir())
}

func (s *Store) listPath() string { return s.opts.FS.PathJoin(s.opts.Dir, listName) }

func (s *Store) syncDir() error {
	dir, err := s.opts.FS.OpenDir(s.opts.Dir)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (g *segment) listEntry(files vfs.FS) keptSegment {
	out := keptSegment{From: g.from, To: g.to, BuiltAt: g.builtAt, TS: g.ts}
	for i, rows := range g.rows.sizes {
		until := g.rows.len()
		if i+1 < len(g.rows.first) {
			until = int(g.rows.first[i+1])
		}
		block := keptRows{Rows: rows}
		for mark := int(g.rows.first[i]); mark < until; mark++ {
			block.Keys = append(block.Keys, g.rows.keys.At(mark))
		}
		out.Blocks = append(out.Blocks, block)
	}
	for key, f := range g.columns {
		c := keptColumn{Key: key, Kind: f.kind, Name: files.PathBase(f.name), Bytes: f.bytes}
		for _, b := range f.blocks {
			z := &b.zone
			c.Blocks = append(c.Blocks, keptBlock{Offset: b.offset, Length: b.length, Nulls: z.nulls, Bounded: z.bounded, Open: z.open,
				Min: z.min.encode(), Max: z.max.encode()})
		}
		out.Columns = append(out.Columns, c)
	}
	return out
}

// encode returns the bound's length followed by its bytes.
func (b *zoneBound) encode() []byte { return append([]byte{b.length}, b.bytes[:]...) }

func (b *zoneBound) decode(encoded []byte) bool {
	if len(encoded) != 1+zoneBytes || encoded[0] > zoneBytes {
		return false
	}
	b.length = encoded[0]
	copy(b.bytes[:], encoded[1:])
	return true
}

// restore loads the segments in the list and deletes all other segment files.
func (s *Store) restore() error {
	list, err := s.readList()
	if err != nil {
		return err
	}
	s.files = list.Files
	ours := map[string]bool{listName: true}
	for i := range list.Segments {
		g, err := s.openSegment(&list.Segments[i])
		if err != nil {
			s.log.Info("cannot restore a columnar segment; dropped it", "err", err)
			s.list.changes++
			continue
		}
		s.insert(g)
		s.list.dependencies = append(s.list.dependencies, dependency{g.start, g.end, g.ts})
		s.disk += g.bytes
		for _, f := range g.columns {
			ours[s.opts.FS.PathBase(f.name)] = true
		}
	}
	names, err := s.opts.FS.List(s.opts.Dir)
	for _, name := range names {
		if strings.HasSuffix(name, fileSuffix) && !ours[name] {
			err = errors.Join(err, s.opts.FS.Remove(s.opts.FS.PathJoin(s.opts.Dir, name)))
		}
	}
	return err
}

// readList reads the segment list. It returns an empty list if the file is missing. If the file is corrupt or Options.Discard is
// set, it deletes the file and returns an empty list.
func (s *Store) readList() (list keptStore, err error) {
	f, err := s.opts.FS.Open(s.listPath())
	if errors.Is(err, fs.ErrNotExist) {
		return list, nil
	}
	if err != nil {
		return list, err
	}
	text, err := io.ReadAll(f)
	if err = errors.Join(err, f.Close()); err == nil {
		list, err = parseList(text)
	}
	if err == nil && !s.opts.Discard {
		return list, nil
	}
	if err != nil {
		s.log.Warn("cannot read the list of columnar segments; dropped all segments", "err", err)
	}
	return keptStore{}, s.removeList()
}

func parseList(text []byte) (list keptStore, err error) {
	switch {
	case len(text) < listHeaderSize || crc32.Checksum(text[4:], castagnoli) != binary.LittleEndian.Uint32(text):
		return list, fmt.Errorf("%w: list of segments", ErrDamaged)
	case binary.LittleEndian.Uint32(text[4:]) != listFormat:
		return list, fmt.Errorf("segments have format %d, not %d", binary.LittleEndian.Uint32(text[4:]), listFormat)
	}
	err = gob.NewDecoder(bytes.NewReader(text[listHeaderSize:])).Decode(&list)
	return list, err
}

// openSegment opens the files of a listed segment. It does not verify the blocks: each has a checksum that is checked when the
// block is read.
func (s *Store) openSegment(k *keptSegment) (*segment, error) {
	g := &segment{
		from: k.From, to: k.To, start: mvcc.EncodeKey(k.From), end: mvcc.EncodeKey(k.To), builtAt: k.BuiltAt, ts: k.TS,
		columns: map[ColumnKey]*columnFile{}, refs: 1,
	}
	for _, b := range k.Blocks {
		g.rows.add(int(b.Rows), b.Keys...)
	}
	for i := range k.Columns {
		f, err := s.openListedColumn(&k.Columns[i], len(k.Blocks))
		if err != nil {
			for _, opened := range g.columns {
				err = errors.Join(err, opened.file.Close())
			}
			return nil, err
		}
		g.columns[k.Columns[i].Key] = f
		g.bytes += f.bytes
	}
	return g, nil
}

func (s *Store) openListedColumn(k *keptColumn, blocks int) (*columnFile, error) {
	f := &columnFile{kind: k.Kind, name: s.opts.FS.PathJoin(s.opts.Dir, k.Name), bytes: k.Bytes, slots: make([]slot, blocks)}
	for _, b := range k.Blocks {
		at := blockPlace{offset: b.Offset, length: b.Length, zone: zone{nulls: b.Nulls, bounded: b.Bounded, open: b.Open}}
		if !at.zone.min.decode(b.Min) || !at.zone.max.decode(b.Max) {
			return nil, fmt.Errorf("%w: bounds of %s", ErrDamaged, f.name)
		}
		f.blocks = append(f.blocks, at)
	}
	var err error
	if f.file, err = s.opts.FS.Open(f.name); err != nil {
		return nil, err
	}
	info, err := f.file.Stat()
	if err == nil && (info.Size() < k.Bytes || len(f.blocks) != blocks) { // an encrypted file is larger than its content
		err = fmt.Errorf("%w: %s has %d bytes, not %d", ErrDamaged, f.name, info.Size(), k.Bytes)
	}
	if err != nil {
		return nil, errors.Join(err, f.file.Close())
	}
	return f, nil
}
