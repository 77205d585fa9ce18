package executor

import (
	"fmt"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
)

// HashPartitioner is the sending half of a hash exchange (shuffle) between the tasks of a query.
//
//	input -> ExchangeSender[hash(keys) % n] -> n tasks, each with a Join or Aggregation
//
// Keys that a join or a grouping considers equal go to the same partition, provided that all partitioners use the same key types.
// NULL keys are equal to each other. It is not safe for concurrent use.
type HashPartitioner struct {
	keys   probeSide // used only to evaluate the keys
	hasher *agg.Hasher
	hashes []uint64
	rows   [][]int32           // per partition: its rows in the current batch
	stages [][]*column.Builder // per partition: rows buffered until a batch is full
	emit   func(partition int, b Batch) error
}

// stageBytes is the size at which a partition's buffer is emitted even if it has fewer than column.BatchSize rows.
const stageBytes = 1 << 20

// NewHashPartitioner returns a partitioner for rows of the input types. s holds the keys and the types in which they are hashed,
// see ExchangeTypes. Full batches are passed to emit, which takes ownership of them.
func NewHashPartitioner(
	s *tipb.ExchangeSender, input []*tipb.FieldType, partitions int, env *Env, emit func(partition int, b Batch) error,
) (*HashPartitioner, error) {
	if len(s.PartitionKeys) == 0 || len(s.PartitionKeys) != len(s.Types) || len(input) == 0 || partitions < 1 {
		return nil, fmt.Errorf("executor: invalid hash exchange: %d columns, %d keys, %d key types, %d tasks",
			len(input), len(s.PartitionKeys), len(s.Types), partitions)
	}
	side := &joinSide{in: NewValues(input)}
	if err := side.compile(s.PartitionKeys, nil, env); err != nil {
		return nil, err
	}
	for i, k := range side.keys {
		if s.Types[i] == nil {
			return nil, fmt.Errorf("executor: key %d of an exchange has no type", i)
		}
		if !samePhysical(k.Type(), s.Types[i]) {
			side.convert[i] = s.Types[i]
		}
	}
	hasher, err := agg.NewExchangeHasher(s.Types)
	if err != nil {
		return nil, err
	}
	p := &HashPartitioner{
		keys: probeSide{joinSide: side, dense: newCompactor(s.Types)}, hasher: hasher, emit: emit,
		rows: make([][]int32, partitions), stages: make([][]*column.Builder, partitions),
	}
	for i := range p.stages {
		for _, ft := range input {
			p.stages[i] = append(p.stages[i], column.NewBuilder(ft, 0))
		}
	}
	return p, nil
}

// Add partitions the selected rows of b.
func (p *HashPartitioner) Add(b Batch) error {
	if err := p.keys.evalKeys(b); err != nil {
		return err
	}
	p.hashes = p.hasher.Hash(p.keys.values, b.Len(), p.hashes)
	for i := range p.rows {
		p.rows[i] = p.rows[i][:0]
	}
	for i, h := range p.hashes {
		at := h % uint64(len(p.rows)) // use the low bits: a spilling join partitions by the high bits
		p.rows[at] = append(p.rows[at], int32(b.Row(i)))
	}
	for i, rows := range p.rows {
		if len(rows) == 0 {
			continue
		}
		for c, stage := range p.stages[i] {
			if err := appendBounded(stage, b.Cols[c], rows); err != nil {
				return err
			}
		}
		if p.stages[i][0].Len() >= column.BatchSize || stagedBytes(p.stages[i]) >= stageBytes {
			if err := p.flush(i); err != nil {
				return err
			}
		}
	}
	return nil
}

func stagedBytes(stage []*column.Builder) (n int) {
	for _, b := range stage {
		n += 8*b.Len() + len(b.Data)
	}
	return n
}

// Flush emits the buffered rows of all partitions.
func (p *HashPartitioner) Flush() error {
	for i := range p.stages {
		if err := p.flush(i); err != nil {
			return err
		}
	}
	return nil
}

func (p *HashPartitioner) flush(i int) error {
	stage := p.stages[i]
	b := Batch{Rows: stage[0].Len()}
	if b.Rows == 0 {
		return nil
	}
	for _, c := range stage {
		b.Cols = append(b.Cols, c.Detach())
	}
	return p.emit(i, b)
}

// KeyTypes returns the types in which a grouping compares its keys.
func KeyTypes(keys []*tipb.Expr, input []*tipb.FieldType, env *Env) ([]*tipb.FieldType, error) {
	compiled, err := compileAll(keys, input, env)
	return typesOf(compiled), err
}

// ExchangeTypes returns the types in which both sides of a join must hash their keys so that equal keys reach the same task.
func ExchangeTypes(j *tipb.Join, left, right []*tipb.FieldType, env *Env) ([]*tipb.FieldType, error) {
	l, r := &joinSide{in: NewValues(left)}, &joinSide{in: NewValues(right)}
	if err := l.compile(j.LeftJoinKeys, nil, env); err != nil {
		return nil, err
	}
	if err := r.compile(j.RightJoinKeys, nil, env); err != nil {
		return nil, err
	}
	return unifyKeys(l, r)
}
