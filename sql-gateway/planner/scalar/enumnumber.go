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
	if op > CmpEQ || ft.Tp != column.TypeEnum || !isIntegerConst(n) || !namesIdentifyValues(col) {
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
		names = append(names, enumName(col, number))
	}
	return names
}

// namesOfList is namesOfNumbers for the list of an IN. It returns nil unless all elements are integer constants or NULL.
//
//	e IN (1, 3)  =>  e IN ('a', 'c')   for ENUM('a', 'b', 'c')
func namesOfList(col *Expr, list []*Expr) (names []*Expr) {
	if !namesIdentifyValues(col) {
		return nil
	}
	found := false
	for _, n := range list {
		switch {
		case n.IsNull():
			names = append(names, n)
		case !isIntegerConst(n):
			return nil
		case n.Value().Uint64() <= uint64(len(col.Type.Elems)): // false for negative numbers
			names, found = append(names, enumName(col, n.Value().Uint64())), true
		}
	}
	if !found {
		return nil
	}
	return names
}

// namesIdentifyValues reports whether col is an ENUM column that equals a name exactly if it has that name's number.
func namesIdentifyValues(col *Expr) bool {
	ft := col.Type
	return ft.Tp == column.TypeEnum && col.IsCol() && col.HasOwnCollation() && !IsBinaryString(ft) && !isTranscoded(ft) &&
		!mayMatchSeveralNumbers(ft, col)
}

func isIntegerConst(n *Expr) bool {
	return n.IsConst() && EvalOf(n.Type) == EvalInt && (n.ValueKind() == datum.Int64 || n.ValueKind() == datum.Uint64)
}

// enumName returns the name of a number of the ENUM column col.
func enumName(col *Expr, number uint64) *Expr {
	name := value.EnumName(col.Type.Elems, number)
	return WithNotNull(Const(datum.NewBytes([]byte(name)), StringType(len(name), col.Type)))
}
