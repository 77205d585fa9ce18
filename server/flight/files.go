package flight

import (
	"context"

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

// FileScan is the leaf of a plan that reads files.
type FileScan interface {
	Open(leaf *tipb.Executor, env *executor.Env) (executor.Operator, error)
	// Report describes the work so far, for the gateway.
	Report() ([]byte, error)
}

// FileGate returns the scan of a request for files, or an error unless that comes from a gateway.
type FileGate func(ctx context.Context, req dag.Files) (FileScan, error)

// ServeFiles makes the service answer requests for files. Until then it refuses them.
func (s *Service) ServeFiles(gate FileGate) { s.files.Store(&gate) }

// readFiles is the name under which a guard is asked about a request for files. It has no rule, so it is for members only.
const readFiles = "a scan of files"

// getFiles answers a dag.RequestFiles like another DoGet in physical columns. The data of the response's only batch response is
// the scan's Report.
func (s *Service) getFiles(h metadata.MD, req *copb.Request, stream flight.FlightService_DoGetServer) error {
	ctx := stream.Context()
	scan, err := s.acceptFiles(ctx, req)
	if err != nil {
		return err
	}
	given, err := s.takeGiven(h, req)
	if err != nil {
		return err
	}
	defer given.release()
	run := func(req *copb.Request, sink func(executor.Batch) error) (*copb.Response, error) {
		return s.d.Coprocessor.StreamFrom(ctx, req, given.rows(), scan.Open, sink)
	}
	d, err := coprocessor.DecodePlan(req)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	resp, err := s.deliver(ctx, req, d, run, stream)
	if err != nil {
		return asStatus(err)
	}
	report, err := scan.Report()
	if err != nil {
		return asStatus(err)
	}
	resp.BatchResponses = []*copb.StoreBatchTaskResponse{{Data: report}}
	return sendResponse(stream, resp)
}

// acceptFiles returns the scan of req, and turns req into an ordinary request for its plan. Its error is a status.
func (s *Service) acceptFiles(ctx context.Context, req *copb.Request) (FileScan, error) {
	if err := s.d.Guard.Check(ctx, readFiles, nil); err != nil {
		return nil, status.Error(codes.PermissionDenied, err.Error())
	}
	gate := s.files.Load()
	if gate == nil {
		return nil, status.Error(codes.Unimplemented, "this store reads no files")
	}
	files, err := dag.DecodeFiles(req.Data)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	scan, err := (*gate)(ctx, files)
	if err != nil {
		return nil, status.Error(codes.PermissionDenied, err.Error())
	}
	req.Tp, req.Data = dag.RequestSelect, files.Plan
	return scan, nil
}

// ScanFiles runs a dag.RequestFiles, and passes its batches to sink, which owns them.
func (e Exchanger) ScanFiles(
	ctx context.Context, req *copb.Request, broadcasts []*executor.Broadcast, sink func(executor.Batch) error,
) (*copb.Response, error) {
	return e.c.Query(ctx, req, broadcasts, sink)
}
