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

// A store leaves its segments to the next one, however it ends: a list of them is on disk, which Open reads. Save writes it after segments have come or
// gone, and Close in any case. What has been committed since, a plan finds as ever. What has been removed it could not. So Erasing removes the list, for good,
// before the removal of anything that its segments rely on becomes visible, and the next Save writes one without them. That list may be older than what the
// store has: segments that went for other reasons lack their files, and files that it does not name are removed. Without a list, or with one that is not as
// it was written, all files go. Earlier releases remove the list when they open the store, and leave one only if they are closed in order.
//
// The list is CRC-32C of the rest, listFormat, and a gob of keptStore.
const (
	listName = "segments" + fileSuffix
	listNext = "segments-next" + fileSuffix // while it is written
	// listFormat changes with the form of the list and of blocks, and whenever equal column keys no longer mean equal values.
	listFormat = 3
	listHead   = 8 // bytes before the gob
)

// listed is what is known of the list on disk. All but writing is guarded by Store.mu.
type listed struct {
	writing sync.Mutex // held while the file is written or removed, and taken before Store.mu
	relied  []reliance // of the segments in the file, and in the one being written
	void    bool       // the file being written is not to take effect
	changes uint64     // of the store's segments, counted
	written uint64     // of these, those that the file has
	seen    uint64     // of these, those that Save saw last
}

// reliance is that of a segment on the records of its range that are newer than it.
type reliance struct {
	start, end []byte // encoded
	ts         uint64
}

// keptStore is what the list has.
type keptStore struct {
	Files    uint64 // names given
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

// keptRows are the marks of a block, and how many rows it has.
type keptRows struct {
	Keys [][]byte
	Rows int32
}

// keptBlock is a blockPlace.
type keptBlock struct {
	Offset        int64
	Length, Nulls int32
	Bounded, Open bool
	Min, Max      []byte
}

// Save writes the list if the segments are not those that it has, once they have been the same for two calls. It is to be called now and then.
func (s *Store) Save() {
	s.list.writing.Lock()
	defer s.list.writing.Unlock()
	s.mu.Lock()
	settled := s.list.seen == s.list.changes
	s.list.seen = s.list.changes
	if s.closed || !settled || s.list.written == s.list.changes {
		s.mu.Unlock()
		return
	}
	list, changes := s.kept(), s.list.changes
	s.mu.Unlock()
	if err := s.writeList(list, changes); err != nil {
		s.log.Warn("cannot keep columnar segments", "err", err)
	}
}

// kept describes the segments, on which the list relies from now on.
func (s *Store) kept() keptStore {
	list := keptStore{Files: s.files}
	s.list.void = false
	for _, g := range s.segments {
		list.Segments = append(list.Segments, g.kept(s.opts.FS))
		s.list.relied = append(s.list.relied, reliance{g.start, g.end, g.ts})
	}
	return list
}

// writeList replaces the list, unless something that the new one relies on has been removed meanwhile.
func (s *Store) writeList(list keptStore, changes uint64) error {
	body := bytes.NewBuffer(make([]byte, listHead))
	if err := gob.NewEncoder(body).Encode(list); err != nil {
		return err
	}
	text := body.Bytes()
	binary.LittleEndian.PutUint32(text[4:], listFormat)
	binary.LittleEndian.PutUint32(text, crc32.Checksum(text[4:], castagnoli))
	next := s.opts.FS.PathJoin(s.opts.Dir, listNext)
	f, err := s.opts.FS.Create(next, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil || s.listIsVoid() {
		return errors.Join(err, s.opts.FS.Remove(next))
	}
	if err := errors.Join(s.opts.FS.Rename(next, s.listPath()), s.syncDir()); err != nil {
		return errors.Join(err, s.removeList())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.list.void {
		s.list.relied = slices.Clone(s.list.relied[len(s.list.relied)-len(list.Segments):])
	}
	s.list.written = changes
	return nil
}

// listIsVoid tells whether the list that was written is wrong by now. Where Erasing makes it so a moment later, it removes the list from its place.
func (s *Store) listIsVoid() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.list.void
}

// relies tells whether the list is not right without what r removes. It is void then, and has to be removed.
func (l *listed) relies(r *removed) bool {
	for _, g := range l.relied {
		if g.ts < r.ts && overlaps(g.start, g.end, r.start, r.end) {
			l.relied, l.void = nil, true
			l.changes++
			return true
		}
	}
	return false
}

// removeList removes the list for good.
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

func (g *segment) kept(files vfs.FS) keptSegment {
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
				Min: z.min.kept(), Max: z.max.kept()})
		}
		out.Columns = append(out.Columns, c)
	}
	return out
}

