package scalar

import (
	"cmp"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// namesListedMax is the largest number of ENUM members that take the place of a comparison with a number.
const namesListedMax = 1024

// namesOfNumbers returns the names of the values of the ENUM column col whose numbers satisfy a comparison with the integer
// constant n. An index can be searched for these. It returns nil if there are none, or if names do not identify the values.
//
//	e >= 2  =>  e IN ('b', 'c')   for ENUM('a', 'b', 'c')
func namesOfNumbers(op CmpOp, col, n *Expr) (names []*Expr) {
	ft := col.Type
	if op > CmpEQ || ft.Tp != column.TypeEnum || !col.IsCol() || !n.IsConst() || EvalOf(n.Type) != EvalInt ||
		n.ValueKind() != datum.Int64 && n.ValueKind() != datum.Uint64 ||
		!col.HasOwnCollation() || IsBinaryString(ft) || isTranscoded(ft) || mayMatchSeveralNumbers(ft, col) {
		return nil
	}
	d := n.Value()
	for number := range uint64(len(ft.Elems) + 1) { // 0 is the error value, whose name is empty
		order := 1
		if d.Kind() == datum.Uint64 || d.Int64() >= 0 {
			order = cmp.Compare(number, d.Uint64())
		}
		if ![...]bool{CmpLT: order < 0, CmpLE: order <= 0, CmpGT: order > 0, CmpGE: order >= 0, CmpEQ: order == 0}[op] {
			continue
		}
		if len(names) == namesListedMax {
			return nil
		}
		name := value.EnumName(ft.Elems, number)
		names = append(names, WithNotNull(Const(datum.NewBytes([]byte(name)), StringType(len(name), ft))))
	}
	return names
}
