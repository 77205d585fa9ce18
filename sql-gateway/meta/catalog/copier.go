package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Copier gives the rows of a job's table their new form.
type Copier interface {
	// Copy writes rows as they are at Job.AsOf, from Job.Position on. It ends after some batches, and
	// reports whether all rows have been copied.
	Copy(ctx context.Context, batches int) (done bool, err error)
	// Apply brings what was copied from Job.AsOf to a later timestamp. Of the rows that have changed since, the segment of the change log has
	// the handles. Those that have not been copied yet stay so.
	Apply(ctx context.Context, segment int64, to uint64) error
	// Warnings are those of values that were adjusted.
	Warnings() []schema.Warning
	Close()
}
