package physical

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Exchange is a partitioning exchange (shuffle). It sends each row of Reader to one of the tasks in the stores, by the values of
// Keys. The tasks run the pushed plan of an enclosing reader, which is called a stage. In that plan the exchange is a leaf, because
// its input is a separate request. The input is a scan or another stage.
//
//	Reader(Join(Exchange(Reader(a)), Exchange(Reader(Aggregate(Exchange(Reader(b)))))))
//
// A stage starts with a join of two exchanges, or with an aggregation, a sort or a window over one. All joins above that are
// broadcast joins.
type Exchange struct {
	Base
	Reader *Reader
	// Keys is empty if the stage has a single task.
	Keys []*scalar.Expr
	// Range, if not nil, replaces the hash of all keys. It is the same for both exchanges of a join.
	Range *RangeKey
}

// RangeKey partitions rows by one of their keys, at the region boundaries of a scan that has a LeadingKey.
type RangeKey struct {
	Key  int // index in Exchange.Keys
	Scan *Scan
}

// Inputs implements Node.
func (p *Exchange) Inputs() []Node { return nil }

// Explain implements Node.
func (p *Exchange) Explain(v Bindings) Explain {
	if len(p.Keys) == 0 {
		return p.line("ExchangeType: PassThrough")
	}
	if r := p.Range; r != nil {
		return p.line("ExchangeType: RangePartition, Range Col: " + v.text(p.Keys[r.Key]) + ", Regions: " + r.Scan.Scan.Alias)
	}
	return p.line("ExchangeType: HashPartition, Hash Cols: [" + v.list(p.Keys) + "]")
}

// Exchanges returns the exchanges at the leaves of the reader's pushed plan: two for a join, otherwise one, or nil.
func (p *Reader) Exchanges() []*Exchange {
	switch first := p.StageStart().(type) {
	case nil:
		return nil
	case *Join:
		return []*Exchange{first.Left.(*Exchange), first.Right.(*Exchange)}
	default:
		return []*Exchange{first.Inputs()[0].(*Exchange)}
	}
}

// StageStart returns the operator that reads the exchanges of the reader's pushed plan, or nil if it has none.
func (p *Reader) StageStart() Node {
	for above := p.Child; above != nil; above = firstInput(above) {
		if _, ok := firstInput(above).(*Exchange); ok {
			return above
		}
	}
	return nil
}

// LeadingKey returns the first column of the scan's keys if it is an ascending signed integer, and the bytes that precede its eight
// in every key. The scan's regions partition its rows by ranges of that column. It returns nil for other scans.
func (p *Scan) LeadingKey() (col *scalar.Column, prefix []byte) {
	t := p.Path.Table
	if t.Partitioning != nil || t.Inverted || t.Virtual {
		return nil, nil
	}
	offset := access.KeyColumns(t, p.Path.Index)[0].Offset
	if col = p.Scan.ColumnAt(offset); offset < 0 || col == nil || !IsSignedInt(scalar.Ref(col)) || p.Path.Index.StoresDesc(offset) {
		return nil, nil
	}
	if prefix = p.Path.KeyPrefix(); !p.Path.IntHandle() {
		prefix = append(prefix[:len(prefix):len(prefix)], datum.FlagInt)
	}
	return col, prefix
}

// IsSignedInt reports whether e has one of the signed integer types.
func IsSignedInt(e *scalar.Expr) bool {
	switch e.Type.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		return !scalar.IsUnsigned(e.Type)
	}
	return false
}
