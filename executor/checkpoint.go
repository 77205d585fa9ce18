package executor

import (
	"context"

	"github.com/scree-db/scree/internal/overload"
)

// checkpoint is called between the batches of a computation.
func checkpoint(ctx context.Context) error { return overload.Checkpoint(ctx) }
