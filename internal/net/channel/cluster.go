package channel

import (
	"context"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"
)

// This file keeps clusters apart. Requests name stores, regions and peers by IDs that other clusters have too, and a store of
// another cluster may take over a member's address.

// clusterKey has the caller's cluster ID in the metadata of a call.
const clusterKey = "scree-cluster-id"

// WithCluster sends a cluster ID with every call on a connection; 0 sends none.
func WithCluster(id uint64) grpc.DialOption {
	if id == 0 {
		return grpc.EmptyDialOption{}
	}
	return grpc.WithPerRPCCredentials(clusterMetadata{clusterKey: strconv.FormatUint(id, 10)})
}

type clusterMetadata map[string]string

func (m clusterMetadata) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return m, nil
}

func (clusterMetadata) RequireTransportSecurity() bool { return false }

// RequireCluster refuses the calls that name another cluster. The code is Unavailable, because for the caller its store is down.
func RequireCluster(id uint64) grpc.ServerOption {
	own := strconv.FormatUint(id, 10)
	return grpc.InTapHandle(func(ctx context.Context, call *tap.Info) (context.Context, error) {
		for _, named := range call.Header[clusterKey] {
			if named != own {
				return nil, status.Errorf(codes.Unavailable, "the caller belongs to cluster %s, and this store to %s", named, own)
			}
		}
		return ctx, nil
	})
}

// SetCluster makes the router's connections to stores name a cluster. Call it before there are any.
func (r *Router) SetCluster(id uint64) { r.cluster = id }

func (r *Router) clusterID() uint64 {
	if r == nil {
		return 0
	}
	return r.cluster
}
