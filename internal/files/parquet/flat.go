package parquet

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/parquet-go/parquet-go/format"
)

// Values is a sequence of values in the form of Column.Value.
type Values struct {
	Len int
	// Width is the size of each value, which are then adjacent in Data. If it is 0, value i is Data[Starts[i]:Ends[i]].
	Width        int
	Data         []byte
	Starts, Ends []int32
}

// At returns value i.
func (v *Values) At(i int) []byte {
	if v.Width > 0 {
		return v.Data[i*v.Width : (i+1)*v.Width]
	}
	return v.Data[v.Starts[i]:v.Ends[i]]
}

// Run has consecutive rows of a Flat.
type Run struct {
	Rows int
	// Present is nil if no row is NULL. Otherwise it has 0 for each NULL, and 1 for each value.
	Present []int32
	// Codes has the index in Values of each value if Values is the dictionary. Otherwise it is nil, and Values has them in order.
	Codes  []int32
	Values *Values
}

// Flat is a cursor over a top-level column that is not repeated, in one row group. The zero value can be opened, also repeatedly.
type Flat struct {
	c             Column
	levels, codes hybrid
	run           Run
	plain, copied Values
	present, code []int32
}

// Open moves the cursor before the first row of a chunk. It reads nothing.
func (f *Flat) Open(p *Pages, n *Node, chunk Chunk, source Source) {
	old := &f.c.dictionary
	f.c = Column{
		node: n, source: source, codec: chunk.Codec, pages: p, left: chunk.Entries,
		dictionary: Values{Starts: old.Starts[:0], Ends: old.Ends[:0]},
	}
}

// Next returns at least one and at most n rows. They are valid until the next call.
func (f *Flat) Next(n int) (*Run, error) {
	if _, err := f.seek(0); err != nil {
		return nil, f.wrap(err)
	}
	r := &f.run
	count := f.readLevels(n)
	switch c := &f.c; {
	case c.err != nil:
	case count == 0:
		r.Values = &f.plain
		f.plain.Len = 0
	case f.isCoded():
		f.code = slices.Grow(f.code[:0], count)[:count]
		f.codes.read(f.code)
		r.Codes, r.Values = f.code, &c.dictionary
		if !allBelow(f.code, c.dictionary.Len) {
			c.fail(errNoEntry)
		}
	case f.isPlain():
		r.Values = &f.plain
		c.cutPlain(r.Values, &c.encoded, c.node.width(), count)
	default:
		r.Values = &f.copied
		c.collect(r.Values, c.values, count)
	}
	return r, f.wrap(f.c.err)
}

// allBelow reports whether all codes are in [0, n).
func allBelow(codes []int32, n int) bool {
	last, signs := int32(n-1), int32(0)
	for ; len(codes) >= 4; codes = codes[4:] {
		a, b, c, d := codes[0], codes[1], codes[2], codes[3]
		signs |= a | b | c | d | (last - a) | (last - b) | (last - c) | (last - d)
	}
	for _, code := range codes {
		signs |= code | (last - code)
	}
	return signs >= 0
}

// Skip passes n rows. It does not decompress the pages that it passes completely.
func (f *Flat) Skip(n int) (err error) {
	const step = 4096
	for c := &f.c; n > 0 && c.err == nil; n -= f.run.Rows {
		if n, err = f.seek(n); err != nil || n == 0 {
			return f.wrap(err)
		}
		switch count := f.readLevels(min(n, step)); {
		case count == 0:
		case f.isCoded():
			f.codes.skip(count)
		case f.isPlain():
			c.cutPlain(&f.plain, &c.encoded, c.node.width(), count)
		default:
			for i := 0; i < count && c.err == nil; i++ {
				c.values()
			}
		}
	}
	return f.wrap(f.c.err)
}

func (f *Flat) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("column %q: %w", f.c.node.Name, err)
}

