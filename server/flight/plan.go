package flight

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/server/authz"
)

// Plan is a compiled JSON plan or DAG request, which reads from all stores.
type Plan interface {
	Columns() (names []string, types []*tipb.FieldType)
	Open(ctx context.Context) (executor.Operator, error)
	Warnings() (first []*tipb.Error, count int)
}

// PlanCompiler compiles a JSON plan or DAG request. It must send only the requests that authorize allows. Its errors may be gRPC
// statuses.
type PlanCompiler func(ctx context.Context, text []byte, authorize func(*dagjson.Document) error) (Plan, error)

// ServePlans makes the service accept JSON plans as tickets and commands. The compiler needs a client of the whole cluster, which
// exists only after the stores have started.
func (s *Service) ServePlans(compile PlanCompiler) { s.compile.Store(&compile) }

// isPlan distinguishes a JSON plan from an encoded coprocessor request, which may also begin with a line feed and a brace.
func isPlan(data []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) && (json.Valid(data) || new(copb.Request).Unmarshal(data) != nil)
}

func (s *Service) compilePlan(ctx context.Context, text []byte) (Plan, error) {
	compile := s.compile.Load()
	if compile == nil {
		return nil, status.Error(codes.Unavailable, "this store does not serve JSON plans yet")
	}
	plan, err := (*compile)(ctx, text, func(doc *dagjson.Document) error {
		req := &copb.Request{Tp: dag.RequestSelect, Ranges: rangesOf(doc)}
		if doc.Raw {
			req.Tp = dag.RequestSelectRaw
		}
		if doc.DAG != nil { // an index lookup reads beyond its ranges
			var err error
			if req.Data, err = doc.DAG.Marshal(); err != nil {
				return err
			}
		}
		if err := s.d.Guard.Check(ctx, authz.FlightGet, req); err != nil {
			return status.Error(codes.PermissionDenied, err.Error())
		}
		return nil
	})
	return plan, planStatus(err)
}

// planInfo describes a plan as one endpoint at this store, whose ticket is the plan itself.
func (s *Service) planInfo(ctx context.Context, d *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	if docs, err := dagjson.UnmarshalAll(d.GetCmd()); err == nil { // otherwise the compiler says what is wrong
		return s.documentInfo(ctx, d, docs)
	}
	plan, err := s.compilePlan(ctx, d.GetCmd())
	if err != nil {
		return nil, err
	}
	return &flight.FlightInfo{
		Schema:           flight.SerializeSchema(arrowtype.NewConverter(plan.Columns()).Schema(), memory.DefaultAllocator),
		FlightDescriptor: d, TotalRecords: -1, TotalBytes: -1,
		Endpoint: []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: d.GetCmd()}}},
	}, nil
}

// getPlan runs a plan and streams its merged result.
func (s *Service) getPlan(text []byte, stream flight.FlightService_DoGetServer) error {
	ctx := stream.Context()
	plan, err := s.compilePlan(ctx, text)
	if err != nil {
		return err
	}
	rows, err := plan.Open(ctx)
	if err != nil {
		return planStatus(err)
	}
	convert := arrowtype.NewConverter(plan.Columns())
	w := flight.NewRecordWriter(stream, ipc.WithSchema(convert.Schema()))
	if err := errors.Join(writeRows(ctx, w, convert, rows), rows.Close()); err != nil {
		return planStatus(err)
	}
	if _, n := plan.Warnings(); n > 0 {
		stream.SetTrailer(metadata.Pairs(WarningCount, strconv.Itoa(n)))
	}
	return asStatus(w.Close()) // sends the schema if there were no rows
}

func writeRows(ctx context.Context, w *flight.Writer, convert *arrowtype.Converter, rows executor.Operator) error {
	for {
		b, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		records, err := convert.Records(b)
		if err != nil {
			return err
		}
		for _, r := range records {
			if err := w.Write(r); err != nil {
				return err
			}
		}
	}
}

// planStatus is asStatus, with evaluation errors reported as for DAG requests.
func planStatus(err error) error {
	if failed := new(value.Error); errors.As(err, &failed) {
		return detailed(codes.InvalidArgument, failed.Message, &tipb.Error{Code: int32(failed.Code), Msg: failed.Message})
	}
	return asStatus(err)
}
