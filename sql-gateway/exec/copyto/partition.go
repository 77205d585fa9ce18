package copyto

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/export"
)

const (
	// partitionsMax bounds the directories of an export.
	partitionsMax = 10_000
	// rowBits is the number of low bits of a sort key that count the rows. The others have the number of the partition.
	rowBits = 48
)

// partitioner writes one file for each partition, with its rows in the order of the query.
//
// Only a few files can be open at a time. The first partitions get these, and receive their rows at once. The partitioner returns
// all other rows as an operator, with a last column by which a sort makes each partition contiguous. That sort spills if it must.
type partitioner struct {
	*layout
	in     executor.Operator
	w      *writer
	types  []*tipb.FieldType
	direct []*file
	// numbers has the number of each partition by its values, and dirs its directory by that number.
	numbers map[string]int
	dirs    []string
	charged int64
	rows    int64

	// These belong to the current batch. selected has the rows of each direct file, and rest the others.
	selected    [][]int32
	rest        []int32
	sortKeys    []int64
	cols        []arrow.Array
	key, former []byte
}

func writePartitions(ctx context.Context, w *writer, in executor.Operator, l *layout, env *executor.Env) (err error) {
	p := &partitioner{layout: l, in: in, w: w, numbers: make(map[string]int), selected: make([][]int32, w.filesMax())}
	for _, f := range l.fields {
		p.types = append(p.types, f.Type)
	}
	keyType := &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagNotNull}
	key := &tipb.Expr{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, int64(len(p.types))), FieldType: keyType}
	p.types = append(p.types, keyType)
	plan := &tipb.Executor{Tp: tipb.ExecType_TypeSort, Sort: &tipb.Sort{
		Child: &tipb.Executor{Tp: tipb.ExecType_TypeExchangeReceiver}, ByItems: []*tipb.ByItem{{Expr: key}},
	}}
	sorted, err := executor.Build(plan, func(*tipb.Executor) (executor.Operator, error) { return p, nil }, env)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sorted.Close()) }()
	if err := executor.EachBatch(ctx, sorted, p.writeSorted); err != nil {
		return err
	}
	return p.endFiles()
}

// endFiles ends the open files. The sort has read all of its input by then.
func (p *partitioner) endFiles() error {
	for ; len(p.direct) > 0; p.direct = p.direct[1:] {
		if err := p.w.end(p.direct[0]); err != nil {
			return err
		}
	}
	return nil
}

// writeSorted writes rows that come from the sort. Their partition takes the place of the open files.
func (p *partitioner) writeSorted(b executor.Batch) error {
	keys, rows := b.Cols[len(p.fields)].(*array.Int64).Int64Values(), b.Sel
	if b.Cols = b.Cols[:len(p.fields)]; rows == nil {
		rows = column.Ascending(b.Rows)
	}
	for len(rows) > 0 {
		number := keys[rows[0]] >> rowBits
		n, _ := slices.BinarySearchFunc(rows, number+1, func(row int32, next int64) int { return int(keys[row]>>rowBits - next) })
		if len(p.direct) == 0 || p.direct[0].dir != p.dirs[number] {
			if err := p.endFiles(); err != nil {
				return err
			}
			p.direct = []*file{p.w.begin(p.dirs[number])}
		}
		b.Sel, rows = rows[:n], rows[n:]
		if err := p.w.add(p.direct[0], b); err != nil {
			return err
		}
	}
	return nil
}

// Fields implements executor.Operator.
func (p *partitioner) Fields() []*tipb.FieldType { return p.types }

// Close implements executor.Operator. The input stays open.
func (*partitioner) Close() error { return nil }

// Next implements executor.Operator.
func (p *partitioner) Next(ctx context.Context) (executor.Batch, error) {
	for {
		b, err := p.in.Next(ctx)
		if err == nil {
			err = p.assign(b)
		}
		if err != nil {
			return executor.Batch{}, err
		}
		p.cols = p.cols[:0]
		for _, i := range p.stored {
			p.cols = append(p.cols, b.Cols[i])
		}
		for i, f := range p.direct {
			if rows := p.selected[i]; len(rows) > 0 {
				if err := p.w.add(f, executor.Batch{Cols: p.cols, Sel: rows, Rows: b.Rows}); err != nil {
					return executor.Batch{}, err
				}
			}
		}
		if len(p.rest) > 0 {
			p.cols = append(p.cols, column.Primitive(column.Int64, b.Rows, arrow.Int64Traits.CastToBytes(p.sortKeys), nil, 0))
			return executor.Batch{Cols: p.cols, Sel: p.rest, Rows: b.Rows}, nil
		}
	}
}

// assign finds the partition of each row of a batch.
func (p *partitioner) assign(b executor.Batch) (err error) {
	printers := make([]export.Printer, len(p.keys))
	for k, i := range p.keys {
		printers[k] = p.all[i].NewPrinter(b.Cols[i], &err)
	}
	for i := range p.selected {
		p.selected[i] = p.selected[i][:0]
	}
	p.rest, p.sortKeys, p.former = p.rest[:0], column.Grow(p.sortKeys[:0], b.Rows)[:b.Rows], p.former[:0]
	for i, number := 0, 0; i < b.Len() && err == nil; i++ {
		row := b.Row(i)
		p.key = p.key[:0]
		for k, at := range p.keys { // each text is followed by its length plus one, and NULL is a length of 0
			begin := len(p.key) - 1
			if b.Cols[at].IsNull(row) {
				begin++
			} else {
				p.key = printers[k](p.key, row)
			}
			p.key = binary.LittleEndian.AppendUint32(p.key, uint32(len(p.key)-begin))
		}
		if string(p.key) != string(p.former) {
			var known bool
			if number, known = p.numbers[string(p.key)]; !known {
				if number = len(p.dirs); err == nil {
					err = p.addPartition(b, row, printers)
				}
			}
			p.key, p.former = p.former, p.key
		}
		if number < len(p.selected) {
			p.selected[number] = append(p.selected[number], int32(row))
		} else {
			p.rest, p.sortKeys[row], p.rows = append(p.rest, int32(row)), int64(number)<<rowBits|p.rows, p.rows+1
		}
	}
	return err
}

// addPartition adds the partition of a row, whose values are in p.key.
func (p *partitioner) addPartition(b executor.Batch, row int, printers []export.Printer) (err error) {
	const overhead = 512 // of a partition here and in the output
	if len(p.dirs) == partitionsMax {
		return invalid("PARTITION_BY gives more than %d directories", partitionsMax)
	}
	var dir []byte
	for k, at := range p.keys {
		var text []byte
		if b.Cols[at].IsValid(row) {
			text = printers[k]([]byte{}, row)
		}
		if dir, err = appendDirectory(dir, p.all[at], text); err != nil {
			return err
		}
		dir = append(dir, '/')
	}
	p.numbers[string(p.key)], p.dirs = len(p.dirs), append(p.dirs, string(dir[:len(dir)-1]))
	if len(p.direct) < len(p.selected) {
		p.direct = append(p.direct, p.w.begin(p.dirs[len(p.dirs)-1]))
	}
	return p.w.charge(&p.charged, p.charged+int64(len(p.key)+2*len(dir)+overhead))
}
