package coprocessor

import (
	"context"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage/columnar/replicas"
)

// Programs that embed a cluster reach these names through the Go API.
type (
	// ColumnsStatus describes the columnar replicas of a store as a whole.
	ColumnsStatus replicas.Status
	// ReplicaStatus describes the columnar replica of one table or index on one store.
	ReplicaStatus replicas.ReplicaStatus
	// ColumnCheck is the result of VerifyColumns.
	ColumnCheck replicas.Check
)

// Columns returns the status of the columnar replicas.
func (e *Endpoint) Columns() ColumnsStatus { return ColumnsStatus(e.replicas.Status()) }

// ColumnarReplicas lists the tables and indexes that have segments on this store, in key order.
func (e *Endpoint) ColumnarReplicas() (list []ReplicaStatus) {
	for _, s := range e.replicas.List() {
		list = append(list, ReplicaStatus(s))
	}
	return list
}

// VerifyColumns compares this store's columnar segments in a region with its rows; see replicas.Manager.Verify.
func (e *Endpoint) VerifyColumns(
	ctx context.Context, region *metapb.Region, pace func(context.Context, int) error,
) (ColumnCheck, error) {
	check, err := e.replicas.Verify(ctx, region, pace)
	return ColumnCheck(check), err
}
