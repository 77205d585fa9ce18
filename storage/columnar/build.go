package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/mvcc"
)

// Errors that end a build.
var (
	// ErrDoomed: records that the segment would rely on have been removed meanwhile, or the store is closed.
	ErrDoomed = errors.New("versions were removed while the segment was built")
	// ErrNoSpace: the segment is larger than all segments together may be, or the disk is nearly full.
	ErrNoSpace = errors.New("no space for a columnar segment")
)

// Build is a segment being written, or further columns of one. One goroutine; Finish or Abort ends it.
type Build struct {
	s          *Store
	from, to   []byte // plain keys
	start, end []byte // the same, encoded
	ts         uint64
	keys       []ColumnKey
	extends    *segment    // that gets the columns; nil: a new one is made
	doomed     atomic.Bool // what it would rely on is gone

	block   EncodedBlock // of Add
	columns []*columnFile
	rows    rowBlocks
	bytes   int64
	unseen  int64 // of these, written since the free space of the disk was last looked at
	ended   bool
	spares  bool // see KeepOthers
	small   int  // see UseSmallBlocks; 0: regular blocks
}

// Begin registers a build of the record keys in [start, end), plain and neither of them empty, at ts, before the builder opens the read that
// it copies. That read is one in snapshot isolation at ts, which has been handed out to some transaction, and it meets no
// lock: the build is aborted otherwise.
//
// A segment with the same range and timestamp gets the columns, of which it must have none yet; all others that overlap the
// range are replaced. nil says that there must be no build now: another one is under way in the range, records are being removed
// there, or the store is closed.
func (s *Store) Begin(start, end []byte, ts uint64, cols []ColumnKey, types []*tipb.FieldType) *Build {
	if len(start) == 0 || bytes.Compare(start, end) >= 0 || ts == mvcc.TSMax || len(cols) == 0 || len(cols) != len(types) {
		return nil
	}
	b := &Build{
		s: s, ts: ts, keys: slices.Clone(cols), from: bytes.Clone(start), to: bytes.Clone(end),
		start: mvcc.EncodeKey(start), end: mvcc.EncodeKey(end),
	}
	for _, ft := range types {
		b.columns = append(b.columns, &columnFile{kind: column.KindOf(ft)})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.erases(b) {
		return nil
	}
	for other := range s.builds {
		if overlaps(b.start, b.end, other.start, other.end) {
			return nil
		}
	}
	b.extends = s.extended(b)
	if b.extends != nil && slices.ContainsFunc(cols, func(c ColumnKey) bool { return b.extends.columns[c] != nil }) {
		return nil
	}
	s.builds[b] = struct{}{}
	return b
}

// extended is the segment that a build adds columns to, nil if it makes a new one.
func (s *Store) extended(b *Build) *segment {
	for _, g := range s.between(b.start, b.end) {
		if bytes.Equal(g.start, b.start) && bytes.Equal(g.end, b.end) && g.builtAt <= b.ts && b.ts <= g.ts {
			return g
		}
	}
	return nil
}

// KeepOthers has the build fail with ErrNoSpace where it would take the place of other segments.
func (b *Build) KeepOthers() { b.spares = true }

// UseSmallBlocks makes a few rows behave like many: a new segment gets blocks of so many rows, and strings get a dictionary
// even if it saves no space. Such a build evicts no other segment and does not flush the row store.
func (b *Build) UseSmallBlocks(rows int) { b.small, b.spares = rows, true }

// BlockRows returns how many rows every block but the last should have. Added columns follow the blocks of their segment.
func (b *Build) BlockRows() int {
	switch {
	case b.extends != nil && len(b.extends.rows.sizes) > 1:
		return int(b.extends.rows.sizes[0])
	case b.extends == nil && b.small > 0:
		return b.small
	}
	return column.BatchSize
}

// EncodedBlock is the columns of some rows in the form that files have. Its memory is used again and again.
type EncodedBlock struct {
	encoder encoder
	data    []byte // of all columns
	places  []blockPlace
	rows    int
}

// Encode makes a block of the columns of Begin for rows rows, at most column.BatchSize, and so many where it is up to the caller. Several
// goroutines may make blocks while another one adds those before them.
func (b *Build) Encode(to *EncodedBlock, cols []arrow.Array, rows int) error {
	if err := b.checkColumns(cols, rows); err != nil {
		return err
	}
	to.data, to.places, to.rows = to.data[:0], to.places[:0], rows
	to.encoder.preferDictionary = b.small > 0
	for i, f := range b.columns {
		block, place := to.encoder.encode(f.kind, cols[i])
		to.data, to.places = append(to.data, block...), append(to.places, place)
	}
	return nil
}

// Add writes the columns of further rows, see Encode and AddBlock.
func (b *Build) Add(firstKey []byte, cols []arrow.Array, rows int, marks ...[]byte) error {
	if b.doomed.Load() {
		return ErrDoomed
	}
	if err := b.Encode(&b.block, cols, rows); err != nil {
		return err
	}
	return b.AddBlock(firstKey, &b.block, marks...)
}

// AddBlock writes a block. Those of an extension are the segment's. firstKey is the plain record key of the first row. All is copied. After an
// error the build can only be aborted.
//
// marks are the keys of the rows number MarkRows, 2*MarkRows ... of the block. Without them a change of one row is one of all.
func (b *Build) AddBlock(firstKey []byte, block *EncodedBlock, marks ...[]byte) error {
	keys := [][]byte{mvcc.EncodeKey(firstKey)}
	for _, key := range marks {
		keys = append(keys, mvcc.EncodeKey(key))
	}
	if err := b.check(keys, block.rows); err != nil {
		return err
	}
	data := block.data
	for i, f := range b.columns {
		place := block.places[i]
		if err := b.write(f, data[:place.length], place); err != nil {
			return err
		}
		data = data[place.length:]
	}
	b.rows.add(block.rows, keys...)
	return nil
}

func (b *Build) check(keys [][]byte, rows int) error {
	n, marks, key := len(b.rows.sizes), b.rows.len(), keys[0]
	switch {
	case b.ended:
		return errors.New("columnar: the build has ended")
	case b.doomed.Load():
		return ErrDoomed
	case bytes.Compare(key, b.start) < 0 || bytes.Compare(keys[len(keys)-1], b.end) >= 0 ||
		marks > 0 && bytes.Compare(key, b.rows.keys.At(marks-1)) <= 0 || !slices.IsSortedFunc(keys, bytes.Compare):
		return fmt.Errorf("columnar: key %x is out of place", key)
	case len(keys) > 1 && len(keys) != (rows+MarkRows-1)/MarkRows:
		return fmt.Errorf("columnar: %d marks in a block of %d rows", len(keys), rows)
	case b.extends != nil && !b.extends.rows.has(n, key, rows):
		return fmt.Errorf("columnar: block %d is not the segment's", n)
	}
	return nil
}

func (b *Build) checkColumns(cols []arrow.Array, rows int) error {
	if rows < 1 || rows > column.BatchSize {
		return fmt.Errorf("columnar: block of %d rows", rows)
	}
	if len(cols) != len(b.columns) {
		return fmt.Errorf("columnar: %d columns of %d", len(cols), len(b.columns))
	}
	for i, c := range cols {
		if want := column.ArrowType(b.columns[i].kind); c.Len() != rows || c.DataType().ID() != want.ID() {
			return fmt.Errorf("columnar: column %d has %d rows of %s, not %d of %s", i, c.Len(), c.DataType(), rows, want)
		}
	}
	return nil
}

// write appends a column of a block to its file.
func (b *Build) write(f *columnFile, block []byte, place blockPlace) error {
	place.offset = f.bytes
	if err := b.reserve(int64(len(block))); err != nil {
		return err
	}
	if f.file == nil {
		if err := b.create(f); err != nil {
			return err
		}
	}
	f.pending = append(f.pending, block...)
	f.bytes += int64(len(block))
	f.blocks = append(f.blocks, place)
	if len(f.pending) < writeBytes {
		return nil
	}
	return f.flush()
}

// writeBytes are gathered before they are written to a file: a block of a column may be small, and there are many.
const writeBytes = 32 << 10

// flush writes what is pending.
func (f *columnFile) flush() error {
	if _, err := f.file.Write(f.pending); err != nil {
		return fmt.Errorf("write a columnar segment: %w", err)
	}
	f.pending = f.pending[:0]
	return nil
}

// spaceEvery is how many bytes are written between two looks at the disk's free space.
const spaceEvery = 16 << 20

func (b *Build) reserve(n int64) error {
	if b.unseen -= n; b.unseen < 0 {
		if missing, known := b.s.missingSpace(); known && missing+spaceEvery > 0 {
			return fmt.Errorf("%w: %d bytes more would have to be free on the disk", ErrNoSpace, missing+spaceEvery)
		}
		b.unseen = spaceEvery
	}
	b.s.mu.Lock()
	defer b.s.mu.Unlock()
	if most := b.s.opts.DiskMax; b.spares && most > 0 && b.s.disk+n > most {
		return fmt.Errorf("%w beside others", ErrNoSpace)
	}
	if err := b.s.reserve(n, b.extends); err != nil {
		return err
	}
	b.bytes += n
	return nil
}

func (b *Build) create(f *columnFile) error {
	b.s.mu.Lock()
	name := b.s.nextName()
	b.s.mu.Unlock()
	file, err := b.s.opts.FS.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("write a columnar segment: %w", err)
	}
	f.name, f.file = name, file
	return nil
}

