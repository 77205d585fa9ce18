package flight_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/mpp"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor"
	scree "github.com/scree-db/scree/server/flight"
)

// ownStore is the ID of the store that numbered starts. All other store IDs reach the same server over the network.
const ownStore = 1

// newExchangeServer starts a server that exchanges rows with itself.
func newExchangeServer(t *testing.T, rows int64) (*server, scree.Exchanger) {
	s := numbered(t, rows)
	conn := s.conn
	service := scree.New(scree.Deps{
		ClusterID: clusterID, Coprocessor: s.endpoint, Placement: s.placement, Sides: s.sides, StoreID: ownStore,
		Peer: func(context.Context, uint64) (grpc.ClientConnInterface, error) { return conn, nil },
	})
	s.relay.FlightServer = service
	s.relay.at.Store(service)
	return s, scree.NewExchanger(s.gateway)
}

// runningTask is a task that collects the numbers that it receives.
type runningTask struct {
	id       int64
	complete chan int
	done     chan struct{}
	got      []int64
	resp     *copb.Response
	err      error
}

// startTask runs a plan over a one-column receiver, and returns when the task is ready to receive rows.
func startTask(
	ctx context.Context, t *testing.T, e scree.Exchanger, column *tipb.FieldType,
	sink func(*runningTask, executor.Batch) error, above ...*tipb.Executor,
) *runningTask {
	t.Helper()
	receiver := &tipb.Executor{
		Tp: tipb.ExecType_TypeExchangeReceiver, ExchangeReceiver: &tipb.ExchangeReceiver{FieldTypes: []*tipb.FieldType{column}},
	}
	dag := &tipb.DAGRequest{
		Executors: append([]*tipb.Executor{receiver}, above...), OutputOffsets: []uint32{0}, Flags: executor.FlagWholePlans,
	}
	data, err := dag.Marshal()
	require.NoError(t, err)
	r := &runningTask{complete: make(chan int, 1), done: make(chan struct{})}
	ready := make(chan struct{})
	go func() {
		defer close(r.done)
		r.resp, r.err = e.RunTask(ctx, &copb.Request{Tp: 103, Data: data, StartTs: readTS},
			func(id int64) { r.id = id; close(ready) }, r.complete,
			func(b executor.Batch) error { return sink(r, b) })
	}()
	select {
	case <-ready:
	case <-r.done:
		require.NoError(t, r.err)
	}
	return r
}

func collectNumbers(r *runningTask, b executor.Batch) error {
	r.got = append(r.got, b.Cols[0].(*array.Int64).Int64Values()...)
	return nil
}

// senderRequest returns a request that hash-partitions the table's numbers among tasks.
func senderRequest(t *testing.T, column *tipb.FieldType, stores []uint64, tasks ...int64) *copb.Request {
	t.Helper()
	key := []*tipb.Expr{{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, 0), FieldType: column}}
	types := []*tipb.FieldType{column}
	sender := &tipb.ExchangeSender{Tp: tipb.ExchangeType_Hash, PartitionKeys: key, Types: types, AllFieldTypes: types}
	for i, id := range tasks {
		meta, err := (&mpp.TaskMeta{ServerId: stores[i], TaskId: id}).Marshal()
		require.NoError(t, err)
		sender.EncodedTaskMeta = append(sender.EncodedTaskMeta, meta)
	}
	return request(t, types, &tipb.Executor{Tp: tipb.ExecType_TypeExchangeSender, ExchangeSender: sender})
}

// Each row reaches the task of its partition exactly once, on the same store or on another. A task ends when its receivers are
// marked complete.
func TestExchange(t *testing.T) {
	const rows = 40
	s, e := newExchangeServer(t, rows)
	ctx := context.Background()
	here, there := startTask(ctx, t, e, intType, collectNumbers), startTask(ctx, t, e, intType, collectNumbers)
	resp, err := e.SendRows(ctx, senderRequest(t, intType, []uint64{ownStore, 2}, here.id, there.id), nil)
	require.NoError(t, err)
	require.Empty(t, resp.OtherError)
	for _, r := range []*runningTask{here, there} {
		r.complete <- 0
		close(r.complete)
		<-r.done
		require.NoError(t, r.err)
		require.Greater(t, len(r.got), rows/8)
	}
	all := slices.Concat(here.got, there.got)
	slices.Sort(all)
	require.Equal(t, upTo(rows), all)
	s.eventually(func() bool { return s.endpoint.Running() == 0 && s.sides.Used() == 0 })
}

