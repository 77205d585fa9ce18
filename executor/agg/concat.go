package agg

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
)

// concat is GROUP_CONCAT: the texts of its arguments, row after row, with a separator between rows. A row with a NULL
// argument does not count. The separator is the last of the function's children, a constant. With ORDER BY the values of
// its expressions follow as further arguments; without, rows come in the order of arrival.
type concat struct {
	in    []*tipb.FieldType // without the separator
	order []sortItem
	from  int // the first argument of the order
	out   *tipb.FieldType
	sep   []byte
	ctx   *expr.Context // nil: there is none
	limit uint64
	// cutAt is the length beyond which Final cuts a text, or 0. A group keeps only the rows that reach beyond it.
	cutAt  uint64
	groups []concatGroup
	size   int64
	// identifies is set for DISTINCT with ORDER BY. Each row then begins with its identity: the keys of its arguments, by which
	// duplicates in different spills are recognized.
	identifies bool
}

// concatGroup is what a group has so far: its text, or, with an order, its rows apart.
type concatGroup struct {
	text []byte // nil: no rows yet
	data []byte // of the rows
	rows []concatRow
	kept int // the first rows, in their order, are known to fill the result; 0 until prune has found that
}

// concatRow is where a row has a key whose byte order is the ORDER BY's, and behind it its text. It has no pointers, as there may be millions.
type concatRow struct {
	head                     uint64 // of the key
	identity, key, text, end uint32
}

const concatRowBytes = 24

type sortItem struct {
	ft   *tipb.FieldType
	desc bool
}

func newConcat(f *tipb.Expr, args []*tipb.FieldType, ctx *expr.Context) (*concat, error) {
	n := len(f.Children)
	if len(args) != n+len(f.OrderBy) || n == 0 {
		return nil, unsupported(f, "without the values of its ORDER BY")
	}
	if len(f.OrderBy) > 0 && Merges(f) {
		return nil, unsupported(f, "with ORDER BY in parts")
	}
	c := &concat{in: args[:n], from: n, out: f.FieldType, ctx: ctx, sep: []byte{','}}
	if ctx != nil {
		if c.limit = ctx.MaxAllowedPacket; !ctx.RejectsLongConcat() {
			c.cutAt = ctx.GroupConcatMaxLen
		}
	}
	if n > 1 {
		last := f.Children[n-1]
		if last.Tp != tipb.ExprType_String && last.Tp != tipb.ExprType_Bytes {
			return nil, unsupported(f, "with a separator that is no constant")
		}
		c.sep, c.in = last.Val, args[:n-1]
	}
	for i, item := range f.OrderBy {
		if args[n+i].Tp == column.TypeJSON {
			return nil, unsupported(f, "with ORDER BY of JSON")
		}
		c.order = append(c.order, sortItem{ft: args[n+i], desc: item.Desc})
	}
	c.identifies = f.HasDistinct && IsOrderedConcat(f, args)
	return c, nil
}

func (c *concat) Resize(groups int) { c.groups = grow(c.groups, groups) }
func (c *concat) Bytes() int64      { return c.size + int64(80*cap(c.groups)) }

func (c *concat) Update(groups []uint32, args []arrow.Array) error {
	in := args[:len(c.in)]
	for i, g := range groups {
		if anyNull(in, i) || c.isCut(len(c.groups[g].text)) && len(c.order) == 0 {
			continue
		}
		if err := c.addRow(&c.groups[g], args, i); err != nil {
			return err
		}
	}
	return nil
}

// isCut reports whether Final cuts a text of n bytes.
func (c *concat) isCut(n int) bool { return c.cutAt > 0 && uint64(n) > c.cutAt }

func (c *concat) addRow(g *concatGroup, args []arrow.Array, row int) error {
	if len(c.order) == 0 {
		before := len(g.text)
		if g.text == nil {
			g.text = make([]byte, 0, 16)
		} else {
			g.text = append(g.text, c.sep...)
		}
		g.text = c.appendText(g.text, args, row)
		c.size += int64(len(g.text) - before)
		return c.checkLen(len(g.text))
	}
	before := g.bytes()
	if c.identifies {
		for k, ft := range c.in {
			var err error
			if g.data, err = datum.AppendKey(g.data, datum.FromColumn(args[k], row, ft), ft); err != nil {
				return err
			}
		}
	}
	key := len(g.data)
	for k, item := range c.order {
		from := len(g.data)
		var err error
		if g.data, err = datum.AppendKey(g.data, datum.FromColumn(args[c.from+k], row, item.ft), item.ft); err != nil {
			return err
		}
		if item.desc { // no key is a prefix of another, so its complement sorts the other way round
			for i := range g.data[from:] {
				g.data[from+i] ^= 0xFF
			}
		}
	}
	text := len(g.data)
	g.data = c.appendText(g.data, args, row)
	return c.endRow(g, key, text, before)
}

// bytes is the memory of the group's rows.
func (g *concatGroup) bytes() int { return cap(g.data) + concatRowBytes*cap(g.rows) }

