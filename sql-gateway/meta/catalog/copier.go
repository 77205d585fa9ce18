package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Copier runs the backfill of a DDL job: it writes the table's rows or index entries in the new format.
type Copier interface {
	// Copy backfills the rows as of Job.AsOf, starting at Job.Position. It stops after the given number of batches and reports
	// whether all rows have been copied.
	Copy(ctx context.Context, batches int) (done bool, err error)
	// Apply advances the copied data from Job.AsOf to the timestamp to. The change log segment lists the handles of the rows that
	// changed in between. Rows that Copy has not reached yet are skipped.
	Apply(ctx context.Context, segment int64, to uint64) error
	// Verify compares the complete copy with the rows as of Job.AsOf, and fails if they differ. From then on, Apply does so too,
	// for all that has changed since, whether the change log lists it or not.
	Verify(ctx context.Context) error
	// NeedsLock returns the reason why Apply cannot follow concurrent writes, or "" if it can.
	NeedsLock() string
	// Warnings returns the warnings about values that were adjusted during conversion.
	Warnings() []schema.Warning
	Close()
}
