package kvservice

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
)

// unreachableOracle gave its last timestamp an hour ago.
type unreachableOracle struct{}

func (unreachableOracle) LatestTS() uint64                   { return tso.Compose(1e12, 0) }
func (o unreachableOracle) EstimateTS() uint64               { return tso.Add(o.LatestTS(), time.Hour) }
func (unreachableOracle) TS(context.Context) (uint64, error) { return 0, errors.New("unreachable") }

func TestFutureTSWithoutPlacementDriver(t *testing.T) {
	var oracle unreachableOracle
	s := &Service{d: Deps{Oracle: oracle, AheadMax: aheadMax}}
	require.NoError(t, s.checkFutureTS(t.Context(), &kvrpcpb.GetRequest{Version: oracle.EstimateTS()}))
	ahead := &kvrpcpb.GetRequest{Version: tso.Add(oracle.EstimateTS(), 2*aheadMax)}
	require.ErrorContains(t, s.checkFutureTS(t.Context(), ahead), "unreachable")
}
