package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// SigSubquery runs a subquery when its value is needed. Its children are the subquery's number, and the values of its outer
// references. Only a gateway evaluates it.
const SigSubquery tipb.ScalarFuncSig = 1_000_053

// Subqueries runs the subqueries of a query on demand.
type Subqueries interface {
	// RunSubquery returns the value of a subquery for the given outer references.
	RunSubquery(number int, args []datum.Datum) (datum.Datum, error)
}

func subqueryRow(f *frame, i int) error {
	if f.ctx.Subqueries == nil {
		return &UnsupportedError{What: "a subquery outside of its query"}
	}
	out, err := f.ctx.Subqueries.RunSubquery(int(f.a[0].int(i)), f.datumArgs(i))
	if err != nil {
		return err
	}
	return f.out.setDatum(i, out)
}
