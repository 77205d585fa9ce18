package kvclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/pingcap/tipb/go-tipb"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/feature"
)

// streamer is a Store that streams the result of a DAG request. Other stores return each region's result in one response.
type streamer interface {
	CoprocessorStream(context.Context, *coprocessor.Request) (tikvpb.Tikv_CoprocessorStreamClient, error)
}

// CoprocessorStream starts a DAG request whose result is streamed.
func (r Remote) CoprocessorStream(ctx context.Context, req *coprocessor.Request) (tikvpb.Tikv_CoprocessorStreamClient, error) {
	return r.rpc.CoprocessorStream(ctx, req)
}

// selectQuery is the state of one DAG request. It is immutable, and shared by the goroutines of its tasks.
type selectQuery struct {
	s        *Snapshot
	tp       int64
	data     []byte // the encoded DAG request
	encoding tipb.EncodeType
	desc     bool
}

// selectChunks runs a DAG request of type tp. Up to Options.Concurrency regions run at a time, each at most one chunk ahead of the
// consumer, which gets their chunks in region order.
func (s *Snapshot) selectChunks(ctx context.Context, tp int64, plan *tipb.DAGRequest, ranges []KeyRange) iter.Seq2[Chunk, error] {
	return func(yield func(Chunk, error) bool) {
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		s.reads.addRanges(s.ts, ranges...)
		q, tasks, err := s.newSelectQuery(ctx, tp, plan, ranges)
		if err != nil {
			yield(Chunk{}, err)
			return
		}
		var started []*taskStream
		for len(tasks)+len(started) > 0 {
			for ; len(tasks) > 0 && len(started) < s.c.opts.Concurrency; tasks = tasks[1:] {
				t, out := tasks[0], &taskStream{chunks: make(chan Chunk)}
				started = append(started, out)
				running.Go(func() {
					defer close(out.chunks)
					out.err = q.run(ctx, t, out)
				})
			}
			for c := range started[0].chunks {
				if !yield(c, nil) {
					return
				}
			}
			if err := started[0].err; err != nil {
				yield(Chunk{}, err)
				return
			}
			started = started[1:]
		}
	}
}

func (s *Snapshot) newSelectQuery(
	ctx context.Context, tp int64, plan *tipb.DAGRequest, ranges []KeyRange,
) (*selectQuery, []Task, error) {
	if len(plan.OutputOffsets) == 0 {
		return nil, nil, errors.New("the DAG request has no output offsets")
	}
	if len(plan.IntermediateOutputChannels) > 0 {
		return nil, nil, errors.New("DAG requests with intermediate outputs are not supported")
	}
	data, err := plan.Marshal()
	if err == nil {
		data, err = dag.ForStores(plan, data, s.c.Features().Active(feature.CurrentRules))
	}
	if err != nil {
		return nil, nil, fmt.Errorf("encode DAG request: %w", err)
	}
	tasks, err := s.c.Tasks(ctx, s.c.NewBackoff(), ranges)
	q := &selectQuery{s: s, tp: tp, data: data, encoding: plan.EncodeType, desc: IsDescending(plan)}
	if q.desc {
		slices.Reverse(tasks)
	}
	return q, tasks, err
}

// IsDescending reports whether the DAG scans in descending order.
func IsDescending(plan *tipb.DAGRequest) bool {
	isDesc := func(e *tipb.Executor) bool { return e.GetTblScan().GetDesc() || e.GetIdxScan().GetDesc() }
	return slices.ContainsFunc(plan.Executors, isDesc) || isDesc(plan.RootExecutor)
}

// taskStream carries the chunks of one task. err is set before chunks is closed.
type taskStream struct {
	chunks chan Chunk
	err    error
}

// run executes t to completion, and splits it into new tasks if its region changes.
func (q *selectQuery) run(ctx context.Context, t Task, out *taskStream) error {
	bo := q.s.c.NewBackoff()
	call := func(ctx context.Context, st Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
		a := &selectAttempt{out: out}
		var resp *coprocessor.Response
		var err error
		if streams, ok := st.(streamer); ok {
			resp, err = a.stream(ctx, streams, req, q.encoding)
		} else {
			resp, err = a.unary(ctx, st, req)
		}
		if resp == nil {
			resp = new(coprocessor.Response)
		}
		resp.Range = a.covered
		return resp, a.delivered, err
	}
	for todo := []Task{t}; len(todo) > 0; {
		_, rest, err := q.s.Query(ctx, bo, todo[0], &coprocessor.Request{Tp: q.tp, Data: q.data}, call)
		if err != nil {
			return err
		}
		fresh, err := q.s.c.Tasks(ctx, bo, rest)
		if err != nil {
			return err
		}
		if q.desc {
			slices.Reverse(fresh)
		}
		todo = append(fresh, todo[1:]...)
	}
	return nil
}

