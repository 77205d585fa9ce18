package replicas

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/columnar"
)

func TestBackoffDoublesOncePerDelay(t *testing.T) {
	now, p := time.Unix(1, 0), new(part)
	host := Host{Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler)}
	failing := &task{m: &Manager{host: host, parts: map[partID]*part{{}: p}}}
	for round := range 3 {
		for range 5 {
			failing.finish(columnar.ErrNoSpace, false)
		}
		require.Equal(t, retryFailed<<round, p.retryAt.Sub(now))
		now = p.retryAt
	}
}
