package distsql

import (
	"context"
	"errors"
	"io"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
)

// attempt is one request to a store in another process, which may die at any time.
//
// Rows are delivered only when they are final: when the store has reported the keys that they cover, as a plain scan does with each
// batch, or when the request is complete. After a failure, the other rows are discarded, and the request is repeated for the keys
// that are not covered. It reads the same snapshot, so no row is lost or counted twice, whatever the plan.
//
// The exception is output that exceeds its executor.Holdback. It is delivered at once, and the request cannot be repeated.
type attempt struct {
	s    *selector
	out  *stream
	held *executor.Holdback
	// covered has the keys of the final rows. premature is set while other rows have been delivered too.
	covered   *coprocessor.KeyRange
	premature bool
	err       error // of the gateway rather than the store
}

// run sends req. Its results are those of a kvclient.Call.
func (a *attempt) run(
	ctx context.Context, store Store, req *coprocessor.Request,
) (resp *coprocessor.Response, delivered bool, err error) {
	room := executor.HoldbackBytes * int64(1+len(req.Tasks))
	if a.out.here {
		room = fewBytes // keep then refuses the rows
	}
	a.held = a.s.holdbacks.NewHoldback(a.s.req.Fields, room)
	resp, err = store.Query(dag.WithProgress(ctx, a.cover), req, a.s.given(req.Ranges), a.add)
	if err == nil && resp.RegionError == nil && resp.Locked == nil {
		err = a.deliver()
	} else if resp != nil {
		if resp.Range = a.covered; a.premature {
			resp.Range = nil
		}
	} else if a.covered != nil && !a.premature {
		resp = &coprocessor.Response{Range: a.covered}
	}
	if cerr := a.held.Close(); cerr != nil && a.err == nil {
		a.err, err = cerr, cerr
	}
	return resp, a.covered != nil || a.premature, permanentIf(a.err, err)
}

func (a *attempt) add(b executor.Batch) error {
	if a.held.Add(b) && !a.premature {
		return nil
	}
	a.premature = true
	return a.deliver()
}

// cover is a dag.Progress.
func (a *attempt) cover(start, end []byte) error {
	a.covered, a.premature = &coprocessor.KeyRange{Start: start, End: end}, false
	return a.deliver()
}

// deliver passes on all rows that are held.
func (a *attempt) deliver() error {
	for a.err == nil {
		b, err := a.held.Next(a.s.ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if a.err = err; err == nil {
			a.err = a.s.enqueue(b, a.out)
		}
	}
	return a.err
}
