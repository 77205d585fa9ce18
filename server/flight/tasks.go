package flight

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/flight"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
)

// A query that shuffles rows between stores has a task on each of them. A task is a plan without scans, whose receivers get one
// partition of the rows that all stores read. It lives as long as the gateway's DoExchange stream, so it ends when the query ends
// or the gateway fails.

// tasks is the registry of the tasks on this store. The Service owns it, and mu guards byID. Each task is added and removed by its
// DoExchange handler, and its list of inboxes does not change in between.
type tasks struct {
	mu   sync.Mutex
	byID map[int64]*task
}

// task holds the inboxes of a plan's receivers.
type task struct{ inputs []*inbox }

// open creates the task for a plan and registers it under a random, unguessable ID. The last receivers, as many as there
// are broadcasts, get no inbox.
func (t *tasks) open(d *tipb.DAGRequest, broadcasts int, memory *executor.Memory) (id int64, made *task, err error) {
	made = &task{}
	for _, e := range d.Executors {
		if e.GetTp() == tipb.ExecType_TypeExchangeReceiver {
			fields := e.GetExchangeReceiver().GetFieldTypes()
			if err := checkFields(fields); err != nil {
				return 0, nil, err
			}
			made.inputs = append(made.inputs, newInbox(fields, memory))
		}
	}
	if broadcasts > len(made.inputs) {
		return 0, nil, fmt.Errorf("rows for %d of %d receivers", broadcasts, len(made.inputs))
	}
	made.inputs = made.inputs[:len(made.inputs)-broadcasts]
	t.mu.Lock()
	defer t.mu.Unlock()
	for id == 0 || t.byID[id] != nil {
		var random [8]byte
		rand.Read(random[:])
		id = int64(binary.LittleEndian.Uint64(random[:]) >> 1)
	}
	t.byID[id] = made
	return id, made, nil
}

func (t *tasks) close(id int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, in := range t.byID[id].inputs {
		_ = in.Close() // never fails
	}
	delete(t.byID, id)
}

// errNoTask is returned for a task that is not, or no longer, registered on this store.
var errNoTask = errors.New("the store has no such task: its query has ended")

// input returns the inbox of a task's receiver.
func (t *tasks) input(id int64, receiver int) (*inbox, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	found := t.byID[id]
	if found == nil || receiver < 0 || receiver >= len(found.inputs) {
		return nil, errNoTask
	}
	return found.inputs[receiver], nil
}

// DoExchange implements flight.FlightServer. It runs a task with this protocol:
//
//   - The client's first message carries a coprocessor.Request with the plan as its descriptor's command. GivenHeader names
//     the rows of the plan's last receivers, which are the build sides of broadcast joins.
//   - The server replies with versionHeader and the task's ID. From then on, stores may send rows to the task.
//   - Each further client message is one byte: the index of a receiver whose rows have all been sent.
//   - The server streams the result batches as for a DoGet with physical columns, followed by a coprocessor.Response. If the
//     plan ends with an ExchangeSender, the rows go to the tasks of the next stage instead; see partition.
//   - The client closes its side of the stream.
func (s *Service) DoExchange(stream flight.FlightService_DoExchangeServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	req, err := s.decodeRequest(stream.Context(), first.GetFlightDescriptor().GetCmd())
	if err != nil {
		return err
	}
	d, err := coprocessor.DecodePlan(req)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	h, _ := metadata.FromIncomingContext(stream.Context())
	given, err := s.takeGiven(h, req)
	if err != nil {
		return err
	}
	defer given.release()
	id, t, err := s.tasks.open(d, len(given.list), s.d.Sides)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	defer s.tasks.close(id)
	if err := stream.SetHeader(metadata.Pairs(versionHeader, strconv.Itoa(dag.ExchangeVersion))); err != nil {
		return err
	}
	if err := stream.Send(&flight.FlightData{AppMetadata: strconv.AppendInt(nil, id, 10)}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	completed := make(chan error, 1)
	go func() {
		err := t.readCompletions(stream)
		if err != nil {
			cancel()
		}
		completed <- err
	}()
	resp, err := s.runTask(ctx, req, d, t, given.rows(), stream)
	if err != nil {
		return asStatus(err)
	}
	if err := sendResponse(stream, resp); err != nil {
		return err
	}
	return asStatus(<-completed) // until then, senders may still deliver rows that are no longer needed
}

// runTask runs the plan d of a task, and sends its rows to the client or to the next stage.
func (s *Service) runTask(
	ctx context.Context, req *copb.Request, d *tipb.DAGRequest, t *task, given []*executor.Broadcast, client flight.DataStreamWriter,
) (*copb.Response, error) {
	receive := func(i int) (executor.Operator, error) {
		switch n := len(t.inputs); {
		case i < n:
			return t.inputs[i], nil
		case i < n+len(given):
			return given[i-n].Source(), nil
		}
		return nil, fmt.Errorf("receiver %d of %d", i, len(t.inputs)+len(given))
	}
	run := func(req *copb.Request, sink func(executor.Batch) error) (*copb.Response, error) {
		return s.d.Coprocessor.RunTask(ctx, req, receive, sink)
	}
	return s.deliver(ctx, req, d, run, client)
}

// deliver has run execute the plan d of req, and sends the rows to the client, or to the tasks of the plan's ExchangeSender.
func (s *Service) deliver(
	ctx context.Context, req *copb.Request, d *tipb.DAGRequest, run coprocessor.PlanRunner, client flight.DataStreamWriter,
) (*copb.Response, error) {
	partition := func(sender *tipb.ExchangeSender, below *tipb.DAGRequest, out *outlets) (*copb.Response, bool, error) {
		return s.d.Coprocessor.Partition(ctx, req, sender, below, run, out.write)
	}
	if sender, _ := coprocessor.SplitSender(d); sender != nil {
		return s.partition(ctx, d, client, partition)
	}
	var w *physicalWriter
	return run(req, func(b executor.Batch) error {
		if w == nil {
			w = newPhysicalWriter(client, typesIn(b))
		}
		return w.write(b, nil)
	})
}

// readCompletions marks receivers as complete as the gateway reports them, until the gateway closes its side of the stream.
func (t *task) readCompletions(from flight.DataStreamReader) error {
	for {
		m, err := from.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if len(m.AppMetadata) != 1 || int(m.AppMetadata[0]) >= len(t.inputs) {
			return status.Error(codes.InvalidArgument, "invalid receiver index")
		}
		t.inputs[m.AppMetadata[0]].finish()
	}
}

// receiveRows serves a DoPut in which another store sends rows to a receiver of a task. The descriptor's path holds the task's ID
// and the receiver's index. It replies when all rows of the stream are queued.
func (s *Service) receiveRows(first *flight.FlightData, stream flight.FlightService_DoPutServer) error {
	path := first.GetFlightDescriptor().GetPath()
	if len(path) != 2 {
		return status.Error(codes.InvalidArgument, "the path must be a task ID and a receiver index")
	}
	id, err1 := strconv.ParseInt(path[0], 10, 64)
	receiver, err2 := strconv.Atoi(path[1])
	if err := errors.Join(err1, err2); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	in, err := s.tasks.input(id, receiver)
	if err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	if err := readRows(typesOf(in.fields), &physicalReader{from: stream, first: first}, func(b executor.Batch) error {
		return in.put(stream.Context(), b)
	}); err != nil {
		return asStatus(err)
	}
	return stream.Send(&flight.PutResult{})
}
