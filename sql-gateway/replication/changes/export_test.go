package changes

import (
	"testing"
	"time"
)

// SetStallTimeout changes stallTimeout until the end of a test, which must not be parallel.
func SetStallTimeout(t *testing.T, d time.Duration) {
	was := stallTimeout
	stallTimeout = d
	t.Cleanup(func() { stallTimeout = was })
}
