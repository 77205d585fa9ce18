package read

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
)

// largeReadRows is the estimated number of rows above which a read needs admission. Rows that the stores only scan count too,
// because the size of a pushed aggregation or join is hard to estimate.
const largeReadRows = 4096

// Admit implements distsql.Admission.
func (r *Reader) Admit(ctx context.Context) error {
	if r.Ticket == nil {
		return nil
	}
	return r.Ticket.Wait(ctx, r.SetWaitingForMemory)
}

// pausingGovernor counts the delays that a resource group imposes as pauses, so that they do not hold up the admission queue.
type pausingGovernor struct {
	distsql.Governor
	ticket *admission.Ticket // may be nil
}

// Admit implements distsql.Governor.
func (g pausingGovernor) Admit(ctx context.Context) error { return g.paused(ctx, g.Governor.Admit) }

// Yield implements distsql.Governor.
func (g pausingGovernor) Yield(ctx context.Context) error { return g.paused(ctx, g.Governor.Yield) }

func (g pausingGovernor) paused(ctx context.Context, wait func(context.Context) error) error {
	if g.ticket != nil {
		g.ticket.Pause()
		defer g.ticket.Resume()
	}
	return wait(ctx)
}
