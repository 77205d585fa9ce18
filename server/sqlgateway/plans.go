package sqlgateway

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/server/flight"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/directplan"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// planMemoryMax bounds what one plan holds to merge the regions' results, as the default of tidb_mem_quota_query does for SQL.
const planMemoryMax = 1 << 30

// CompilePlans is a node.ClusterOptions.Plans: with it, stores run JSON plans and DAG requests for Flight clients.
func CompilePlans(cluster *node.Cluster, client *kvclient.Client) flight.PlanCompiler {
	return func(ctx context.Context, text []byte, authorize func(*dagjson.Document) error) (flight.Plan, error) {
		o := directplan.Options{Memory: cluster.Memory().Query(planMemoryMax), Spill: cluster.Spill(), Authorize: authorize}
		o.Modules, o.Fields = cluster.Modules(), coprocessor.Fields
		q, err := directplan.Prepare(ctx, client, text, o)
		if invalid := new(directplan.Error); errors.As(err, &invalid) {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
		if err != nil {
			return nil, err
		}
		return q, nil
	}
}

// Functions is a node.ClusterOptions.Functions: with it, stores load WebAssembly functions from the SQL catalog.
func Functions(client *kvclient.Client) wasm.Catalog {
	return catalog.Functions{Store: catalog.FromClient(client)}
}
