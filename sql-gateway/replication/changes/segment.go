package changes

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/klauspost/compress/s2"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// segment is one stored value of the log. It holds whole transactions, or one chunk of a large transaction. It includes the
// definitions of all tables that its rows belong to, so it can be decoded on its own. The format is:
//
//	format byte, then an s2 block of:
//	  position of the first transaction: file, offset
//	  number of further chunks
//	  tables: count, then the JSON of each (schema.TableRecord)
//	  transactions: count, then for each: kind, commit_ts, start_ts, size, contents
//
// Numbers are uvarints, and byte strings are prefixed with their length. The contents of a transaction are rows, or the JSON of a
// Statement. A row is:
//
//	table number << 2 | has after value << 1 | has before value, record key, before value, after value
type segment struct {
	Position // of the first transaction
	// more is the number of further chunks of the last transaction.
	more   uint64
	tables []*schema.Table
	txns   []segmentTxn
}

type segmentTxn struct {
	kind     byte
	commitTS uint64
	startTS  uint64
	size     uint64 // size in MySQL's format
	contents []byte
}

const (
	segmentFormat = 1

	kindRows      = 0
	kindStatement = 1
)

var errSegment = errors.New("corrupt segment of the binary log")

// tableSet assigns numbers to the table definitions of a segment.
type tableSet struct {
	list []*schema.Table
	at   map[*schema.Table]uint64
}

func (s *tableSet) number(t *schema.Table) uint64 {
	n, ok := s.at[t]
	if !ok {
		if s.at == nil {
			s.at = make(map[*schema.Table]uint64)
		}
		n = uint64(len(s.list))
		s.list, s.at[t] = append(s.list, t), n
	}
	return n
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// rawRow is a changed row in its stored encoding.
type rawRow struct {
	table         *schema.Table
	key           []byte
	before, after []byte // nil for an insert or a delete, respectively
}

func (s *tableSet) appendRow(dst []byte, r *rawRow) []byte {
	head := s.number(r.table) << 2
	if r.before != nil {
		head |= 1
	}
	if r.after != nil {
		head |= 2
	}
	dst = appendBytes(binary.AppendUvarint(dst, head), r.key)
	if r.before != nil {
		dst = appendBytes(dst, r.before)
	}
	if r.after != nil {
		dst = appendBytes(dst, r.after)
	}
	return dst
}

// encode returns the stored form of the segment. It uses *scratch as a buffer.
func (s *segment) encode(scratch *[]byte) ([]byte, error) {
	b := *scratch
	b = binary.AppendUvarint(b, uint64(s.File))
	b = binary.AppendUvarint(b, s.Offset)
	b = binary.AppendUvarint(b, s.more)
	b = binary.AppendUvarint(b, uint64(len(s.tables)))
	for _, t := range s.tables {
		record, err := json.Marshal(schema.TableRecord{Table: t})
		if err != nil {
			return nil, err
		}
		b = appendBytes(b, record)
	}
	b = binary.AppendUvarint(b, uint64(len(s.txns)))
	for i := range s.txns {
		t := &s.txns[i]
		b = append(b, t.kind)
		b = binary.AppendUvarint(b, t.commitTS)
		b = binary.AppendUvarint(b, t.startTS)
		b = binary.AppendUvarint(b, t.size)
		b = appendBytes(b, t.contents)
	}
	bound := s2.MaxEncodedLen(len(b))
	if bound < 0 {
		return nil, fmt.Errorf("a segment of %d bytes is too large for the binary log", len(b))
	}
	val := make([]byte, 1+bound)
	val[0], *scratch = segmentFormat, reuse(b)
	return val[:1+len(s2.Encode(val[1:], b))], nil
}

// byteReader consumes numbers and byte strings from a buffer. It sets bad if the buffer is truncated or malformed.
type byteReader struct {
	b   []byte
	bad bool
}

func (in *byteReader) uvarint() uint64 {
	v, n := binary.Uvarint(in.b)
	if n <= 0 {
		in.bad, in.b = true, nil
		return 0
	}
	in.b = in.b[n:]
	return v
}

func (in *byteReader) bytes() []byte {
	n := in.uvarint()
	if n > uint64(len(in.b)) {
		in.bad, in.b = true, nil
		return nil
	}
	b := in.b[:n:n]
	in.b = in.b[n:]
	return b
}

func (in *byteReader) byte() byte {
	if len(in.b) == 0 {
		in.bad = true
		return 0
	}
	b := in.b[0]
	in.b = in.b[1:]
	return b
}

// decodeSegment decodes a segment. define converts a table's JSON record to its definition.
func decodeSegment(val []byte, define func(record []byte) (*schema.Table, error)) (*segment, error) {
	if len(val) == 0 || val[0] != segmentFormat {
		return nil, fmt.Errorf("%w: unknown format", errSegment)
	}
	raw, err := s2.Decode(nil, val[1:])
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errSegment, err)
	}
	in := &byteReader{b: raw}
	s := &segment{Position: Position{File: uint32(in.uvarint()), Offset: in.uvarint()}, more: in.uvarint()}
	for n := in.uvarint(); n > 0 && !in.bad; n-- {
		t, err := define(in.bytes())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errSegment, err)
		}
		s.tables = append(s.tables, t)
	}
	for n := in.uvarint(); n > 0 && !in.bad; n-- {
		s.txns = append(s.txns, segmentTxn{
			kind: in.byte(), commitTS: in.uvarint(), startTS: in.uvarint(), size: in.uvarint(), contents: in.bytes(),
		})
	}
	if in.bad || len(in.b) > 0 {
		return nil, errSegment
	}
	return s, nil
}

// eachRow yields the rows encoded in contents. They alias contents.
func (s *segment) eachRow(contents []byte, yield func(*rawRow) error) error {
	in := &byteReader{b: contents}
	for len(in.b) > 0 {
		head := in.uvarint()
		r := rawRow{key: in.bytes()}
		if head&1 != 0 {
			r.before = in.bytes()
		}
		if head&2 != 0 {
			r.after = in.bytes()
		}
		if in.bad || head>>2 >= uint64(len(s.tables)) {
			return errSegment
		}
		r.table = s.tables[head>>2]
		if err := yield(&r); err != nil {
			return err
		}
	}
	return nil
}
