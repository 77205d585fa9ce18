// Package checkrpc defines the gRPC service with which the replicas of a region are compared. TiKV's protocols have no messages for
// that, so requests and responses are JSON inside a google.protobuf.BytesValue.
package checkrpc

import (
	"context"
	"encoding/json"

	"github.com/pingcap/kvproto/pkg/metapb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const service = "scree.Consistency"

// Service is the consistency service of one store.
type Service interface {
	// Check compares the replicas of a region that the store leads. The error code Unavailable means that it may succeed later, or at
	// another leader.
	Check(context.Context, *CheckRequest) (*Report, error)
	// Digest summarizes the store's replica at an applied index. The error code OutOfRange means that it has no view of that index.
	Digest(context.Context, *ReplicaRequest) (*Digest, error)
	// Discard has the store's replica replaced.
	Discard(context.Context, *ReplicaRequest) (*struct{}, error)
	// VerifyColumns compares the replica's columnar segments with its rows.
	VerifyColumns(context.Context, *ReplicaRequest) (*Columns, error)
}

// CheckRequest names the region to check.
type CheckRequest struct {
	Region uint64 `json:"region"`
}

// ReplicaRequest addresses one replica. Digest needs only the id of the region.
type ReplicaRequest struct {
	Region *metapb.Region `json:"region"`
	Peer   *metapb.Peer   `json:"peer"`
	Index  uint64         `json:"index,omitempty"`
	// Background subjects the read to the store's rate limit.
	Background bool `json:"background,omitempty"`
}

// Digest summarizes the data of a replica.
type Digest struct {
	Sum   string `json:"sum"`
	Bytes uint64 `json:"bytes"`
}

// Columns is the result of comparing the columnar segments of a replica.
type Columns struct {
	Rows    int64 `json:"rows"`    // that are equal
	Dropped int   `json:"dropped"` // segments that differed
	Skipped int   `json:"skipped"` // segments that could not be compared
}

// Result is the outcome of a check.
type Result string

// The results.
const (
	Consistent   Result = "consistent"
	Inconsistent Result = "inconsistent" // a replica or a columnar segment differs
	Incomplete   Result = "incomplete"   // no difference was found, but a replica could not be checked
)

// Report describes the check of a region.
type Report struct {
	Region   *metapb.Region `json:"region"`
	Index    uint64         `json:"index"`
	Result   Result         `json:"result"`
	Replicas []Replica      `json:"replicas"`
	// Undecided means that replicas differ and no majority agrees.
	Undecided bool `json:"undecided,omitempty"`
}

// NoMajority is the finding of an undecided Report.
const NoMajority = "no majority agrees, so nothing is rebuilt"

// Replica is one replica in a Report.
type Replica struct {
	Store   uint64  `json:"store"`
	Digest  Digest  `json:"digest"`
	Columns Columns `json:"columns"`
	// Finding says what is wrong with the replica, and what is being done about it. It is empty if nothing is.
	Finding string `json:"finding,omitempty"`
}

// Register adds the service to a server.
func Register(server grpc.ServiceRegistrar, s Service) {
	server.RegisterService(&grpc.ServiceDesc{ServiceName: service, HandlerType: (*Service)(nil), Methods: []grpc.MethodDesc{
		method("Check", s.Check), method("Digest", s.Digest), method("Discard", s.Discard), method("VerifyColumns", s.VerifyColumns),
	}}, s)
}

func method[Request, Response any](name string, serve func(context.Context, *Request) (*Response, error)) grpc.MethodDesc {
	handle := func(ctx context.Context, in any) (any, error) {
		req := new(Request)
		if err := json.Unmarshal(in.(*wrapperspb.BytesValue).Value, req); err != nil {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
		resp, err := serve(ctx, req)
		if err != nil {
			return nil, err
		}
		out, err := json.Marshal(resp)
		return wrapperspb.Bytes(out), err
	}
	handler := func(server any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		in := new(wrapperspb.BytesValue)
		if err := decode(in); err != nil {
			return nil, err
		}
		if intercept == nil {
			return handle(ctx, in)
		}
		return intercept(ctx, in, &grpc.UnaryServerInfo{Server: server, FullMethod: "/" + service + "/" + name}, handle)
	}
	return grpc.MethodDesc{MethodName: name, Handler: handler}
}

// NewClient returns the service of the store at the other end of conn.
func NewClient(conn grpc.ClientConnInterface) Service { return client{conn} }

type client struct{ conn grpc.ClientConnInterface }

func (c client) Check(ctx context.Context, req *CheckRequest) (*Report, error) {
	return call[Report](ctx, c.conn, "Check", req)
}

func (c client) Digest(ctx context.Context, req *ReplicaRequest) (*Digest, error) {
	return call[Digest](ctx, c.conn, "Digest", req)
}

func (c client) Discard(ctx context.Context, req *ReplicaRequest) (*struct{}, error) {
	return call[struct{}](ctx, c.conn, "Discard", req)
}

func (c client) VerifyColumns(ctx context.Context, req *ReplicaRequest) (*Columns, error) {
	return call[Columns](ctx, c.conn, "VerifyColumns", req)
}

func call[Response any](ctx context.Context, conn grpc.ClientConnInterface, name string, req any) (*Response, error) {
	in, err := json.Marshal(req)
	if err != nil {
		return nil, err
	}
	out, resp := new(wrapperspb.BytesValue), new(Response)
	if err := conn.Invoke(ctx, "/"+service+"/"+name, wrapperspb.Bytes(in), out); err != nil {
		return nil, err
	}
	return resp, json.Unmarshal(out.Value, resp)
}
