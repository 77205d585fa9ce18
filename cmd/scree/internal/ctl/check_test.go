package ctl

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/checkrpc"
)

// The reports of regions become rows, and those that are not consistent an error.
func TestChecksSummarizeReports(t *testing.T) {
	replica := func(store uint64, finding string) checkrpc.Replica {
		return checkrpc.Replica{
			Store: store, Digest: checkrpc.Digest{Sum: "x", Bytes: 70}, Columns: checkrpc.Columns{Rows: 10}, Finding: finding,
		}
	}
	checks := &Checks{Table: new(Table)}
	add := func(report checkrpc.Report, replicas ...checkrpc.Replica) []any {
		report.Region, report.Replicas = &metapb.Region{Id: 5}, replicas
		checks.add(&report)
		return checks.Table.Rows[len(checks.Table.Rows)-1][3:]
	}
	row := add(checkrpc.Report{Result: checkrpc.Consistent}, replica(1, ""), replica(2, ""), replica(3, ""))
	require.Equal(t, []any{3, uint64(70), uint64(30), ""}, row)
	require.NoError(t, checks.Err())
	require.Contains(t, add(checkrpc.Report{Result: checkrpc.Inconsistent}, replica(1, ""), replica(2, "differs")), "store 2 differs")
	require.Contains(t, add(checkrpc.Report{Result: checkrpc.Inconsistent, Undecided: true}), checkrpc.NoMajority)
	require.EqualError(t, checks.Err(), "2 of 3 regions are inconsistent")
}
