package expr

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// nullTest implements IS NULL and IS NOT NULL. If the argument is a column, it reads only the validity bitmap, and so does not
// decode an encoded column.
type nullTest struct {
	ft  *tipb.FieldType
	arg node
	not bool
	out vec
}

func buildNullTest(s *callSite) (node, error) {
	return &nullTest{ft: s.expr.FieldType, arg: s.args[0]}, nil
}

func isColumn(n node) bool {
	_, ok := n.(*columnNode)
	return ok
}

// varies reports whether n is not a constant.
func varies(n node) bool {
	_, ok := n.(*constNode)
	return !ok
}

func (t *nullTest) typ() *tipb.FieldType { return t.ft }

// negate inverts the test and sets its result type to ft.
func (t *nullTest) negate(ft *tipb.FieldType) {
	t.ft, t.not = ft, !t.not
}

// valid returns the validity bitmap of the argument. If bits is nil, either every row is NULL (all is true) or none is.
func (t *nullTest) valid(in *input) (bits []byte, all bool, err error) {
	if c, ok := t.arg.(*columnNode); ok {
		var a arrow.Array
		if e, err := in.encoded(c.offset); err != nil {
			return nil, false, err
		} else if e != nil {
			a = e
		} else if a, err = in.column(c.offset); err != nil {
			return nil, false, err
		}
		return column.NullBits(a), false, nil
	}
	v, err := t.arg.eval(in)
	if err != nil {
		return nil, false, err
	}
	if v.isConst() {
		return nil, v.null(0), nil
	}
	return v.valid, false, nil
}

func (t *nullTest) eval(in *input) (*vec, error) {
	bits, all, err := t.valid(in)
	if err != nil {
		return nil, err
	}
	t.out.reset(column.KindOf(t.ft), in.n)
	out := t.out.i64[:in.n]
	if bits == nil {
		truth := b2i(all != t.not)
		for i := range out {
			out[i] = truth
		}
		return &t.out, nil
	}
	isNull := b2i(!t.not)
	for i := range out {
		out[i] = int64(bits[i>>3]>>(i&7)&1) ^ isNull
	}
	return &t.out, nil
}

// selector returns a selection kernel, which selects rows without building a boolean column.
func (t *nullTest) selector() selectFn {
	return func(in *input, dst []int32) ([]int32, error) {
		bits, all, err := t.valid(in)
		if err != nil {
			return nil, err
		}
		if bits == nil && all == t.not {
			return dst[:0], nil
		}
		dst = dst[:in.len()]
		k, isNull := 0, b2i(!t.not)
		for j := range dst {
			i := in.at(j)
			dst[k] = int32(i)
			if bits == nil {
				k++
			} else {
				k += int(int64(bits[i>>3]>>(i&7)&1) ^ isNull)
			}
		}
		return dst[:k], nil
	}
}
