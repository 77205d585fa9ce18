package objectstore

import (
	"context"
	"io"

	"github.com/scree-db/scree/internal/ratelimit"
)

// Limited returns a Store that reads and writes at most bytesPerSecond, summed over all objects.
func Limited(s Store, bytesPerSecond int64) Store {
	burst := int(min(bytesPerSecond, chunkBytes))
	limit, tokens := ratelimit.Limit{Rate: float64(bytesPerSecond), Burst: float64(burst)}, new(ratelimit.Bucket)
	return &limited{s, pace{burst, func(ctx context.Context, n int) error { return tokens.Wait(ctx, limit, float64(n)) }}}
}

// Paced returns a Store that calls pause before it writes each chunk of an object, and after it reads each chunk.
func Paced(s Store, pause func(ctx context.Context) error) Store {
	return Metered(s, func(ctx context.Context, _ int) error { return pause(ctx) })
}

// Metered is like Paced, but passes the size of each chunk to wait.
func Metered(s Store, wait func(ctx context.Context, n int) error) Store {
	return &limited{s, pace{chunkBytes, wait}}
}

// chunkBytes is the most that is read or written between two waits.
const chunkBytes = 64 << 10

// pace throttles I/O. wait blocks until n more bytes may pass; n is at most chunk.
type pace struct {
	chunk int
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
	n, err := r.ReadCloser.Read(p[:min(len(p), r.pace.chunk)])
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
		piece := p[:min(len(p), w.pace.chunk)]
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
