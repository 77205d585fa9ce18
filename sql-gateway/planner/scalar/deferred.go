package scalar

import (
	"math"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"
)

// A subquery runs before the expression that uses its result, but its error counts only if the expression evaluates that result.
// So a failed subquery yields a failure code, and the expression adds the code to the greatest BIGINT. The overflow is an error in
// every SQL mode and on every store, and its message contains the code, by which the gateway restores the original error.

// firstFailureCode is the code of a statement's first deferred error. It is an arbitrary number that queries are unlikely to use.
const firstFailureCode int64 = 7_413_902_658_000_000_000

// The numbers of the deferred errors that all statements share. A statement's own errors follow them.
const (
	TooManyRows    = iota // error 1242
	ConcatTooLong         // error 1260
	SharedFailures        // their count
)

// FailureCode returns the code of a statement's deferred error number n.
func FailureCode(n int) int64 { return firstFailureCode + int64(n) }

// FailureIn parses the message of an overflow error and returns the number of the deferred error that it encodes.
func FailureIn(message string) (n int, ok bool) {
	first := strconv.FormatInt(firstFailureCode, 10)
	at := strings.Index(message, strings.TrimRight(first, "0"))
	if at < 0 || len(message) < at+len(first) {
		return 0, false
	}
	code, err := strconv.ParseInt(message[at:at+len(first)], 10, 64)
	return int(code - firstFailureCode), err == nil
}

// raise returns an expression that is NULL where code is NULL, and overflows where it is a failure code.
func raise(code *Expr) *Expr {
	args := []*Expr{IntConst(math.MaxInt64), code}
	return &Expr{Kind: KindFunc, Type: IntType(), Sig: tipb.ScalarFuncSig_PlusInt, Name: "plus", Args: args, Coercion: 5}
}

// Failing returns an expression of type ft that raises deferred error number n when it is evaluated. ft must not be ENUM or SET.
func Failing(n int, ft *tipb.FieldType) *Expr {
	args := []*Expr{raise(IntConst(FailureCode(n))), {Kind: KindConst, Type: Nullable(ft), Coercion: 6}}
	return &Expr{Kind: KindFunc, Type: Nullable(ft), Sig: caseSigs[EvalOf(ft)], Name: "case", Args: args, Coercion: 2}
}

// UnlessFailed returns an expression that evaluates to e, but raises the deferred error in rows where the column failure holds a
// code.
func (b *Builder) UnlessFailed(failure *Column, e *Expr) (*Expr, error) {
	return b.CaseOf([]*Expr{raise(Ref(failure)), NullConst(), e})
}

// UnlessLonger returns an expression that evaluates to list, a result of GROUP_CONCAT, but raises ConcatTooLong in rows where that
// has more than limit bytes.
func (b *Builder) UnlessLonger(list *Expr, limit int64) (*Expr, error) {
	length := &Expr{
		Kind: KindFunc, Type: IntType(), Sig: tipb.ScalarFuncSig_Length, Name: "length", Args: []*Expr{list}, Coercion: 5,
	}
	long, err := b.Compare(CmpGT, length, IntConst(limit))
	if err != nil {
		return nil, err
	}
	code, err := b.CaseOf([]*Expr{long, IntConst(FailureCode(ConcatTooLong))})
	if err != nil {
		return nil, err
	}
	args := []*Expr{raise(code), {Kind: KindConst, Type: list.Type, Coercion: 6}, list}
	return &Expr{
		Kind: KindFunc, Type: list.Type, Sig: caseSigs[EvalString], Name: "case", Args: args,
		Coercion: list.Coercion, Yields: list.Yields,
	}, nil
}

// Precomputed returns an expression that evaluates e in rows where the column failed is true, and is the column value elsewhere.
func Precomputed(value, failed *Column, e *Expr) *Expr {
	return &Expr{
		Kind: KindFunc, Type: e.Type, Sig: caseSigs[EvalOf(e.Type)], Name: "case", Args: []*Expr{Ref(failed), e, Ref(value)},
		Coercion: e.Coercion, Yields: e.Yields,
	}
}
