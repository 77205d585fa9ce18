package channel

import (
	"context"
	"errors"
	"net"
	"time"
)

// attempt is one way to open a connection. Its context limits only the opening.
type attempt func(ctx context.Context) (net.Conn, error)

// race returns the first connection that an attempt opens, and closes later ones. The attempts start in order: each one when
// another has failed, or when its predecessor has run for stagger. There must be at least one.
func race(ctx context.Context, stagger time.Duration, attempts ...attempt) (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, decided := make(chan result), make(chan struct{})
	defer close(decided)
	var errs []error
	for started := 0; len(errs) < len(attempts); {
		var next <-chan time.Time
		if started < len(attempts) {
			open := attempts[started]
			started, next = started+1, time.After(stagger)
			go func() {
				conn, err := open(ctx)
				select {
				case results <- result{conn, err}:
				case <-decided:
					if err == nil {
						_ = conn.Close() // it was never used
					}
				}
			}()
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.conn, nil
			}
			errs = append(errs, r.err)
		case <-next:
		}
	}
	return nil, errors.Join(errs...)
}
