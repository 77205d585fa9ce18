package distsql

import (
	"context"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/storage/kvclient"
)

// regionRequest is a coprocessor request that each region answers with a single response. Its fields are read-only.
type regionRequest struct {
	client *kvclient.Client
	snap   *kvclient.Snapshot
	tp     int64
	data   []byte
	call   kvclient.Call
	handle func(*coprocessor.Response) error
}

// run sends requests until all ranges of t are covered. If a region has changed, it splits the remaining ranges into new tasks.
func (r *regionRequest) run(ctx context.Context, t kvclient.Task) error {
	bo := r.client.NewBackoff()
	for todo := []kvclient.Task{t}; len(todo) > 0; {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		resp, rest, err := r.snap.Query(ctx, bo, todo[0], &coprocessor.Request{Tp: r.tp, Data: r.data}, r.call)
		if err != nil {
			return err
		}
		todo = todo[1:]
		if len(rest) > 0 {
			fresh, err := r.client.Tasks(ctx, bo, rest)
			if err != nil {
				return err
			}
			todo = append(fresh, todo...)
			continue
		}
		if err := r.handle(resp); err != nil {
			return err
		}
	}
	return nil
}

func callCoprocessor(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
	resp, err := st.Coprocessor(ctx, req)
	return resp, false, err
}
