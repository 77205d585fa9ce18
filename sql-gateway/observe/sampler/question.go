package sampler

import (
	"context"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/overload"
)

// question is a request to the other gateways, and its latest answer. It belongs to the sampler's goroutine. An overloaded cluster
// answers late, so the request goes on in the background, and later samples use its answer.
type question[T any] struct {
	answer  T
	askedAt time.Time
	pending chan T // nil unless an answer is outstanding
	running sync.WaitGroup
}

// answerTimeout bounds a question. An answer expires after twice that time.
const answerTimeout = 2 * time.Second

// latest returns the newest answer that has not expired, or the zero value.
func (q *question[T]) latest(now time.Time) T {
	select {
	case q.answer = <-q.pending:
		q.pending = nil
	default:
	}
	if now.Sub(q.askedAt) > 2*overload.Stretch(answerTimeout) {
		q.answer = *new(T)
	}
	return q.answer
}

// refresh is latest, but first asks again and waits briefly if the last question has ended and is at least minAge old.
func (q *question[T]) refresh(ctx context.Context, now time.Time, minAge time.Duration, ask func(context.Context) T) T {
	if q.latest(now); q.pending != nil || now.Sub(q.askedAt) < minAge {
		return q.answer
	}
	answer := make(chan T, 1)
	q.askedAt, q.pending = now, answer
	q.running.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, overload.Stretch(answerTimeout))
		defer cancel()
		answer <- ask(ctx)
	})
	briefly, cancel := withTimeout(ctx)
	defer cancel()
	select {
	case q.answer = <-answer:
		q.pending = nil
	case <-briefly.Done():
	}
	return q.answer
}