// endRow records the row at the end of g.data, whose sort key and text begin at the given offsets. before is g.bytes() without it.
func (c *concat) endRow(g *concatGroup, key, text, before int) error {
	if len(g.data) > column.MaxData {
		return c.checkLen(len(g.data))
	}
	var head [8]byte
	copy(head[:], g.data[key:text])
	r := concatRow{head: binary.BigEndian.Uint64(head[:]), key: uint32(key), text: uint32(text), end: uint32(len(g.data))}
	if n := len(g.rows); n > 0 {
		r.identity = g.rows[n-1].end
	}
	var err error
	if g.kept > 0 && compareRows(g.data, r, g.rows[g.kept-1]) > 0 {
		g.data = g.data[:r.identity]
	} else if g.rows = append(column.Grow(g.rows, 1), r); c.shouldPrune(g) {
		err = c.prune(g)
	}
	c.size += int64(g.bytes() - before)
	return err
}

// shouldPrune holds each time that the rows have doubled, if they may be far more than the result. With DISTINCT, the merge of
// spilled states could drop the rows that remain.
func (c *concat) shouldPrune(g *concatGroup) bool {
	n := len(g.rows)
	return n&(n-1) == 0 && n > 2*g.kept && !c.identifies && c.isCut(len(g.data)/4)
}

// prune sorts the rows of a group, and drops those that cannot be in its result.
func (c *concat) prune(g *concatGroup) error {
	if err := c.sort(g.rows, g.data); err != nil {
		return err
	}
	data, length := make([]byte, 0, len(g.data)), -len(c.sep)
	for i, r := range g.rows {
		at := uint32(len(data))
		data, g.rows[i] = append(data, g.data[r.key:r.end]...), concatRow{r.head, at, at, at + r.text - r.key, at + r.end - r.key}
		if length += len(c.sep) + int(r.end-r.text); c.isCut(length) {
			g.rows, g.kept = g.rows[:i+1], i+1
			break
		}
	}
	g.data = data
	return nil
}

func (c *concat) appendText(dst []byte, args []arrow.Array, row int) []byte {
	for k, ft := range c.in {
		dst = datum.FromColumn(args[k], row, ft).AppendText(dst, ft)
	}
	return dst
}

func (c *concat) checkLen(n int) error {
	if n > column.MaxData || (c.limit > 0 && uint64(n) > c.limit) {
		return value.Errorf(value.CodeDataOutOfRange, "GROUP_CONCAT value is out of range in '%d bytes'", n)
	}
	return nil
}

func (c *concat) Merge(groups []uint32, state []arrow.Array) error { return c.Update(groups, state) }

func (c *concat) Partial(from, to int) ([]arrow.Array, error) {
	if len(c.order) > 0 {
		return oneColumn(c.orderedState(from, to))
	}
	texts, err := c.texts(from, to)
	if err != nil {
		return nil, err
	}
	return []arrow.Array{stringColumn(c.out, texts)}, nil
}

func (c *concat) Final(from, to int) (arrow.Array, error) {
	texts, err := c.texts(from, to)
	if err != nil {
		return nil, err
	}
	for i, text := range texts {
		if c.isCut(len(text)) {
			texts[i] = c.cut(text, int(c.cutAt))
			c.ctx.Warnings.Add(value.Errorf(codeCutValue, "Row %d was cut by GROUP_CONCAT()", from+i+1))
		}
	}
	return stringColumn(c.out, texts), nil
}

// codeCutValue is ER_CUT_VALUE_GROUP_CONCAT.
const codeCutValue = 1260

// cut shortens a text to at most n bytes, without parts of a character.
func (c *concat) cut(text []byte, n int) []byte {
	if c.out.Charset != "binary" {
		for n > 0 && !utf8.RuneStart(text[n]) {
			n--
		}
	}
	return text[:n]
}

// texts are those of groups.
func (c *concat) texts(from, to int) ([][]byte, error) {
	texts := make([][]byte, 0, to-from)
	for i := range c.groups[from:to] {
		g := &c.groups[from+i]
		if len(g.rows) > 0 {
			if err := c.join(g); err != nil {
				return nil, err
			}
		}
		texts = append(texts, g.text)
	}
	return texts, nil
}

// join makes the text of a group of rows in their order.
func (c *concat) join(g *concatGroup) error {
	if err := c.sort(g.rows, g.data); err != nil {
		return err
	}
	g.text = make([]byte, 0, 16)
	for i, r := range g.rows {
		if i > 0 {
			g.text = append(g.text, c.sep...)
		}
		g.text = append(g.text, g.data[r.text:r.end]...)
		if err := c.checkLen(len(g.text)); err != nil || c.isCut(len(g.text)) {
			return err
		}
	}
	return nil
}

// endEvery is how many comparisons of a sort are made before a look at whether the query has ended.
const endEvery = 4096

// sort sorts rows. Once the query has ended they are all the same, so that it comes to its end soon.
func (c *concat) sort(rows []concatRow, data []byte) (err error) {
	calls := 0
	slices.SortFunc(rows, func(a, b concatRow) int {
		if calls++; calls%endEvery == 0 && err == nil {
			err = c.ctx.Ended()
		}
		if err != nil {
			return 0
		}
		return compareRows(data, a, b)
	})
	return err
}

// compareRows orders rows by their keys, and then by their arrival.
func compareRows(data []byte, a, b concatRow) int {
	if a.head != b.head {
		return cmp.Compare(a.head, b.head)
	}
	return cmp.Or(bytes.Compare(data[a.key:a.text], data[b.key:b.text]), cmp.Compare(a.key, b.key))
}
