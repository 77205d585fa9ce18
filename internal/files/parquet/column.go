package parquet

import (
	"fmt"
	"hash/crc32"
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
	source Source
	codec  format.CompressionCodec
	pages  *Pages
	// buffer holds the current page after decompression.
	buffer []byte

	left, leftInPage         int64 // entries after the current one
	repetitions, definitions integers
	values                   values
	dictionary               Values
	// encoded, encoding and levels are the values of the current page and, if they are in RLE, its definition levels.
	encoded, levels []byte
	encoding        format.Encoding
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

func (c *Column) readPage() error {
	var h format.PageHeader
	if err := c.readHeader(&h); err != nil {
		return err
	}
	return c.readBody(&h)
}

func (c *Column) readHeader(h *format.PageHeader) error {
	if err := c.source.header(h); err != nil {
		return err
	}
	if h.CompressedPageSize < 0 || h.UncompressedPageSize < 0 {
		return damaged("invalid page size")
	}
	return nil
}

func (c *Column) readBody(h *format.PageHeader) error {
	data, err := c.source.body(int(h.CompressedPageSize), c.pages)
	if err != nil {
		return err
	}
	if h.CRC != 0 && uint32(h.CRC) != crc32.ChecksumIEEE(data) {
		return damaged("the checksum of a page is wrong")
	}
	switch {
	case h.Type == format.DictionaryPage && h.DictionaryPageHeader.Valid:
		return c.readDictionary(h, data)
	case h.Type == format.DataPage && h.DataPageHeader.Valid && h.DataPageHeader.V.NumValues >= 0:
		return c.startPageV1(h, data)
	case h.Type == format.DataPageV2 && h.DataPageHeaderV2.Valid && h.DataPageHeaderV2.V.NumValues >= 0:
		return c.startPageV2(h, data)
	case h.Type == format.IndexPage:
		return nil
	}
	return damaged("invalid page header")
}

// decompress returns the contents of a page, which are valid until the next one is read.
func (c *Column) decompress(data []byte, size int) ([]byte, error) {
	if c.codec == format.Uncompressed {
		return data, nil
	}
	if err := c.pages.resize(&c.buffer, size); err != nil {
		return nil, err
	}
	return c.pages.codecs.decompress(c.codec, data, c.buffer)
}

func (c *Column) readDictionary(h *format.PageHeader, data []byte) (err error) {
	if c.dictionary.Len > 0 {
		return damaged("it has two dictionaries")
	}
	if c.codec == format.Uncompressed { // the source may reuse its buffer
		err = c.pages.resize(&c.buffer, len(data))
		data = c.buffer[:copy(c.buffer, data)]
	} else {
		data, err = c.decompress(data, int(h.UncompressedPageSize))
	}
	if err != nil {
		return err
	}
	c.buffer = nil // the dictionary keeps it
	n := int(h.DictionaryPageHeader.V.NumValues)
	if n < 0 || n > len(data)*8 || n > len(data) && c.node.Type.V != format.Boolean {
		return damaged("invalid dictionary size")
	}
	const entryBytes = 8
	if err := c.pages.Hold(n * entryBytes); err != nil {
		return err
	}
	if c.node.Type.V == format.Boolean {
		c.collect(&c.dictionary, c.plainValues(data, c.node), n)
	} else {
		c.cutPlain(&c.dictionary, &data, c.node.width(), n)
	}
	return c.err
}

func levelWidth(highest int) int { return bits.Len(uint(highest)) }

func (c *Column) startPageV1(h *format.PageHeader, data []byte) (err error) {
	if data, err = c.decompress(data, int(h.UncompressedPageSize)); err != nil {
		return err
	}
	v1 := &h.DataPageHeader.V
	c.leftInPage = int64(v1.NumValues)
	c.repetitions = c.cutLevels(&data, c.node.Repetition, v1.RepetitionLevelEncoding)
	c.definitions = c.cutLevels(&data, c.node.Definition, v1.DefinitionLevelEncoding)
	c.encoded, c.encoding, c.values = data, v1.Encoding, c.decodeValues(data, v1.Encoding)
	return c.err
}

// cutLevels removes levels from the beginning of a version 1 page.
func (c *Column) cutLevels(data *[]byte, highest int, e format.Encoding) integers {
	switch width := levelWidth(highest); {
	case highest == 0:
	case e == format.BitPacked:
		c.levels = nil
		return c.bigEndianBits(c.cut(data, int((c.leftInPage*int64(width)+7)/8)), width)
	case e == format.RLE:
		c.levels = c.cutPrefixed(data)
		return c.hybridIntegers(c.levels, width)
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
	c.levels = data[middle:end]
	c.definitions = c.hybridIntegers(c.levels, levelWidth(c.node.Definition))
	if data = data[end:]; !v2.IsCompressed.Valid || v2.IsCompressed.V {
		if data, err = c.decompress(data, int(h.UncompressedPageSize)-end); err != nil {
			return err
		}
	}
	c.encoded, c.encoding, c.values = data, v2.Encoding, c.decodeValues(data, v2.Encoding)
	return c.err
}
