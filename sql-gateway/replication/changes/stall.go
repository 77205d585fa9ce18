package changes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

// A healthy writer can take minutes for a large transaction, so a wait for the log has no fixed timeout. It ends when the
// checkpoint shows that the writer keeps failing, or that there is none. A writer that cannot even record its failure does not
// renew its lease either.

const defaultStallTimeout = 10 * time.Second

// failure describes the failed attempts since the log last advanced.
type failure struct {
	First uint64 `json:"first"` // the timestamp of the first
	Last  uint64 `json:"last"`  // the timestamp of the latest
	Error string `json:"error"` // of the latest
}

// StalledError means that the log does not advance.
type StalledError struct {
	// Writer is the gateway that fails to write the log, or empty if no gateway holds the lease.
	Writer string
	// Cause is the writer's error. It may quote names and values from any table.
	Cause string
	// Complete is the time up to which the log has all transactions.
	Complete time.Time
}

func (e *StalledError) Error() string {
	text := "the binary log is stalled at " + e.Complete.UTC().Format(time.RFC3339) + ": "
	switch {
	case e.Writer == "":
		return text + "no gateway writes it; see the logs of the gateways with --log-bin"
	case e.Cause == "":
		return text + "gateway " + e.Writer + " cannot write it; see its log"
	}
	return text + "gateway " + e.Writer + " cannot write it: " + e.Cause
}

// recordFailure stores the error of a failed attempt in the checkpoint, if this gateway is the writer.
func (s *Store) recordFailure(ctx context.Context, cause error) {
	ctx, cancel := context.WithTimeout(ctx, leaseTime)
	defer cancel()
	_, err := s.election().Update(ctx, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		next := *c
		if next.Failure.First == 0 {
			next.Failure.First = txn.StartTS()
		}
		next.Failure.Last, next.Failure.Error = txn.StartTS(), fmt.Sprintf("%.1000s", cause)
		return &next, nil
	})
	if err != nil && !errors.Is(err, coordination.ErrNotLeader) {
		s.Logger.Debug("binary log failure not recorded", "err", err)
	}
}

// stallDetector examines the checkpoints that one wait sees.
type stallDetector struct {
	timeout time.Duration
	beginTS uint64
	begin   time.Time // of the wait, like beginTS
	expires uint64    // the latest expiry of a lease so far
}

// check returns a *StalledError if the wait must end. It ignores what happened before the wait, because a writer may just have
// been repaired or started.
func (d *stallDetector) check(c *checkpoint) error {
	if f := c.Failure; f.Last > d.beginTS && f.Last >= tso.Add(f.First, d.timeout) {
		return &StalledError{Writer: c.Writer, Cause: f.Error, Complete: tso.Time(c.TS)}
	}
	d.expires = max(d.expires, c.Expires, d.beginTS)
	if tso.Add(d.beginTS, time.Since(d.begin)) > tso.Add(d.expires, d.timeout) {
		return &StalledError{Complete: tso.Time(c.TS)}
	}
	return nil
}
