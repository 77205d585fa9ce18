package process

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// A node starts its gateway again after timeouts, and gives up at any other error. A gateway alone gives up at once.
func TestNodeOutlastsSlowCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := errors.New("slow")
		errs := []error{
			context.DeadlineExceeded, &kvclient.PlacementTimeoutError{Cause: slow}, &kvclient.RegionUnavailableError{Cause: slow},
			errors.New("address already in use"),
		}
		for node, want := range map[bool]error{true: errs[3], false: errs[0]} {
			calls := 0
			_, err := startAfterRestore(t.Context(), nil, Roles{Node: node}, func() (*gateway, error) {
				calls++
				return nil, fmt.Errorf("SQL gateway: %w", errs[calls-1])
			})
			require.ErrorIs(t, err, want)
		}
	})
}
