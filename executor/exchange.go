package executor

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor/agg"
)

// RangeExchange is a type of ExchangeSender that tipb does not have. Its partition keys are a signed integer key, followed by
// ascending constants. Each constant is the first value of the next partition. NULL belongs to the first partition.
const RangeExchange tipb.ExchangeType = 64

// NewRangeSender returns a RangeExchange without destinations. It needs one destination more than it has bounds.
func NewRangeSender(key *tipb.Expr, keyType *tipb.FieldType, bounds []int64) *tipb.ExchangeSender {
	s := &tipb.ExchangeSender{Tp: RangeExchange, PartitionKeys: []*tipb.Expr{key}, Types: []*tipb.FieldType{keyType}}
	for _, v := range bounds {
		s.PartitionKeys = append(s.PartitionKeys, &tipb.Expr{Tp: tipb.ExprType_Int64, Val: memcmp.AppendInt64(nil, v)})
	}
	return s
}

// Partitioner is the sending half of an exchange (shuffle) between the tasks of a query.
//
//	input -> ExchangeSender[hash(keys) % n, or the range of a key] -> n tasks, each with a Join or Aggregation
//
// Keys that a join or a grouping considers equal go to the same partition, provided that all partitioners use the same key types
// or bounds. NULL keys are equal to each other. It is not safe for concurrent use.
type Partitioner struct {
	keys   probeSide // used only to evaluate the keys
	hasher *agg.Hasher
	hashes []uint64
	bounds []int64 // of a RangeExchange, which has no hasher
	// ofRange maps each range to a partition: the first one with the same destination.
	ofRange []int
	scatter
}

// NewPartitioner returns a partitioner with one partition for each destination of s. For the types in which keys are hashed, see
// ExchangeTypes. Full batches are passed to emit, which takes ownership of them.
func NewPartitioner(s *tipb.ExchangeSender, env *Env, emit func(partition int, b Batch) error) (*Partitioner, error) {
	input, partitions, keys := s.AllFieldTypes, len(s.EncodedTaskMeta), s.PartitionKeys
	if s.Tp == RangeExchange && len(keys) > 0 {
		keys = keys[:1]
	}
	if len(keys) == 0 || len(keys) != len(s.Types) || slices.Contains(s.Types, nil) || len(input) == 0 || partitions < 1 {
		return nil, fmt.Errorf("executor: invalid exchange: %d columns, %d keys, %d key types, %d tasks",
			len(input), len(keys), len(s.Types), partitions)
	}
	side := &joinSide{in: NewValues(input)}
	if err := side.compile(keys, nil, env); err != nil {
		return nil, err
	}
	side.compareAs(s.Types)
	p := &Partitioner{keys: probeSide{joinSide: side, dense: newCompactor(s.Types)}}
	p.scatter = newScatter(input, partitions, stageBytes, emit)
	var err error
	if s.Tp == RangeExchange {
		err = p.readBounds(s)
	} else {
		p.hasher, err = agg.NewExchangeHasher(s.Types)
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

func (p *Partitioner) readBounds(s *tipb.ExchangeSender) error {
	if len(s.PartitionKeys) != len(s.EncodedTaskMeta) || column.KindOf(s.Types[0]) != column.Int64 {
		return fmt.Errorf("executor: a range exchange needs a signed integer key and %d bounds", len(s.EncodedTaskMeta)-1)
	}
	for i, e := range s.PartitionKeys[1:] {
		v, _, err := memcmp.DecodeInt64(e.GetVal())
		if err != nil || e.GetTp() != tipb.ExprType_Int64 || i > 0 && v <= p.bounds[i-1] {
			return fmt.Errorf("executor: bound %d of a range exchange is not an ascending integer", i)
		}
		p.bounds = append(p.bounds, v)
	}
	first := map[string]int{}
	for i, meta := range slices.Backward(s.EncodedTaskMeta) {
		first[string(meta)] = i
	}
	for _, meta := range s.EncodedTaskMeta {
		p.ofRange = append(p.ofRange, first[string(meta)])
	}
	return nil
}

// Add partitions the selected rows of b.
func (p *Partitioner) Add(b Batch) error {
	if err := p.keys.evalKeys(b); err != nil {
		return err
	}
	if p.hasher != nil {
		p.assignByHash(b)
	} else if only, ok := p.assignByRange(b); ok {
		return p.emit(only, column.Compact(b))
	}
	return p.add(b)
}

func (p *Partitioner) assignByHash(b Batch) {
	p.hashes = p.hasher.Hash(p.keys.values, b.Len(), p.hashes)
	for i, h := range p.hashes {
		at := h % uint64(len(p.rows)) // use the low bits: a spilling join partitions by the high bits
		p.rows[at] = append(p.rows[at], int32(b.Row(i)))
	}
}

// assignByRange fills p.rows. If b is large and lies in one range, as most batches of a scan in key order do, it returns that
// partition instead.
func (p *Partitioner) assignByRange(b Batch) (only int, ok bool) {
	keys := p.keys.values[0].(*array.Int64)
	values := keys.Int64Values()[:b.Len()]
	if keys.NullN() == 0 && len(values) >= column.BatchSize/2 {
		if at := RangeOf(p.bounds, slices.Min(values)); at == RangeOf(p.bounds, slices.Max(values)) {
			return p.ofRange[at], true
		}
	}
	for i, v := range values {
		at := 0
		if keys.IsValid(i) {
			at = p.ofRange[RangeOf(p.bounds, v)]
		}
		p.rows[at] = append(p.rows[at], int32(b.Row(i)))
	}
	return 0, false
}

// RangeOf returns the number of ascending bounds that are at most v.
func RangeOf(bounds []int64, v int64) int { return upperBound(bounds, v) }

// Flush emits the buffered rows of all partitions.
func (p *Partitioner) Flush() error { return p.flush() }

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
