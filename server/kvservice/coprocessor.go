package kvservice

import (
	"context"
	"slices"
	"time"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/rawvalue"
	"github.com/scree-db/scree/executor"
)

func (s *Service) coprocessor(ctx context.Context, req *copb.Request) (*copb.Response, error) {
	return s.d.Coprocessor.Handle(ctx, req), nil
}

// rawCoprocessor runs the built-in export plug-in, or a WebAssembly function.
func (s *Service) rawCoprocessor(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (*kvrpcpb.RawCoprocessorResponse, error) {
	if req.CoprName == rawvalue.ExportName {
		return s.d.Raw.Coprocessor(ctx, req)
	}
	return s.d.Coprocessor.RunPlugin(ctx, req)
}

// CoprocessorStream implements tikvpb.TikvServer. It runs a DAG request and streams the result one message at a time. Execution
// does not run ahead of what the client reads.
func (s *Service) CoprocessorStream(req *copb.Request, stream tikvpb.Tikv_CoprocessorStreamServer) error {
	if err := s.check(req.GetContext()); err != nil {
		return err
	}
	if err := s.d.Guard.Check(stream.Context(), coprocessorCommand.path, req); err != nil {
		return stream.Send(&copb.Response{OtherError: err.Error()})
	}
	if text := s.refused(req); text != "" {
		return stream.Send(&copb.Response{OtherError: text})
	}
	if err := s.checkFutureTS(stream.Context(), req); err != nil {
		return stream.Send(&copb.Response{OtherError: err.Error()})
	}
	handle := s.d.Coprocessor.HandleStream
	if slices.Contains(metadata.ValueFromIncomingContext(stream.Context(), dag.EncodingHeader), dag.EncodingChunk) {
		if err := stream.SetHeader(metadata.Pairs(dag.EncodingHeader, dag.EncodingChunk)); err != nil {
			return err
		}
		handle = s.d.Coprocessor.HandleChunkStream
	}
	begin, ok := time.Now(), true
	var last *copb.Response // has the scan statistics
	err := handle(stream.Context(), req, func(resp *copb.Response) error {
		ok, last = ok && succeeded(resp), resp
		return stream.Send(resp)
	})
	s.metrics.of(coprocessorCommand).done(begin, err == nil && ok)
	if err == nil {
		s.recordLoad(coprocessorCommand, req, last)
	}
	return err
}

// Query is Coprocessor for callers in the same process. It passes result batches and broadcast build sides by reference. See
// distsql.Store.
func (s *Service) Query(
	ctx context.Context, req *copb.Request, broadcasts []*executor.Broadcast, sink func(executor.Batch) error,
) (*copb.Response, error) {
	if err := s.check(req.GetContext()); err != nil {
		return nil, err
	}
	if text := s.refused(req); text != "" {
		return &copb.Response{OtherError: text}, nil
	}
	begin := time.Now()
	resp, err := s.d.Coprocessor.Stream(ctx, req, broadcasts, sink)
	s.metrics.of(coprocessorCommand).done(begin, err == nil && succeeded(resp))
	if err == nil {
		s.recordStreamLoad(req, resp)
	}
	return resp, err
}
