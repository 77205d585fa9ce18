package kvclient

import (
	"sync/atomic"
	"time"
)

// suspension turns off an optimization for a while, after it has cost more than it saves. It is safe for concurrent use.
type suspension struct{ until atomic.Pointer[time.Time] }

func (s *suspension) begin(until time.Time) { s.until.Store(&until) }

func (s *suspension) active(now func() time.Time) bool {
	until := s.until.Load()
	return until != nil && now().Before(*until)
}
