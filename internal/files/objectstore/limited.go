package objectstore

import (
	"context"
	"io"

	"github.com/scree-db/scree/internal/ratelimit"
)

// Limited is a Store that reads and writes at most so many bytes a second, all objects together.
func Limited(s Store, bytesPerSecond int64) Store {
	burst := int(min(bytesPerSecond, limitedPiece))
	limit, tokens := ratelimit.Limit{Rate: float64(bytesPerSecond), Burst: float64(burst)}, new(ratelimit.Bucket)
	return &limited{s, pace{burst, func(ctx context.Context, n int) error { return tokens.Wait(ctx, limit, float64(n)) }}}
}

// Paced returns a store that calls pause before it writes, and after it has read, some bytes of its objects.
func Paced(s Store, pause func(ctx context.Context) error) Store {
	return &limited{s, pace{limitedPiece, func(ctx context.Context, _ int) error { return pause(ctx) }}}
}

// limitedPiece is how much goes through at once.
const limitedPiece = 64 << 10

// pace waits for the next n bytes, up to piece of them.
type pace struct {
	piece int
	wait  func(ctx context.Context, n int) error
}

type limited struct {
	Store
	pace pace
}

var _ Store = (*limited)(nil)

// Get implements Store.
func (l *limited) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	r, err := l.Store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return &limitedReader{r, ctx, l.pace}, nil
}

// Put implements Store.
func (l *limited) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	return l.Store.Put(ctx, name, func(w io.Writer) error { return write(&limitedWriter{w, ctx, l.pace}) })
}

type limitedReader struct {
	io.ReadCloser
	ctx  context.Context
	pace pace
}

// Read implements io.Reader.
func (r *limitedReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p[:min(len(p), r.pace.piece)])
	if wait := r.pace.wait(r.ctx, n); wait != nil {
		return 0, wait
	}
	return n, err
}

type limitedWriter struct {
	io.Writer
	ctx  context.Context
	pace pace
}

// Write implements io.Writer.
func (w *limitedWriter) Write(p []byte) (written int, err error) {
	for len(p) > 0 {
		piece := p[:min(len(p), w.pace.piece)]
		if err := w.pace.wait(w.ctx, len(piece)); err != nil {
			return written, err
		}
		n, err := w.Writer.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
		p = p[n:]
	}
	return written, nil
}
