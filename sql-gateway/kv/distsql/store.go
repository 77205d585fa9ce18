package distsql

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// Store is a store that streams the rows of a DAG request: by reference within a process, and otherwise over Arrow Flight.
type Store interface {
	kvclient.Store
	Exchanger
	// Query runs a DAG request and passes each batch to sink, from one goroutine. The batch is dense and belongs to sink. given holds
	// the broadcast build sides of the plan's receivers, in plan order.
	//
	// The response carries region_error, locked or other_error. Its data is a tipb.SelectResponse without chunks: the error,
	// warnings and execution summaries. Region errors and locks are reported before the first batch.
	//
	// An error from sink stops the query and is returned. executor.ErrNoRoom means that the store has no room for the broadcast
	// rows. An interrupted call may return a response together with its error. The range of that response is the one covered by the
	// batches delivered so far. A store in another process also reports that range to the dag.Progress of ctx.
	Query(
		ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
	) (*coprocessor.Response, error)
	// ScanFiles is Query for a dag.RequestFiles.
	ScanFiles(
		ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
	) (*coprocessor.Response, error)
}

// call returns the kvclient.Call that streams a store's rows into out. For the input of an exchange, the call sends them to the
// tasks instead.
func (s *selector) call(out *stream) kvclient.Call {
	if s.to != nil {
		return s.sendRows
	}
	return func(
		ctx context.Context, st kvclient.Store, req *coprocessor.Request,
	) (resp *coprocessor.Response, delivered bool, err error) {
		store, ok := st.(Store)
		if !ok {
			return nil, false, kvclient.Permanent(fmt.Errorf("%T does not stream rows", st))
		}
		if !store.InProcess() {
			return (&attempt{s: s, out: out}).run(ctx, store, req)
		}
		// A store in this process does not die alone, so its rows are final at once.
		var sink struct {
			gotBatch bool
			err      error
		}
		resp, err = store.Query(ctx, req, s.given(req.Ranges), func(b executor.Batch) error {
			sink.gotBatch, sink.err = true, s.enqueue(b, out)
			return sink.err
		})
		return resp, sink.gotBatch, permanentIf(sink.err, err)
	}
}

// permanentIf returns the error of a call, marked as permanent if it stems from sinkErr or if another try cannot help.
func permanentIf(sinkErr, err error) error {
	switch {
	case err != nil && sinkErr != nil:
		return kvclient.Permanent(sinkErr)
	case errors.Is(err, executor.ErrNoRoom):
		return kvclient.Permanent(err)
	}
	return err
}
