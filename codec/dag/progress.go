package dag

import "context"

// Progress is called between the batches of a streamed request, with the range of keys that all batches so far cover. The request
// can be continued at another store for the keys outside that range. An error stops the request.
type Progress func(start, end []byte) error

type progressKey struct{}

// WithProgress returns a context whose streamed requests call f.
func WithProgress(ctx context.Context, f Progress) context.Context {
	return context.WithValue(ctx, progressKey{}, f)
}

// ProgressOf returns the function of WithProgress, or nil.
func ProgressOf(ctx context.Context) Progress {
	f, _ := ctx.Value(progressKey{}).(Progress)
	return f
}
