package executor

import (
	"context"

	"github.com/scree-db/scree/internal/overload"
)

// checkpoint is called between the batches of a computation. It returns the error of a cancelled query, and lets heartbeats go
// first if the process is overloaded.
func checkpoint(ctx context.Context) error {
	overload.Yield()
	return ctx.Err()
}
