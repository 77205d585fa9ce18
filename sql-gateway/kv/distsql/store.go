package distsql

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// Store is a store that streams the rows of a DAG request: by reference in the same process, else over Arrow Flight.
type Store interface {
	kvclient.Store
	Exchanger
	// Query runs a DAG request and hands each batch to sink, which may use it until it returns (column.Compact keeps
	// it) and be called by several goroutines at a time. given are the rows of the plan's receivers, in its order. The response
	// carries region_error, locked or other_error, and in data a tipb.SelectResponse without chunks (error, warnings, execution
	// summaries). Region errors and locks are reported before the first batch. An error from sink stops the query and is returned;
	// executor.ErrNoRoom says that the store does not take what is given. With the error of a call that broke off may
	// come a response, whose range is what the batches so far answer for.
	Query(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error) (*coprocessor.Response, error)
}

// call has a store stream its rows into out.
func (s *selector) call(out *stream) kvclient.Call {
	if s.sends {
		return s.sendRows
	}
	return func(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (resp *coprocessor.Response, delivered bool, err error) {
		store, ok := st.(Store)
		if !ok {
			return nil, false, kvclient.Permanent(fmt.Errorf("%T does not stream rows", st))
		}
		var some atomic.Bool
		var sinkErr atomic.Pointer[error]
		resp, err = store.Query(ctx, req, s.req.Given, func(b executor.Batch) error {
			some.Store(true)
			err := s.deliver(b, out)
			if err != nil {
				sinkErr.CompareAndSwap(nil, &err)
			}
			return err
		})
		delivered = some.Load()
		switch first := sinkErr.Load(); {
		case err != nil && first != nil:
			err = kvclient.Permanent(*first)
		case errors.Is(err, executor.ErrNoRoom):
			err = kvclient.Permanent(err)
		}
		return resp, delivered, err
	}
}