// kept is the bound's bytes behind its length.
func (b *zoneBound) kept() []byte { return append([]byte{b.length}, b.bytes[:]...) }

func (b *zoneBound) restore(kept []byte) bool {
	if len(kept) != 1+zoneBytes || kept[0] > zoneBytes {
		return false
	}
	b.length = kept[0]
	copy(b.bytes[:], kept[1:])
	return true
}

// restore takes over the segments of the store before, and removes all files of others.
func (s *Store) restore() error {
	list, err := s.readList()
	if err != nil {
		return err
	}
	s.files = list.Files
	ours := map[string]bool{listName: true}
	for i := range list.Segments {
		g, err := s.restored(&list.Segments[i])
		if err != nil {
			s.log.Info("columnar segment of an earlier process dropped", "err", err)
			s.list.changes++
			continue
		}
		s.insert(g)
		s.list.relied = append(s.list.relied, reliance{g.start, g.end, g.ts})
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

// readList reads the list. An empty one stands for one that is not there, not right, or not wanted: it is removed.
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
		s.log.Warn("columnar segments of an earlier process dropped", "err", err)
	}
	return keptStore{}, s.removeList()
}

func parseList(text []byte) (list keptStore, err error) {
	switch {
	case len(text) < listHead || crc32.Checksum(text[4:], castagnoli) != binary.LittleEndian.Uint32(text):
		return list, fmt.Errorf("%w: list of segments", ErrDamaged)
	case binary.LittleEndian.Uint32(text[4:]) != listFormat:
		return list, fmt.Errorf("segments have format %d, not %d", binary.LittleEndian.Uint32(text[4:]), listFormat)
	}
	err = gob.NewDecoder(bytes.NewReader(text[listHead:])).Decode(&list)
	return list, err
}

// restored opens a segment. Its blocks have checksums of their own, which are looked at when they are read.
func (s *Store) restored(k *keptSegment) (*segment, error) {
	g := &segment{
		from: k.From, to: k.To, start: mvcc.EncodeKey(k.From), end: mvcc.EncodeKey(k.To), builtAt: k.BuiltAt, ts: k.TS,
		columns: map[ColumnKey]*columnFile{}, refs: 1,
	}
	for _, b := range k.Blocks {
		g.rows.add(int(b.Rows), b.Keys...)
	}
	for i := range k.Columns {
		f, err := s.restoredColumn(&k.Columns[i], len(k.Blocks))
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

func (s *Store) restoredColumn(k *keptColumn, blocks int) (*columnFile, error) {
	f := &columnFile{kind: k.Kind, name: s.opts.FS.PathJoin(s.opts.Dir, k.Name), bytes: k.Bytes, slots: make([]slot, blocks)}
	for _, b := range k.Blocks {
		at := blockPlace{offset: b.Offset, length: b.Length, zone: zone{nulls: b.Nulls, bounded: b.Bounded, open: b.Open}}
		if !at.zone.min.restore(b.Min) || !at.zone.max.restore(b.Max) {
			return nil, fmt.Errorf("%w: bounds of %s", ErrDamaged, f.name)
		}
		f.blocks = append(f.blocks, at)
	}
	var err error
	if f.file, err = s.opts.FS.Open(f.name); err != nil {
		return nil, err
	}
	info, err := f.file.Stat()
	if err == nil && (info.Size() < k.Bytes || len(f.blocks) != blocks) { // an encrypted file is larger
		err = fmt.Errorf("%w: %s has %d bytes, not %d", ErrDamaged, f.name, info.Size(), k.Bytes)
	}
	if err != nil {
		return nil, errors.Join(err, f.file.Close())
	}
	return f, nil
}