func (f *Flat) isCoded() bool {
	return f.c.encoding == format.RLEDictionary || f.c.encoding == format.PlainDictionary //nolint:staticcheck // old files use it
}

func (f *Flat) isPlain() bool {
	return f.c.encoding == format.Plain && f.c.node.Type.V != format.Boolean
}

// seek begins a page that has rows, unless the current one has. It passes the pages within the next skip rows, and returns the rest
// of these. If it has passed them all, it reads no further page.
func (f *Flat) seek(skip int) (int, error) {
	for c := &f.c; c.leftInPage == 0; {
		var h format.PageHeader
		if c.left <= 0 {
			return 0, damaged("it does not have as many rows as its row group")
		} else if err := c.readHeader(&h); err != nil {
			return 0, err
		}
		if rows := int(max(h.DataPageHeader.V.NumValues, h.DataPageHeaderV2.V.NumValues)); rows > 0 && rows <= skip {
			c.left, skip = c.left-int64(rows), skip-rows
			if _, err := c.source.body(int(h.CompressedPageSize), c.pages); err != nil || skip == 0 {
				return 0, err
			}
			continue
		}
		if err := c.readBody(&h); err != nil {
			return 0, err
		}
		f.levels, f.codes = hybrid{decoder: &c.decoder, data: c.levels, width: 1}, hybrid{decoder: &c.decoder}
		if f.isCoded() && len(c.encoded) > 0 {
			f.codes.data, f.codes.width = c.encoded[1:], int(c.encoded[0])
		}
	}
	return skip, nil
}

// readLevels begins a run of at most n rows of the current page, and returns the number of its values.
func (f *Flat) readLevels(n int) (count int) {
	c := &f.c
	n = int(min(int64(n), c.leftInPage))
	c.left, c.leftInPage, f.run = c.left-int64(n), c.leftInPage-int64(n), Run{Rows: n}
	if c.node.Definition == 0 || c.levels != nil && f.levels.skipEqual(n, 1) {
		return n
	}
	f.present = slices.Grow(f.present[:0], n)[:n]
	if c.levels != nil {
		f.levels.read(f.present)
	} else {
		for i := range f.present {
			f.present[i] = int32(c.definitions())
		}
	}
	if c.err != nil || !allBelow(f.present, 2) {
		c.fail(damaged("invalid levels"))
		return 0
	}
	for _, level := range f.present {
		count += int(level)
	}
	if count < n {
		f.run.Present = f.present
	}
	return count
}

// cutPlain removes n values in the encoding PLAIN from data. v aliases them.
func (d *decoder) cutPlain(v *Values, data *[]byte, width, n int) {
	if v.Len, v.Width = n, width; width > 0 {
		v.Data = d.cut(data, n*width)
		return
	}
	starts, ends := slices.Grow(v.Starts[:0], n)[:n], slices.Grow(v.Ends[:0], n)[:n]
	text, at := *data, 0
	for i := range starts {
		if at+4 > len(text) {
			d.fail(errShort)
			return
		}
		starts[i] = int32(at + 4)
		at += 4 + int(binary.LittleEndian.Uint32(text[at:]))
		ends[i] = int32(at)
	}
	v.Starts, v.Ends, v.Data = starts, ends, d.cut(data, at)
}

// collect copies n values to v.
func (c *Column) collect(v *Values, next values, n int) {
	*v = Values{Len: n, Width: c.node.width(), Data: v.Data[:0], Starts: v.Starts[:0], Ends: v.Ends[:0]}
	for i := 0; i < n && c.err == nil; i++ {
		start, held := len(v.Data), cap(v.Data)
		if v.Data = append(v.Data, next()...); cap(v.Data) > held { // a prefix may be repeated in many values
			c.fail(c.pages.Hold(cap(v.Data) - held))
		}
		if v.Width == 0 {
			v.Starts, v.Ends = append(v.Starts, int32(start)), append(v.Ends, int32(len(v.Data)))
		}
	}
}