// Finish makes the segment available. One without rows is not kept. On an error it is as after Abort.
func (b *Build) Finish() error {
	if b.ended {
		return errors.New("columnar: the build has ended")
	}
	defer b.Abort()
	if b.rows.len() == 0 {
		return nil
	}
	if err := b.reopen(); err != nil {
		return err
	}
	if err := b.install(); err != nil {
		return err
	}
	b.s.log.Debug("columnar segment built", "start", fmt.Sprintf("%x", b.start), "ts", b.ts, "rows", b.rows.total,
		"columns", len(b.columns), "bytes", b.bytes)
	if b.small > 0 {
		return nil
	}
	if err := b.s.opts.Flush(); err != nil {
		b.s.log.Warn("cannot flush the row store after a columnar build", "err", err)
	}
	return nil
}

// reopen turns files written into files to be read.
func (b *Build) reopen() error {
	for _, f := range b.columns {
		err := f.flush()
		if err == nil {
			err = f.file.Sync()
		}
		err = errors.Join(err, f.file.Close())
		f.file, f.pending = nil, nil
		if err != nil {
			return fmt.Errorf("write a columnar segment: %w", err)
		}
		if f.file, err = b.s.opts.FS.Open(f.name); err != nil {
			return fmt.Errorf("open a columnar segment: %w", err)
		}
		f.slots = make([]slot, len(f.blocks))
	}
	return nil
}

