package flight

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/flight"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/executor"
)

// Exchanger runs one store's part of a query that shuffles rows between stores. It is safe for concurrent use.
type Exchanger struct{ c *Client }

// NewExchanger returns an Exchanger that uses the connection of c.
func NewExchanger(c *Client) Exchanger { return Exchanger{c} }

// SendRows runs a DAG request that ends with an ExchangeSender. It returns when the sender's destination tasks have all rows. After
// an error, some rows may have been sent. After a region error or a lock in the response, none have.
func (e Exchanger) SendRows(ctx context.Context, req *copb.Request, broadcasts []*executor.Broadcast) (*copb.Response, error) {
	return e.RunSender(ctx, req, broadcasts, func(executor.Batch) error {
		return errors.New("the store returned rows instead of sending them to the exchange tasks")
	})
}

// RunSender is SendRows for a plan that may have an intermediate output channel. sink receives and owns its batches.
func (e Exchanger) RunSender(
	ctx context.Context, req *copb.Request, broadcasts []*executor.Broadcast, sink func(executor.Batch) error,
) (*copb.Response, error) {
	return e.c.Query(metadata.AppendToOutgoingContext(ctx, ExchangeHeader, "send"), req, broadcasts, sink)
}

// RunTask is RunStageTask for a plan without broadcasts, whatever the store's version.
func (e Exchanger) RunTask(
	ctx context.Context, req *copb.Request, ready func(id int64), complete <-chan int, sink func(executor.Batch) error,
) (*copb.Response, error) {
	return e.RunStageTask(ctx, req, nil, func(id int64, _ int) { ready(id) }, complete, sink)
}

// RunStageTask runs a plan whose first receivers get their rows from other stores, and the others from broadcasts. sink receives
// and owns the result batches or, if the plan ends with an ExchangeSender, those of its intermediate output channel. It calls
// ready with the task's ID and the store's dag.ExchangeVersion once the task can receive rows. The caller sends on complete the
// index of each receiver whose rows have all been sent, and finally closes it.
func (e Exchanger) RunStageTask(
	ctx context.Context, req *copb.Request, broadcasts []*executor.Broadcast,
	ready func(id int64, version int), complete <-chan int, sink func(executor.Batch) error,
) (*copb.Response, error) {
	sides, err := e.c.put(ctx, broadcasts)
	if err != nil {
		return nil, err
	}
	for _, s := range sides {
		ctx = metadata.AppendToOutgoingContext(ctx, givenHeaderFor(req.Tp), s.id)
	}
	cmd, err := req.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode request: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := e.c.rpc.DoExchange(ctx)
	if err != nil {
		return nil, err
	}
	start := &flight.FlightData{FlightDescriptor: &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: cmd}}
	if err := stream.Send(start); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	first, err := stream.Recv()
	if err != nil {
		return nil, err
	}
	id, err := strconv.ParseInt(string(first.AppMetadata), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("parse task ID: %w", err)
	}
	version, err := exchangeVersion(stream)
	if err != nil {
		return nil, err
	}
	ready(id, version)
	completionErr := make(chan error, 1)
	go func() { completionErr <- sendCompletions(ctx, stream, complete) }()
	resp, err := readTask(stream, sink)
	if err != nil || hasFailed(resp) {
		cancel() // the senders need not send the remaining rows
	}
	return resp, errors.Join(err, <-completionErr)
}

// exchangeVersion returns the version of the store that has answered a DoExchange.
func exchangeVersion(stream flight.FlightService_DoExchangeClient) (int, error) {
	h, err := stream.Header()
	if err != nil {
		return 0, err
	}
	if v := h.Get(versionHeader); len(v) > 0 {
		return strconv.Atoi(v[0])
	}
	return 1, nil
}

// sendCompletions forwards to the store the indexes of the receivers whose input is complete.
func sendCompletions(ctx context.Context, stream flight.FlightService_DoExchangeClient, complete <-chan int) error {
	for {
		select {
		case i, ok := <-complete:
			if !ok {
				return stream.CloseSend()
			}
			if err := stream.Send(&flight.FlightData{AppMetadata: []byte{byte(i)}}); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		case <-ctx.Done():
			return nil // the canceller reports the cause
		}
	}
}

func hasFailed(resp *copb.Response) bool {
	sel := new(tipb.SelectResponse)
	return resp.RegionError != nil || resp.OtherError != "" || sel.Unmarshal(resp.Data) != nil || sel.Error != nil
}

func readTask(stream flight.DataStreamReader, sink func(executor.Batch) error) (*copb.Response, error) {
	r := &physicalReader{from: stream}
	for {
		b, _, err := r.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if err := sink(b); err != nil {
			return nil, err
		}
	}
	if !r.ended {
		return nil, io.ErrUnexpectedEOF
	}
	resp := new(copb.Response)
	if err := resp.Unmarshal(r.last); err != nil {
		return nil, fmt.Errorf("decode response: %w", err)
	}
	return resp, nil
}
