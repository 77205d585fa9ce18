package expr

import (
	"encoding/binary"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

func inFunctions() functions {
	out := functions{}
	for typ, letter := range sigTypes {
		addNamed(out, "In"+typ, function{spec: letter + letter + "*:i", nulls: true, build: buildIn})
	}
	return out
}

// memberFn reports whether row i of v is one of a set of constants.
type memberFn func(v *vec, i int) bool

// members is a set of constants.
type members struct {
	selector func(col *columnNode, invert bool) selectFn // nil except for strings
	has      memberFn                                    // nil: there are none
	dense    *denseMembers                               // the same, where they are integers close together
}

// inNode is x IN (list). Constants of the list are in a set; what is not constant is compared one by one. The result is
// NULL where x is, and where no element equals x but one of them is NULL.
type inNode struct {
	callNode
	member members
	null   bool // a NULL among the constants
	orders []orderFn
	others []int // arguments that are not constant; parallel to orders
	invert bool  // NOT IN
}

func buildIn(s *callSite) (node, error) {
	n := &inNode{}
	n.init(s.ctx, s.fn, s.expr, s.args)
	n.run = eachRow(n.row)
	return n, n.bind(&n.frame)
}

// isIntegerList reports whether e is an IN with many integer literals. These get no nodes, and are decoded straight into the set:
// a runtime filter has thousands, and every worker of a scan compiles it.
func isIntegerList(e *tipb.Expr) bool {
	isOther := func(c *tipb.Expr) bool {
		ft := c.GetFieldType()
		return ft == nil || c.Tp != tipb.ExprType_Int64 && c.Tp != tipb.ExprType_Uint64 || len(c.Val) < 8 ||
			evalType(ft) != etInt || isEnum(ft)
	}
	return e.Sig == tipb.ScalarFuncSig_InInt && len(e.Children) > fewMembers && !slices.ContainsFunc(e.Children[1:], isOther)
}

// memberLiterals is memberInts for the list of an expression that isIntegerList.
func memberLiterals(x *tipb.FieldType, list []*tipb.Expr) members {
	return memberInts(x, len(list), func(i int) (int64, column.Kind) {
		if list[i].Tp == tipb.ExprType_Int64 {
			return decodeInt(list[i].Val), column.KindOf(list[i].FieldType)
		}
		return int64(binary.BigEndian.Uint64(list[i].Val)), column.KindOf(list[i].FieldType)
	})
}

func (n *inNode) bind(f *frame) error {
	if list := f.expr.Children[len(f.nums):]; len(list) > 0 {
		optimization.InListHashing.Applied()
		n.member = memberLiterals(f.args[0], list)
		return nil
	}
	var consts []*constNode
	for k, a := range f.nums[1:] {
		c, ok := a.(*constNode)
		switch {
		case ok && c.out.null(0):
			n.null = true
		case ok && f.ctx.Enabled(optimization.InListHashing):
			consts = append(consts, c)
		default:
			order, err := bindOrder(f, f.args[0], f.args[k+1])
			if err != nil {
				return err
			}
			n.orders, n.others = append(n.orders, order), append(n.others, k+1)
		}
	}
	if len(consts) == 0 {
		return nil
	}
	optimization.InListHashing.Applied()
	var err error
	n.member, err = bindMember(f, f.args[0], consts)
	return err
}

func (n *inNode) row(f *frame, i int) error {
	x := f.a[0]
	if x.null(i) {
		f.out.setNull(i)
		return nil
	}
	f.out.setBool(i, !n.invert)
	if n.member.has != nil && n.member.has(x, i) {
		return nil
	}
	null := n.null
	for k, arg := range n.others {
		y := f.a[arg]
		if y.null(i) {
			null = true
		} else if n.orders[k](x, y, i) == 0 {
			return nil
		}
	}
	if f.out.setBool(i, n.invert); null {
		f.out.setNull(i)
	}
	return nil
}

func (n *inNode) negate(ft *tipb.FieldType) {
	n.ft, n.invert = ft, !n.invert
}

// selector tests a column against a list of constants without a boolean column.
func (n *inNode) selector() selectFn {
	col, ok := n.nums[0].(*columnNode)
	if !ok || len(n.others) > 0 || n.member.has == nil || n.invert && n.null {
		return nil
	}
	if n.member.selector != nil {
		return n.member.selector(col, n.invert)
	}
	return func(in *input, dst []int32) ([]int32, error) {
		e, err := in.encoded(col.offset)
		if err != nil {
			return nil, err
		}
		if p, ok := e.(*column.Packed); ok && n.member.dense != nil && p.Width > 0 && p.Len() >= in.n {
			return dropNulls(column.NullBits(p), n.member.dense.choosePacked(p, n.invert, in.rowset, dst)), nil
		}
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		if d := n.member.dense; d != nil {
			return dropNulls(v.valid, chooseMembers(d, v.i64, -uint64(d.low), 0, n.invert, in.rowset, dst)), nil
		}
		return selectWhere(in.rowset, dst, func(i int) bool { return !v.null(i) && n.member.has(v, i) != n.invert }), nil
	}
}

// bindMember builds the set of constants in the form that suits x.
func bindMember(f *frame, x *tipb.FieldType, consts []*constNode) (members, error) {
	switch evalType(x) {
	case etInt, etTime, etDuration:
		return memberInts(x, len(consts), func(i int) (int64, column.Kind) { return consts[i].out.i64[0], consts[i].out.kind }), nil
	case etReal:
		return memberReals(consts), nil
	case etDecimal:
		return memberDecimals(x, consts), nil
	case etJSON:
		return members{has: func(v *vec, i int) bool {
			return slices.ContainsFunc(consts, func(c *constNode) bool { return compareJSON(v.str(i), c.out.str(0)) == 0 })
		}}, nil
	default:
		return memberStrings(f, consts)
	}
}

// fewMembers is the length up to which a list is faster to walk than to hash.
const fewMembers = 8

func memberInts(x *tipb.FieldType, count int, constant func(i int) (int64, column.Kind)) members {
	words := make([]int64, 0, count)
	unsigned := column.KindOf(x) == column.Uint64
	for i := range count {
		w, kind := constant(i)
		if w < 0 && unsigned != (kind == column.Uint64) {
			continue // no value of x's sign has this number
		}
		words = append(words, w)
	}
	return memberWords(words)
}

func memberWords(words []int64) members {
	if len(words) <= fewMembers {
		return members{has: func(v *vec, i int) bool {
			x, found := v.int(i), int64(0)
			for _, w := range words {
				found |= b2i(w == x)
			}
			return found != 0
		}}
	}
	low, high := slices.Min(words), slices.Max(words)
	if span, n := uint64(high-low), uint64(len(words)); span < denseWords*n || span < min(denseSpan, cachedWords*n) {
		d := newDenseMembers(words, low, uint64(high-low))
		return members{has: d.has, dense: d}
	}
	set := make(map[int64]struct{}, len(words))
	for _, w := range words {
		set[w] = struct{}{}
	}
	return members{has: func(v *vec, i int) bool {
		_, ok := set[v.int(i)]
		return ok
	}}
}

// denseWords is how many times as long as the list the interval of its numbers may be for a bitmap of the interval to be
// smaller and faster than a hash table. One of up to denseSpan bits stays in the processor's cache, and may be cachedWords times as long.
const (
	denseWords  = 512
	cachedWords = 4096
	denseSpan   = 8 << 20
)

// denseMembers has a bit for each number from the least of a list to the greatest, and one that is never set.
type denseMembers struct {
	bits []uint64
	low  int64
	span uint64
}

func newDenseMembers(words []int64, low int64, span uint64) *denseMembers {
	d := &denseMembers{bits: make([]uint64, (span+1)/64+1), low: low, span: span}
	for _, w := range words {
		at := uint64(w - low)
		d.bits[at/64] |= 1 << (at % 64)
	}
	return d
}

func (d *denseMembers) has(v *vec, i int) bool {
	at := uint64(v.int(i) - d.low)
	return at <= d.span && d.bits[at/64]>>(at%64)&1 != 0
}

func memberReals(consts []*constNode) members {
	set := make(map[float64]struct{}, len(consts))
	for _, c := range consts {
		set[c.out.f64[0]] = struct{}{}
	}
	return members{has: func(v *vec, i int) bool {
		_, ok := set[v.real(i)]
		return ok
	}}
}

// memberDecimals brings the constants to x's scale; those that are not exact there equal no value of x.
func memberDecimals(x *tipb.FieldType, consts []*constNode) members {
	var words []int64
	set := make(map[decimal256.Num]struct{}, len(consts))
	for _, c := range consts {
		coef, exact := floorAt(c.out.dec(0), scaleOf(x))
		if !exact {
			continue
		}
		if w, ok := column.CoefInt64(coef); ok {
			words = append(words, w)
		}
		set[coef] = struct{}{}
	}
	if column.KindOf(x) == column.Decimal64 {
		return memberWords(words)
	}
	return members{has: func(v *vec, i int) bool {
		_, ok := set[v.wide(i)]
		return ok
	}}
}

// memberStrings keys the set by sort keys, or by the strings themselves where equality is that of bytes.
func memberStrings(f *frame, consts []*constNode) (members, error) {
	c, err := f.collator()
	if err != nil {
		return members{}, err
	}
	key := keyOf(c)
	set, list := make(map[string]struct{}, len(consts)), make([][]byte, len(consts))
	for i, k := range consts {
		list[i] = k.out.str(0)
		set[string(key(nil, list[i]))] = struct{}{}
	}
	var buf []byte
	test := func(s []byte) bool {
		buf = key(buf, s)
		_, ok := set[string(buf)]
		return ok
	}
	prepare := func() rowFilter { return equalityFilter(c, list...) }
	return members{
		has:      func(v *vec, i int) bool { return test(v.str(i)) },
		selector: func(col *columnNode, invert bool) selectFn { return selectFiltered(f.ctx, col, test, invert, prepare) },
	}, nil
}

// keyOf gives a function from strings to bytes that are equal if and only if the strings are. It may use buf's memory.
func keyOf(c value.Collator) func(buf, s []byte) []byte {
	switch {
	case isBytewise(c):
		return func(_, s []byte) []byte { return s }
	case !c.CaseInsensitive() && c.PadSpace():
		return func(_, s []byte) []byte { return value.TrimSpaces(s) }
	default:
		c = value.Compact(c)
		return func(buf, s []byte) []byte { return c.AppendKey(buf[:0], s) }
	}
}
