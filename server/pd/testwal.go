package pd

import (
	"testing"

	"go.etcd.io/etcd/server/v3/storage/wal"
)

// Test binaries start hundreds of clusters, and preallocating two WAL files of 64 MB would be the largest part of each start.
func init() {
	if testing.Testing() {
		wal.SegmentSizeBytes = 2 << 20
	}
}
