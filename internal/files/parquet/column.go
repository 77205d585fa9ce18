package parquet

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"

	"github.com/parquet-go/parquet-go/format"
)

// Column is a cursor over the entries of a leaf column in one row group.
type Column struct {
	// Repetition and Definition are the levels of the current entry.
	Repetition, Definition int
	// Value is the current entry's value if its definition level is the node's. Numbers are little-endian, and a boolean is one
	// byte. It is valid until the next call of Next.
	Value []byte
	// Done is true after the last entry.
	Done bool

	decoder
	node   *Node
	r      *bufio.Reader
	size   int64 // of the file from the column's start
	codec  format.CompressionCodec
	codecs *decompressor
	memory *int // bytes that the columns of the row group hold
	page   int  // bytes of the current page

	left, leftInPage         int64 // entries after the current one
	repetitions, definitions integers
	values                   values
	dictionary               [][]byte
}

func (f *File) openColumn(n *Node, chunk *columnChunk, codecs *decompressor, memory *int) (*Column, error) {
	if chunk.FilePath != "" {
		return nil, errors.New("the Parquet file has only metadata: import the files that it refers to")
	}
	meta, start := &chunk.MetaData, chunk.start()
	if start < 0 || start > f.size {
		return nil, damaged("column %q is outside the file", n.Name)
	}
	// The number of entries ends the column, because some writers state a size that is too small.
	c := &Column{node: n, size: f.size - start, codec: meta.Codec, codecs: codecs, memory: memory, left: meta.NumValues}
	c.r = bufio.NewReaderSize(io.NewSectionReader(f.r, start, c.size), 512)
	return c, c.Next()
}

// Next advances to the next entry.
func (c *Column) Next() error {
	if err := c.next(); err != nil {
		return fmt.Errorf("column %q: %w", c.node.Name, err)
	}
	return nil
}

func (c *Column) next() error {
	if c.Done {
		return damaged("it ends within a row")
	}
	if c.left <= 0 && c.leftInPage == 0 {
		c.Repetition, c.Definition, c.Value, c.Done = 0, 0, nil, true
		return nil
	}
	for c.leftInPage == 0 {
		if err := c.readPage(); err != nil {
			return err
		}
	}
	c.left, c.leftInPage, c.Value = c.left-1, c.leftInPage-1, nil
	c.Repetition, c.Definition = c.nextLevel(c.repetitions, c.node.Repetition), c.nextLevel(c.definitions, c.node.Definition)
	if c.err == nil && c.Definition == c.node.Definition {
		c.Value = c.values()
	}
	return c.err
}

func (c *Column) nextLevel(levels integers, highest int) int {
	if highest == 0 || c.err != nil {
		return 0
	}
	level := levels()
	if level > uint64(highest) {
		c.fail(damaged("invalid level %d", level))
	}
	return int(level)
}

// hold accounts for memory that the column keeps.
func (c *Column) hold(size int) error {
	if *c.memory += size; *c.memory > memoryMax {
		return fmt.Errorf("more than %d MiB of Parquet pages at a time are not supported", memoryMax>>20)
	}
	return nil
}

func (c *Column) readPage() error {
	var h format.PageHeader
	if err := decodeThrift(c.r, c.size, &h); err != nil {
		return damaged("page header: %v", err)
	}
	if h.CompressedPageSize < 0 || int64(h.CompressedPageSize) > c.size || h.UncompressedPageSize < 0 {
		return damaged("invalid page size")
	}
	size := int(max(h.CompressedPageSize, h.UncompressedPageSize))
	if err := c.hold(size - c.page); err != nil {
		return err
	}
	c.page = size
	data := make([]byte, h.CompressedPageSize)
	if _, err := io.ReadFull(c.r, data); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return damaged("a page is truncated")
	} else if err != nil {
		return err
	}
	if h.CRC != 0 && uint32(h.CRC) != crc32.ChecksumIEEE(data) {
		return damaged("the checksum of a page is wrong")
	}
	switch {
	case h.Type == format.DictionaryPage && h.DictionaryPageHeader.Valid:
		c.page = 0 // the dictionary stays
		return c.readDictionary(&h, data)
	case h.Type == format.DataPage && h.DataPageHeader.Valid && h.DataPageHeader.V.NumValues >= 0:
		return c.startPageV1(&h, data)
	case h.Type == format.DataPageV2 && h.DataPageHeaderV2.Valid && h.DataPageHeaderV2.V.NumValues >= 0:
		return c.startPageV2(&h, data)
	case h.Type == format.IndexPage:
		return nil
	}
	return damaged("invalid page header")
}

func (c *Column) readDictionary(h *format.PageHeader, data []byte) error {
	const sliceSize = 24
	data, err := c.codecs.decompress(c.codec, data, int(h.UncompressedPageSize))
	if err != nil {
		return err
	}
	n := int(h.DictionaryPageHeader.V.NumValues)
	if n < 0 || n > len(data)*8 {
		return damaged("invalid dictionary size")
	}
	if err := c.hold(n * sliceSize); err != nil {
		return err
	}
	c.dictionary = make([][]byte, n)
	next := c.plainValues(data, c.node)
	for i := 0; i < n && c.err == nil; i++ {
		c.dictionary[i] = next()
	}
	return c.err
}

func levelWidth(highest int) int { return bits.Len(uint(highest)) }

func (c *Column) startPageV1(h *format.PageHeader, data []byte) (err error) {
	if data, err = c.codecs.decompress(c.codec, data, int(h.UncompressedPageSize)); err != nil {
		return err
	}
	v1 := &h.DataPageHeader.V
	c.leftInPage = int64(v1.NumValues)
	c.repetitions = c.cutLevels(&data, c.node.Repetition, v1.RepetitionLevelEncoding)
	c.definitions = c.cutLevels(&data, c.node.Definition, v1.DefinitionLevelEncoding)
	c.values = c.decodeValues(data, v1.Encoding)
	return c.err
}

// cutLevels removes levels from the beginning of a version 1 page.
func (c *Column) cutLevels(data *[]byte, highest int, e format.Encoding) integers {
	switch width := levelWidth(highest); {
	case highest == 0:
	case e == format.BitPacked:
		return c.bigEndianBits(c.cut(data, int((c.leftInPage*int64(width)+7)/8)), width)
	case e == format.RLE:
		return c.hybridIntegers(c.cutPrefixed(data), width)
	default:
		c.fail(damaged("invalid levels"))
	}
	return nil
}

func (c *Column) startPageV2(h *format.PageHeader, data []byte) (err error) {
	v2 := &h.DataPageHeaderV2.V
	middle := int(v2.RepetitionLevelsByteLength)
	end := middle + int(v2.DefinitionLevelsByteLength)
	if middle < 0 || end < middle || end > len(data) || end > int(h.UncompressedPageSize) {
		return damaged("invalid levels")
	}
	c.leftInPage = int64(v2.NumValues)
	c.repetitions = c.hybridIntegers(data[:middle], levelWidth(c.node.Repetition))
	c.definitions = c.hybridIntegers(data[middle:end], levelWidth(c.node.Definition))
	if data = data[end:]; !v2.IsCompressed.Valid || v2.IsCompressed.V {
		if data, err = c.codecs.decompress(c.codec, data, int(h.UncompressedPageSize)-end); err != nil {
			return err
		}
	}
	c.values = c.decodeValues(data, v2.Encoding)
	return c.err
}