// selectAttempt is one request to one store.
//
// If the store reports which keys a chunk covers, the chunk is delivered at once: after a failure, the remaining keys are requested
// elsewhere. Other chunks, such as those of an aggregation, are buffered up to bufferedBytesMax, so that the request can be
// repeated.
type selectAttempt struct {
	out           *taskStream
	buffered      []Chunk
	bufferedBytes int
	delivered     bool
	covered       *coprocessor.KeyRange // by the delivered chunks; nil if unknown
}

const bufferedBytesMax = 4 << 20

func (a *selectAttempt) stream(
	ctx context.Context, st streamer, req *coprocessor.Request, encoding tipb.EncodeType,
) (*coprocessor.Response, error) {
	call, cancel := context.WithCancel(ctx)
	defer cancel()
	if encoding == tipb.EncodeType_TypeChunk {
		call = metadata.AppendToOutgoingContext(call, dag.EncodingHeader, dag.EncodingChunk)
	}
	stream, err := st.CoprocessorStream(call, req)
	if err != nil {
		return nil, err
	}
	header, err := stream.Header()
	if err != nil {
		return nil, err
	}
	if !slices.Contains(header.Get(dag.EncodingHeader), dag.EncodingChunk) {
		encoding = tipb.EncodeType_TypeDefault
	}
	for {
		resp, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil, a.flush(ctx)
		}
		if err != nil || hasFailed(resp) {
			return resp, err
		}
		if err := a.addMessage(ctx, resp, encoding); err != nil {
			return nil, err
		}
	}
}

func hasFailed(resp *coprocessor.Response) bool {
	return resp.RegionError != nil || resp.Locked != nil || resp.OtherError != ""
}

// addMessage handles one message of a stream. Its errors are permanent.
func (a *selectAttempt) addMessage(ctx context.Context, resp *coprocessor.Response, encoding tipb.EncodeType) error {
	var message tipb.StreamResponse
	var rows tipb.Chunk
	if err := message.Unmarshal(resp.Data); err != nil {
		return Permanent(fmt.Errorf("decode the store's response: %w", err))
	}
	if err := rows.Unmarshal(message.Data); err != nil {
		return Permanent(fmt.Errorf("decode the store's response: %w", err))
	}
	a.add(Chunk{Data: rows.RowsData, Encoding: encoding, Warnings: message.Warnings, WarningCount: message.GetWarningCount()})
	if resp.Range == nil && message.Error == nil && a.bufferedBytes < bufferedBytesMax {
		return nil
	}
	a.cover(resp.Range)
	return a.finish(ctx, message.Error)
}

// cover extends the covered range by an adjacent one. nil makes it unknown; the store's next range then starts from the beginning.
func (a *selectAttempt) cover(r *coprocessor.KeyRange) {
	switch {
	case r == nil || a.covered == nil:
		a.covered = r
	case bytes.Compare(r.Start, a.covered.Start) < 0:
		a.covered.Start = r.Start
	default:
		a.covered.End = r.End
	}
}

func (a *selectAttempt) unary(ctx context.Context, st Store, req *coprocessor.Request) (*coprocessor.Response, error) {
	resp, err := st.Coprocessor(ctx, req)
	if err != nil || hasFailed(resp) {
		return resp, err
	}
	var result tipb.SelectResponse
	if err := result.Unmarshal(resp.Data); err != nil {
		return nil, Permanent(fmt.Errorf("decode the store's response: %w", err))
	}
	for _, c := range result.Chunks {
		a.add(Chunk{Data: c.RowsData, Encoding: result.EncodeType})
	}
	a.add(Chunk{Encoding: result.EncodeType, Warnings: result.Warnings, WarningCount: result.GetWarningCount()})
	return resp, a.finish(ctx, result.Error)
}

func (a *selectAttempt) add(c Chunk) {
	if len(c.Data) > 0 || c.WarningCount > 0 {
		a.buffered, a.bufferedBytes = append(a.buffered, c), a.bufferedBytes+len(c.Data)
	}
}

// finish delivers the buffered chunks, and then returns the evaluation error, if any.
func (a *selectAttempt) finish(ctx context.Context, failure *tipb.Error) error {
	if err := a.flush(ctx); err != nil || failure == nil {
		return err
	}
	return Permanent(&value.Error{Code: uint16(failure.Code), Message: failure.Msg})
}

// flush delivers the buffered chunks.
func (a *selectAttempt) flush(ctx context.Context) error {
	for _, c := range a.buffered {
		select {
		case a.out.chunks <- c:
			a.delivered = true
		case <-ctx.Done():
			return Permanent(context.Cause(ctx))
		}
	}
	a.buffered, a.bufferedBytes = nil, 0
	return nil
}
