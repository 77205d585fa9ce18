// Package ratelimit implements a token bucket that can go into debt.
//
// Callers often learn the cost of their work only afterwards, and it may exceed the burst size, which golang.org/x/time/rate
// refuses. The limit is an argument of each call, because users can change it at any time.
package ratelimit

import (
	"context"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
)

// Limit describes a rate limit.
type Limit struct {
	Rate    float64       // tokens added per second; must be positive
	Burst   float64       // capacity of the bucket
	MaxWait time.Duration // if positive, debt that would take longer to repay is forgiven
}

// Bucket is a token bucket. The zero value is full. It is safe for concurrent use.
type Bucket struct {
	mu       sync.Mutex
	tokens   float64 // negative while in debt
	refilled time.Time
}

// Consume removes n tokens and returns how long it will take to repay the bucket's debt. With n = 0 it only reports that time.
func (b *Bucket) Consume(now time.Time, limit Limit, n float64) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.refilled.IsZero() {
		b.tokens, b.refilled = limit.Burst, now
	} else if now.After(b.refilled) {
		b.tokens, b.refilled = b.tokens+limit.Rate*now.Sub(b.refilled).Seconds(), now
	}
	b.tokens = min(b.tokens, limit.Burst) - n
	if limit.MaxWait > 0 && n > 0 {
		b.tokens = max(b.tokens, -limit.Rate*limit.MaxWait.Seconds())
	}
	return time.Duration(max(-b.tokens, 0) / limit.Rate * float64(time.Second))
}

// Wait consumes n tokens and sleeps in real time until the debt is repaid or ctx ends.
func (b *Bucket) Wait(ctx context.Context, limit Limit, n float64) error {
	if d := b.Consume(time.Now(), limit, n); d > 0 {
		return clock.Sleep(ctx, d)
	}
	return context.Cause(ctx)
}
