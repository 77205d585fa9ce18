package columnar

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

// segmentFile holds columns of a base: runs of blocks (see format.go), followed by a footer. The first file of a base has the key
// column; each later addition of columns is another file.
type segmentFile struct {
	name    string // path
	file    vfs.File
	footer  int64 // offset
	bytes   int64
	columns []*storedColumn
	whole   []extent // of the file of a vector index, which has no columns and is cached as one extent

	// Guarded by Store.mu.
	owners int  // live and retired segments; the file counts against Options.DiskMax while it has any
	refs   int  // owners, plans and builds
	kept   bool // listed for the next process
	// indexBytes is the size of the vector indexes of its columns.
	indexBytes int64
}

// storedColumn is a column of a base.
type storedColumn struct {
	key     ColumnKey // empty for the key column
	kind    column.Kind
	file    *segmentFile
	blocks  []blockPlace
	extents []extent
	indexes [vectorindex.Metrics]atomic.Pointer[storedIndex] // changed under Store.mu
}

// blockPlace is the location and the zone map of a block.
type blockPlace struct {
	offset int64
	length int32 // in the file
	size   int32 // when it is expanded
	extent int32 // index in storedColumn.extents
	cached int32 // offset in the extent's data
	zone   zone
}

// decode returns the array of a block that load has returned.
func (c *storedColumn) decode(raw []byte, kind column.Kind, rows int32, buf *column.Buffer) (arrow.Array, error) {
	a, err := decode(raw, kind, int(rows), buf)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.file.name, err)
	}
	return a, nil
}

// readAt fills raw from the file.
func (f *segmentFile) readAt(raw []byte, offset int64) error {
	if n, err := f.file.ReadAt(raw, offset); err != nil && (!errors.Is(err, io.EOF) || n < len(raw)) {
		return fmt.Errorf("%w: read %s: %w", ErrDamaged, f.name, err)
	}
	return nil
}

// discard closes the file, and removes it unless it is kept.
func (f *segmentFile) discard(fs vfs.FS) error {
	var err error
	if f.file != nil {
		err = f.file.Close()
	}
	if f.kept {
		return err
	}
	return errors.Join(err, fs.Remove(f.name))
}

// fileFooter describes the blocks of a file. It is stored with marshal, which writes the names of its types and fields.
type fileFooter struct {
	Index   blockIndex
	Columns []footerColumn
}

type footerColumn struct {
	Key    ColumnKey
	Kind   column.Kind
	Blocks []footerBlock
}

type footerBlock struct {
	Offset        int64
	Length, Nulls int32
	Size          int32 // 0 in format 4, which has no compression
	Bounded, Open bool
	Min, Max      []byte
}

func (f *segmentFile) marshalFooter(index *blockIndex) ([]byte, error) {
	footer := fileFooter{Index: *index}
	for _, c := range f.columns {
		out := footerColumn{Key: c.key, Kind: c.kind}
		for i := range c.blocks {
			b := &c.blocks[i]
			out.Blocks = append(out.Blocks, footerBlock{
				Offset: b.offset, Length: b.length, Size: b.size, Nulls: b.zone.nulls,
				Bounded: b.zone.bounded, Open: b.zone.open, Min: b.zone.min.encode(), Max: b.zone.max.encode(),
			})
		}
		footer.Columns = append(footer.Columns, out)
	}
	return marshal(footer)
}

// unmarshalFooter sets the file's columns and returns the index of their blocks.
func (f *segmentFile) unmarshalFooter(raw []byte) (*blockIndex, error) {
	var footer fileFooter
	if err := unmarshal(raw, &footer); err != nil {
		return nil, err
	}
	index := new(footer.Index) // a copy, so that the rest of the footer can be freed
	if !index.validate() {
		return nil, fmt.Errorf("%w: block index", ErrDamaged)
	}
	for _, in := range footer.Columns {
		c := &storedColumn{key: in.Key, kind: in.Kind, file: f}
		for _, b := range in.Blocks {
			at := blockPlace{offset: b.Offset, length: b.Length, zone: zone{nulls: b.Nulls, bounded: b.Bounded, open: b.Open}}
			at.size = cmp.Or(b.Size, b.Length)
			inFile := b.Offset >= 0 && b.Length >= 0 && b.Offset <= f.footer-int64(b.Length)
			if !inFile || at.size < at.length || at.size > expandedBytesMax || !at.zone.min.decode(b.Min) || !at.zone.max.decode(b.Max) {
				return nil, fmt.Errorf("%w: description of a block", ErrDamaged)
			}
			c.blocks = append(c.blocks, at)
		}
		if len(c.blocks) != len(index.Blocks) {
			return nil, fmt.Errorf("%w: a column has %d of %d blocks", ErrDamaged, len(c.blocks), len(index.Blocks))
		}
		f.columns = append(f.columns, c)
	}
	return index, nil
}

// validate checks a decoded index and computes its row count.
func (x *blockIndex) validate() bool {
	if ends := x.Marks.Ends; len(ends) > 0 && (ends[0] != 0 || !slices.IsSorted(ends) || ends[len(ends)-1] != len(x.Marks.Data)) {
		return false
	}
	var marks int32
	for i, b := range x.Blocks {
		if b.Mark != marks || b.Rows < 1 || b.Rows > column.BatchSize {
			return false
		}
		marks += (b.Rows + MarkRows - 1) / MarkRows
		if int(marks) > x.Marks.Len() || b.Prefix < 0 || int(b.Prefix) > len(x.firstKey(i)) {
			return false
		}
		x.total += int64(b.Rows)
	}
	return true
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

const (
	// fileFormat changes with the format of the segment list, of footers or of blocks, and whenever equal column keys no longer
	// imply equal values. Files of another format are deleted and built again.
	fileFormat = 6
	// expandedBytesMax bounds the memory for a block of a damaged file. Padding and lengths add little to blockBytesMax.
	expandedBytesMax = 2 * blockBytesMax
	metaHeaderSize   = 8
)

// marshal returns a CRC-32C of the rest, fileFormat, and v in gob encoding.
func marshal(v any) ([]byte, error) {
	body := bytes.NewBuffer(make([]byte, metaHeaderSize))
	if err := gob.NewEncoder(body).Encode(v); err != nil {
		return nil, err
	}
	raw := body.Bytes()
	binary.LittleEndian.PutUint32(raw[4:], fileFormat)
	binary.LittleEndian.PutUint32(raw, crc32.Checksum(raw[4:], castagnoli))
	return raw, nil
}

func formatOf(raw []byte) uint32 { return binary.LittleEndian.Uint32(raw[4:]) }

func unmarshal(raw []byte, v any) error {
	switch {
	case len(raw) < metaHeaderSize || crc32.Checksum(raw[4:], castagnoli) != binary.LittleEndian.Uint32(raw):
		return fmt.Errorf("%w: checksum does not match", ErrDamaged)
	case formatOf(raw) != fileFormat:
		return fmt.Errorf("segments have format %d, not %d", formatOf(raw), fileFormat)
	}
	return gob.NewDecoder(bytes.NewReader(raw[metaHeaderSize:])).Decode(v)
}
