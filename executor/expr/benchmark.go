package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// benchmarkNode implements BENCHMARK(count, expression). It evaluates the expression count times for each row, and returns 0.
type benchmarkNode struct {
	ctx   *Context
	ft    *tipb.FieldType
	count node
	work  node
	out   vec
	row   []int32
}

func buildBenchmark(s *callSite) (node, error) {
	count, err := coerce(s.args[0], etInt)
	return &benchmarkNode{ctx: s.ctx, ft: s.expr.FieldType, count: count, work: s.args[1]}, err
}

func (n *benchmarkNode) typ() *tipb.FieldType { return n.ft }

func (n *benchmarkNode) eval(in *input) (*vec, error) {
	counts, err := n.count.eval(in)
	if err != nil {
		return nil, err
	}
	n.out.reset(column.KindOf(n.ft), in.n)
	for k := range in.len() {
		i := in.at(k)
		n.out.i64[i] = 0
		if counts.null(i) || counts.negInt(i) {
			n.out.setNull(i)
			if !counts.null(i) {
				bad := value.Errorf(1411, "Incorrect count value: '%s' for function benchmark", counts.intText(i))
				if err := n.ctx.rejected(bad); err != nil {
					return nil, err
				}
			}
			continue
		}
		n.row = append(n.row[:0], int32(i))
		one := in.on(n.row)
		for done := uint64(0); done < counts.uint(i); done++ {
			if _, err := n.work.eval(one); err != nil {
				return nil, err
			}
			if done%1024 == 0 {
				if err := n.ctx.Ended(); err != nil {
					return nil, err
				}
			}
		}
	}
	return &n.out, nil
}
