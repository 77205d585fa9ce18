package flightsql_test

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	scree "github.com/scree-db/scree/sql-gateway/protocol/flightsql"
)

// A service can be closed before its goroutine has begun to serve, as when SIGTERM follows the start at once.
func TestCloseRightAfterStart(t *testing.T) {
	for range 100 {
		s, err := scree.Start("127.0.0.1:0", gateway, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		require.NoError(t, s.Close())
	}
}