// install puts what has been built in its place.
func (b *Build) install() error {
	s := b.s
	s.mu.Lock()
	defer s.mu.Unlock()
	g := b.extends
	switch {
	case b.doomed.Load() || g != nil && g.dropped:
		return ErrDoomed
	case g != nil && len(g.rows.sizes) != len(b.rows.sizes):
		return fmt.Errorf("columnar: %d blocks where the segment has %d", len(b.rows.sizes), len(g.rows.sizes))
	case g == nil:
		g = &segment{
			from: b.from, to: b.to, start: b.start, end: b.end, rows: b.rows, builtAt: b.ts, ts: b.ts,
			columns: map[ColumnKey]*columnFile{}, refs: 1,
		}
		for _, old := range slices.Clone(s.between(g.start, g.end)) {
			s.drop(old)
		}
		s.insert(g)
	}
	for i, c := range b.keys {
		g.columns[c] = b.columns[i]
	}
	g.bytes += b.bytes
	s.uses++
	g.used = s.uses
	s.stats.Built++
	s.list.changes++
	b.ended = true
	delete(s.builds, b)
	return nil
}

// Abort removes what has been written. It does nothing after Finish.
func (b *Build) Abort() {
	if b.ended {
		return
	}
	b.ended = true
	s := b.s
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.builds, b)
	s.disk -= b.bytes
	files := slices.DeleteFunc(b.columns, func(f *columnFile) bool { return f.name == "" })
	s.discard(files)
}
