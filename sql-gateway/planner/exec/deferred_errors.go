package exec

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// deferredErrors holds the errors of subqueries until an expression evaluates their results; see scalar.Failing.
//
// It belongs to one execution of a query, whose operators may use it from several goroutines. mu guards list. The list only grows,
// so an error number stays valid.
type deferredErrors struct {
	mu   sync.Mutex
	list []error // error number n is at n-scalar.SharedFailures
}

// maxDeferred is the list size from which an error is stored only if its code is new.
const maxDeferred = 4096

// add defers err and returns its number. ok is false if err is not an evaluation error: cancellation, memory exhaustion, and
// storage and lock errors end the statement immediately.
func (d *deferredErrors) add(err error) (n int, ok bool) {
	code, ok := evaluationCode(err)
	switch {
	case !ok:
		return 0, false
	case code == mysql.ErrSubqueryNo1Row:
		return scalar.TooManyRows, true
	case code == mysql.ErrDataOutOfRange:
		if n, deferred := scalar.FailureIn(err.Error()); deferred {
			return n, true
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.list) >= maxDeferred { // reuse an error with the same code; only the message may differ
		if i := slices.IndexFunc(d.list, func(e error) bool { c, _ := evaluationCode(e); return c == code }); i >= 0 {
			return scalar.SharedFailures + i, true
		}
	}
	d.list = append(d.list, err)
	return scalar.SharedFailures + len(d.list) - 1, true
}

// restore returns the deferred error for which err is the placeholder, or else err.
func (d *deferredErrors) restore(err error) error {
	if code, _ := evaluationCode(err); code != mysql.ErrDataOutOfRange {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch n, ok := scalar.FailureIn(err.Error()); {
	case !ok || n >= scalar.SharedFailures+len(d.list):
		return err
	case n == scalar.TooManyRows:
		return sqlerr.New(mysql.ErrSubqueryNo1Row)
	case n == scalar.ConcatTooLong:
		return &sqlerr.Error{Code: mysql.ErrCutValueGroupConcat, Message: "A row was cut by GROUP_CONCAT()"}
	default:
		return d.list[n-scalar.SharedFailures]
	}
}

// evaluationCode returns the MySQL code of an evaluation error, which is one that the data causes. ok is false for other errors.
func evaluationCode(err error) (code uint16, ok bool) {
	if err == nil {
		return 0, false
	}
	var (
		plan   *sqlerr.Error
		val    *value.Error
		signal interface {
			MySQLCode() uint16
			SQLState() string
		}
	)
	switch {
	case errors.As(err, &plan):
		return plan.Code, plan.Code != mysql.ErrUnknown && plan.Code != mysql.ErrTableDefChanged
	case errors.As(err, &val):
		return val.Code, val.Code != mysql.ErrUnknown && val.Code < firstResourceCode
	case errors.As(err, &signal):
		return signal.MySQLCode(), true
	}
	return 0, false
}

// firstResourceCode is the first of TiDB's own codes, which report exceeded limits and failures of the cluster.
const firstResourceCode = 8000

// restoringOp is the root of a plan with deferred errors. It replaces their placeholders with the original errors.
type restoringOp struct {
	executor.Operator
	errors *deferredErrors
}

func (r *restoringOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := r.Operator.Next(ctx)
	return b, r.errors.restore(err)
}

// deferScalar binds the results of a failed subquery to expressions that raise err. It returns err if that cannot be deferred.
func (o *opener) deferScalar(s *physical.ScalarPlan, err error) error {
	if !s.Deferred {
		return o.restore(err)
	}
	n, ok := o.deferred.add(err)
	if !ok {
		return err
	}
	for _, c := range s.Out {
		o.binds[c] = scalar.Failing(n, c.Type)
	}
	o.defers = true
	return nil
}

// restore returns the deferred error for which err is the placeholder, or else err.
func (o *opener) restore(err error) error {
	if !o.defers {
		return err
	}
	return o.deferred.restore(err)
}
