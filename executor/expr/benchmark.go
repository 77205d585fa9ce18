package expr

import "github.com/scree-db/scree/codec/value"

// benchmarkNode implements BENCHMARK(count, expression). It evaluates the expression count times for each row, and returns 0.
type benchmarkNode struct {
	callNode // of the count alone
	work     node
	in       *input
}

func buildBenchmark(s *callSite) (node, error) {
	n := &benchmarkNode{work: s.args[1]}
	n.init(s.ctx, s.fn, s.expr, s.args[:1])
	n.run = eachRow(n.row)
	return n, nil
}

func (n *benchmarkNode) eval(in *input) (*vec, error) {
	n.in = in
	return n.callNode.eval(in)
}

func (n *benchmarkNode) row(f *frame, i int) error {
	count := f.a[0]
	if count.negInt(i) {
		f.out.setNull(i)
		return f.ctx.rejected(value.Errorf(1411, "Incorrect count value: '%s' for function benchmark", count.intText(i)))
	}
	one := n.in.on([]int32{int32(i)})
	for done := range count.uint(i) {
		if _, err := n.work.eval(one); err != nil {
			return err
		}
		if done%1024 == 0 {
			if err := f.ctx.Ended(); err != nil {
				return err
			}
		}
	}
	return f.setInt(i, 0)
}
