package flight

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/mpp"
	"github.com/pingcap/tipb/go-tipb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
)

// sendRows serves a DoGet whose plan ends with an ExchangeSender, the sending side of a shuffle:
//
//	ExchangeSender <- ... <- scan of a local region
func (s *Service) sendRows(req *copb.Request, broadcasts []*executor.Broadcast, stream flight.FlightService_DoGetServer) error {
	d, err := coprocessor.DecodePlan(req)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	ctx := stream.Context()
	run := func(sender *tipb.ExchangeSender, below *tipb.DAGRequest, out *outlets) (*copb.Response, bool, error) {
		return s.d.Coprocessor.StreamPartitioned(ctx, req, sender, below, broadcasts, out.write)
	}
	resp, err := s.partition(ctx, d, stream, run)
	if err != nil {
		return err
	}
	return sendResponse(stream, resp)
}

// partition has run execute the plan below the ExchangeSender at the root of d, and sends the rows to the sender's destinations.
//
// Each task meta of the sender identifies a destination by its store (server_id), its task ID, and the receiver's index in that
// task (partition_id). If d has an intermediate output channel, its columns of all rows are also written to client. partition
// returns when all tasks have their rows. Its error is a status. After Aborted, rows may have been sent, and the client must not
// retry the request.
func (s *Service) partition(
	ctx context.Context, d *tipb.DAGRequest, client flight.DataStreamWriter,
	run func(sender *tipb.ExchangeSender, below *tipb.DAGRequest, out *outlets) (resp *copb.Response, sent bool, err error),
) (*copb.Response, error) {
	if s.d.Peer == nil {
		return nil, status.Error(codes.Unimplemented, "row exchange is not enabled on this store")
	}
	sender, below := coprocessor.SplitSender(d)
	if sender == nil || sender.Tp != tipb.ExchangeType_Hash && sender.Tp != executor.RangeExchange {
		return nil, status.Error(codes.InvalidArgument, "the plan must end with an ExchangeSender by hash or by range")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // aborts unfinished streams
	out := &outlets{s: s, ctx: ctx, fields: sender.AllFieldTypes}
	err := errors.Join(checkFields(sender.AllFieldTypes), out.addDestinations(sender.EncodedTaskMeta))
	if err == nil {
		err = out.addReturned(d.IntermediateOutputChannels, client)
	}
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	resp, sent, err := run(sender, below, out)
	if err == nil && (resp.RegionError != nil || resp.Locked != nil) && sent {
		err = errors.New("the region changed while its rows were being sent")
	}
	if err == nil {
		err = out.finish()
	}
	if err == nil {
		err = out.summarize(resp, d.GetCollectExecutionSummaries())
	}
	switch {
	case err == nil:
		return resp, nil
	case ctx.Err() != nil:
		return nil, asStatus(ctx.Err())
	}
	return nil, status.Error(codes.Aborted, err.Error())
}

// outlets holds the destinations of an exchange, indexed by partition.
type outlets struct {
	s      *Service
	ctx    context.Context
	fields []*tipb.FieldType
	list   []*outlet
	// returned are the columns that also go to client, which builds runtime filters from them.
	returned []uint32
	client   *physicalWriter
	// Totals sent so far. bytes counts only data sent to other stores.
	rows, batches, bytes uint64
}

// outlet delivers rows to one receiver of one task. On the same store it passes batches by reference. For another store it opens a
// DoPut stream when it has the first rows.
type outlet struct {
	store    uint64
	task     int64
	receiver int
	stream   flight.FlightService_DoPutClient
	w        *physicalWriter
}

func (o *outlets) addDestinations(metas [][]byte) error {
	for i, data := range metas {
		m := new(mpp.TaskMeta)
		if err := m.Unmarshal(data); err != nil {
			return fmt.Errorf("decode task %d of an exchange: %w", i, err)
		}
		o.list = append(o.list, &outlet{store: m.ServerId, task: m.TaskId, receiver: int(m.PartitionId)})
	}
	return nil
}

func (o *outlets) addReturned(channels []*tipb.IntermediateOutputChannel, client flight.DataStreamWriter) error {
	if len(channels) == 0 {
		return nil
	}
	if o.returned = channels[0].GetOutputOffsets(); len(channels) > 1 || len(o.returned) == 0 {
		return errors.New("an exchange has at most one intermediate output channel, which must have columns")
	}
	var fields []*tipb.FieldType
	for _, at := range o.returned {
		if int(at) >= len(o.fields) {
			return fmt.Errorf("returned column %d of %d", at, len(o.fields))
		}
		fields = append(fields, o.fields[at])
	}
	o.client = newPhysicalWriter(client, typesOf(fields))
	return nil
}

func (o *outlets) write(partition int, b executor.Batch) error {
	if o.client != nil {
		keys := executor.Batch{Rows: b.Rows}
		for _, at := range o.returned {
			keys.Cols = append(keys.Cols, b.Cols[at])
		}
		if err := o.client.write(keys, nil); err != nil {
			return err
		}
	}
	to := o.list[partition]
	o.rows += uint64(b.Rows)
	o.batches++
	if to.store == o.s.d.StoreID {
		in, err := o.s.tasks.input(to.task, to.receiver)
		if err != nil {
			return err
		}
		return in.put(o.ctx, b)
	}
	if to.w == nil {
		if err := o.connect(to); err != nil {
			return fmt.Errorf("store %d: %w", to.store, err)
		}
	}
	o.bytes += uint64(column.Size(b))
	err := to.w.write(b, nil)
	if errors.Is(err, io.EOF) { // Recv returns the actual error
		_, err = to.stream.Recv()
	}
	if err != nil {
		return fmt.Errorf("store %d: %w", to.store, err)
	}
	return nil
}

func (o *outlets) connect(to *outlet) error {
	conn, err := o.s.d.Peer(o.ctx, to.store)
	if err != nil {
		return err
	}
	if to.stream, err = flight.NewFlightServiceClient(conn).DoPut(o.ctx); err != nil {
		return err
	}
	to.w = newPhysicalWriter(to.stream, typesOf(o.fields))
	to.w.w.SetFlightDescriptor(&flight.FlightDescriptor{
		Type: flight.DescriptorPATH, Path: []string{strconv.FormatInt(to.task, 10), strconv.Itoa(to.receiver)},
	})
	return nil
}

// finish closes the streams and waits until all tasks have acknowledged their rows.
func (o *outlets) finish() error {
	for _, to := range o.list {
		if to.w != nil {
			if err := to.stream.CloseSend(); err != nil {
				return fmt.Errorf("store %d: %w", to.store, err)
			}
		}
	}
	for _, to := range o.list {
		if to.w != nil {
			if _, err := to.stream.Recv(); err != nil {
				return fmt.Errorf("store %d: %w", to.store, err)
			}
		}
	}
	return nil
}

// summarize adds to resp the number of returned rows, and the sender's execution summary if that is wanted.
func (o *outlets) summarize(resp *copb.Response, wantsSummary bool) error {
	if o.client == nil && !wantsSummary {
		return nil
	}
	sel := new(tipb.SelectResponse)
	if err := sel.Unmarshal(resp.Data); err != nil {
		return fmt.Errorf("decode response: %w", err)
	}
	if o.client != nil {
		sel.OutputCounts = []int64{int64(o.rows)}
	}
	if wantsSummary {
		sel.ExecutionSummaries = append(sel.ExecutionSummaries, &tipb.ExecutorExecutionSummary{
			NumProducedRows: &o.rows, NumIterations: &o.batches,
			TiflashNetworkSummary: &tipb.TiFlashNetWorkSummary{InnerZoneSendBytes: &o.bytes},
		})
	}
	var err error
	resp.Data, err = sel.Marshal()
	return err
}

// readRows passes each non-empty batch of a stream to sink. It fails if a batch's columns do not have the given types.
func readRows(types []arrow.DataType, r *physicalReader, sink func(executor.Batch) error) error {
	for {
		b, _, err := r.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if len(b.Cols) != len(types) {
			return status.Errorf(codes.InvalidArgument, "%d columns instead of %d", len(b.Cols), len(types))
		}
		for i, c := range b.Cols {
			if !arrow.TypeEqual(c.DataType(), types[i]) {
				return status.Errorf(codes.InvalidArgument, "column %d is %s instead of %s", i, c.DataType(), types[i])
			}
		}
		if b.Rows == 0 {
			continue
		}
		if err := sink(b); err != nil {
			return err
		}
	}
}