// A task that has reached its LIMIT does not block the senders.
func TestExchangeLimitDoesNotBlockSenders(t *testing.T) {
	s, e := newExchangeServer(t, 40)
	ctx := context.Background()
	r := startTask(ctx, t, e, intType, collectNumbers, &tipb.Executor{Tp: tipb.ExecType_TypeLimit, Limit: &tipb.Limit{Limit: 3}})
	_, err := e.SendRows(ctx, senderRequest(t, intType, []uint64{2}, r.id), nil)
	require.NoError(t, err)
	close(r.complete)
	<-r.done
	require.NoError(t, r.err)
	require.Len(t, r.got, 3)
	s.eventually(func() bool { return s.sides.Used() == 0 })
}

// Sending rows to a task whose query has ended fails. A region error is returned before any rows are sent.
func TestExchangeErrors(t *testing.T) {
	s, e := newExchangeServer(t, 40)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	r := startTask(ctx, t, e, intType, collectNumbers)
	moved := senderRequest(t, intType, []uint64{2}, r.id)
	moved.Context.RegionId = 4711
	resp, err := e.SendRows(ctx, moved, nil)
	require.NoError(t, err)
	require.EqualValues(t, 4711, resp.RegionError.RegionNotFound.RegionId)

	cancel()
	<-r.done
	require.Error(t, r.err)
	s.eventually(func() bool { return s.endpoint.Running() == 0 })
	for _, store := range []uint64{ownStore, 2} {
		s.eventually(func() bool {
			_, err = e.SendRows(context.Background(), senderRequest(t, intType, []uint64{store}, r.id), nil)
			return status.Code(err) == codes.Aborted
		})
	}
	_, err = e.SendRows(context.Background(), request(t, []*tipb.FieldType{intType}), nil)
	require.Equal(t, codes.InvalidArgument, status.Code(err), "a plan without a sender")
}

// Cancelling a query unblocks the senders that wait for its tasks to consume rows.
func TestExchangeCancelled(t *testing.T) {
	const rows, size = 40, 1 << 20 // more than the inboxes and gRPC's flow-control windows hold
	s, e := newExchangeServer(t, 0)
	text := &tipb.FieldType{Tp: column.TypeVarchar, Flen: size, Collate: -46}
	for i := int64(1); i <= rows; i++ {
		s.put(i, true, cell{text, datum.NewString(strings.Repeat("x", size))})
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	begun := make(chan struct{})
	r := startTask(ctx, t, e, text, func(*runningTask, executor.Batch) error {
		close(begun)
		<-ctx.Done()
		return ctx.Err()
	})
	sent := make(chan error, 1)
	go func(req *copb.Request) {
		_, err := e.SendRows(ctx, req, nil)
		sent <- err
	}(senderRequest(t, text, []uint64{2}, r.id))
	<-begun
	cancel()
	require.Error(t, <-sent)
	<-r.done
	require.Error(t, r.err)
	s.eventually(func() bool { return s.endpoint.Running() == 0 && s.sides.Used() == 0 })
}

// A sender returns the columns of its intermediate output channel for all rows, and refuses a channel with other columns.
func TestExchangeReturnsKeys(t *testing.T) {
	const rows = 40
	_, e := newExchangeServer(t, rows)
	ctx := context.Background()
	r := startTask(ctx, t, e, intType, collectNumbers)
	send := func(offsets ...uint32) (keys []int64, err error) {
		req, plan := senderRequest(t, intType, []uint64{2}, r.id), new(tipb.DAGRequest)
		require.NoError(t, plan.Unmarshal(req.Data))
		plan.IntermediateOutputChannels = []*tipb.IntermediateOutputChannel{{ExecutorIdx: 1, OutputOffsets: offsets}}
		req.Data, err = plan.Marshal()
		require.NoError(t, err)
		_, err = e.RunSender(ctx, req, nil, func(b executor.Batch) error {
			keys = append(keys, b.Cols[0].(*array.Int64).Int64Values()...)
			return nil
		})
		return keys, err
	}
	for _, offsets := range [][]uint32{{}, {1}} {
		_, err := send(offsets...)
		require.Equal(t, codes.InvalidArgument, status.Code(err), offsets)
	}
	keys, err := send(0)
	require.NoError(t, err)
	r.complete <- 0
	close(r.complete)
	<-r.done
	require.Equal(t, upTo(rows), keys)
	require.Equal(t, keys, r.got)
}
