package pdclient

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
)

// ReportStore sends a store's claim, which the caller has attached to ctx. Placement drivers of earlier releases accept and ignore
// the call. It returns the metadata of the response.
func (c *Client) ReportStore(ctx context.Context, store uint64) (reply metadata.MD, err error) {
	rpc, err := c.leader()
	if err != nil {
		return nil, err
	}
	req := &pdpb.ReportMinResolvedTsRequest{Header: c.header(), StoreId: store}
	err = c.check(rpc.ReportMinResolvedTS(ctx, req, grpc.Header(&reply)))
	return reply, err
}

// IsHeldBack reports whether PutStore failed because the store has to wait for others. what completes "waiting for".
func IsHeldBack(err error) (what string, held bool) {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Pb.Type != pdpb.ErrorType_REGIONS_NOT_CONTAIN_ALL_KEY_RANGE {
		return "", false
	}
	return e.Pb.Message, true
}

// IsOutdatedDirectory reports whether err means that the placement driver knows a later state of the store's directory.
func IsOutdatedDirectory(err error) bool { return hasType(err, pdpb.ErrorType_DATA_COMPACTED) }

// IsUnknownStore reports whether ReportStore failed because the store has to register first.
func IsUnknownStore(err error) bool { return hasType(err, pdpb.ErrorType_ENTRY_NOT_FOUND) }

// ClusterHeader is the gRPC metadata key with the id of the cluster that a call to etcd is meant for. etcd's requests have no field
// for it, and the address of a member may belong to another cluster by now.
const ClusterHeader = "scree-cluster-id"

// clusterOptions add ClusterHeader to all calls of a connection.
func (c *Client) clusterOptions() []grpc.DialOption {
	mark := func(ctx context.Context) context.Context {
		return metadata.AppendToOutgoingContext(ctx, ClusterHeader, strconv.FormatUint(c.clusterID, 10))
	}
	unary := func(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, next grpc.UnaryInvoker,
		opts ...grpc.CallOption,
	) error {
		return next(mark(ctx), method, req, reply, cc, opts...)
	}
	stream := func(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, next grpc.Streamer,
		opts ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		return next(mark(ctx), desc, cc, method, opts...)
	}
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(unary), grpc.WithChainStreamInterceptor(stream)}
}

// Identity is the cluster that one placement driver belongs to.
type Identity struct {
	ClusterID uint64
	// Empty is set if the placement driver leads a cluster that has never had a store.
	Empty bool
	// Members has the IDs of the voters that it knows, and HasLeader is set if one of them leads.
	Members   []uint64
	HasLeader bool
}

// Identify asks the placement driver or node at addr for its cluster.
func Identify(ctx context.Context, addr string, secure *certificate.Mutual) (Identity, error) {
	if host := hosts([]string{addr})[0]; host != "" {
		addr = host
	}
	conn, err := channel.Dial(addr, grpc.WithTransportCredentials(secure.Credentials()))
	if err != nil {
		return Identity{}, err
	}
	defer conn.Close()
	rpc := pdpb.NewPDClient(conn)
	members, err := rpc.GetMembers(ctx, &pdpb.GetMembersRequest{})
	if err != nil {
		return Identity{}, fmt.Errorf("placement driver at %s: %w", addr, err)
	}
	id := members.GetHeader().GetClusterId()
	resp, err := rpc.IsBootstrapped(ctx, &pdpb.IsBootstrappedRequest{Header: &pdpb.RequestHeader{ClusterId: id}})
	identity := Identity{ClusterID: id, HasLeader: members.Leader != nil}
	identity.Empty = err == nil && !resp.Bootstrapped // only the leader answers
	for _, m := range members.Members {
		identity.Members = append(identity.Members, m.MemberId)
	}
	return identity, nil
}
