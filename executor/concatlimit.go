package executor

import (
	"iter"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor/expr"
)

// A DAG has no field for group_concat_max_len. As in TiDB, the value is in the Val of each GROUP_CONCAT.

// SetConcatLimit records in a list of executors where x cuts the results of GROUP_CONCAT, if it does. It modifies the executors.
func SetConcatLimit(list []*tipb.Executor, x *expr.Context) {
	if x.RejectsLongConcat() {
		return
	}
	for f := range concatsIn(list) {
		f.Val = memcmp.AppendUint64(nil, x.GroupConcatMaxLen)
	}
}

// ConcatLimit returns the value of SetConcatLimit for expr.Context.GroupConcatMaxLen, or 0 if there is none.
func ConcatLimit(list []*tipb.Executor) uint64 {
	for f := range concatsIn(list) {
		if limit, _, err := memcmp.DecodeUint64(f.Val); err == nil {
			return limit
		}
	}
	return 0
}

func concatsIn(list []*tipb.Executor) iter.Seq[*tipb.Expr] {
	return func(yield func(*tipb.Expr) bool) {
		for _, e := range list {
			for _, f := range e.GetAggregation().GetAggFunc() {
				if f.GetTp() == tipb.ExprType_GroupConcat && !yield(f) {
					return
				}
			}
		}
	}
}
