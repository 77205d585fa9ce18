package changes

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/klauspost/compress/s2"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// A segment is a value in the log: whole transactions, or a part of a large one. It has the definitions of all tables whose rows are in it, so that it can be read by
// itself:
//
//	format, s2 block of:
//	  position of the first transaction: file, offset
//	  number of further chunks
//	  tables      number, then the JSON of each (schema.TableRecord)
//	  transactions, each: kind, commit_ts, start_ts, size, length, contents
//
// Numbers are uvarints, and what has a length is behind it. The contents of a transaction are rows, or the JSON of a Statement. A row is
//
//	number of its table << 2 | has a value after << 1 | has one before, record key, value before, value after
type segment struct {
	Position // of the first transaction
	// more is the number of further chunks that the last transaction has.
	more   uint64
	tables []*schema.Table
	txns   []segmentTxn
}

type segmentTxn struct {
	kind     byte
	commitTS uint64
	startTS  uint64
	size     uint64 // in MySQL's format
	contents []byte
}

const (
	segmentFormat = 1

	kindRows      = 0
	kindStatement = 1
)

var errSegment = errors.New("corrupt segment of the binary log")

// tableSet numbers the definitions of a segment.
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

// rawRow is a row as the stores have it.
type rawRow struct {
	table         *schema.Table
	key           []byte
	before, after []byte // nil: there is none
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

// encode returns the value of a segment.
func (s *segment) encode() ([]byte, error) {
	var b []byte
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
	return append([]byte{segmentFormat}, s2.Encode(nil, b)...), nil
}

// input takes numbers and bytes from the front of a text. What is missing is noted.
type input struct {
	b   []byte
	bad bool
}

func (in *input) uvarint() uint64 {
	v, n := binary.Uvarint(in.b)
	if n <= 0 {
		in.bad, in.b = true, nil
		return 0
	}
	in.b = in.b[n:]
	return v
}

func (in *input) bytes() []byte {
	n := in.uvarint()
	if n > uint64(len(in.b)) {
		in.bad, in.b = true, nil
		return nil
	}
	b := in.b[:n:n]
	in.b = in.b[n:]
	return b
}

func (in *input) byte() byte {
	if len(in.b) == 0 {
		in.bad = true
		return 0
	}
	b := in.b[0]
	in.b = in.b[1:]
	return b
}

// decodeSegment reads a segment. define makes the tables of their records.
func decodeSegment(val []byte, define func(record []byte) (*schema.Table, error)) (*segment, error) {
	if len(val) == 0 || val[0] != segmentFormat {
		return nil, fmt.Errorf("%w: its format is not known", errSegment)
	}
	raw, err := s2.Decode(nil, val[1:])
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errSegment, err)
	}
	in := &input{b: raw}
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

// eachRow yields the rows in contents. They alias it.
func (s *segment) eachRow(contents []byte, yield func(*rawRow) error) error {
	in := &input{b: contents}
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
