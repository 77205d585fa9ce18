package replica

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// verifier compares the rows of unverified tables with the source's, one table at a time, while the channel keeps applying the log.
//
// Equal checksums verify a table. Different ones stop the channel only if both snapshots are known to have the same transactions.
// Otherwise the comparison is repeated, and the source is then asked to lock the table for an exact position. A table stays in the
// stored record, and therefore in the channel's warnings, until there is a result.
//
// The channel's goroutine owns a verifier.
type verifier struct {
	r       *runner
	a       *applier
	record  verifyRecord
	current *comparison // nil if none is running
	retries map[schema.TableName]*retry
}

// retry is the state of a table whose comparisons have had no result.
type retry struct {
	attempts int
	due      time.Time
	// mismatch is the last comparison if its checksums differed. written is set if the log has changed the table since.
	mismatch *comparison
	written  bool
}

const (
	// The second attempt starts at once. Each later one waits longer by retryStep plus the duration of an attempt.
	retryStep     = 2 * time.Second
	maxRetrySteps = 30
	// decisiveAttempts is the number of attempts that give a result for a table without writes, even if it cannot be locked.
	decisiveAttempts = 3
)

// store commits the record together with warnings.
func (v *verifier) store(ctx context.Context, warnings ...string) error {
	return v.r.edit(ctx)(func(e *Edit) error { return v.r.drift.write(e, verifyKey(v.r.ch.Name), v.record, warnings) })
}

// forget removes a table from the record.
func (v *verifier) forget(ctx context.Context, name schema.TableName, warnings ...string) error {
	v.record.remove(name)
	return v.store(ctx, warnings...)
}

// reload reads the record, which statements extend when they commit.
func (v *verifier) reload(ctx context.Context) error {
	return v.r.edit(ctx)(func(e *Edit) (err error) {
		v.record, err = readVerifyRecord(ctx, e.txn, v.r.ch.Name)
		return err
	})
}

// around calls apply, which submits t. It opens the cluster's snapshot just before or after t if the source's has that position.
func (v *verifier) around(ctx context.Context, t *Transaction, apply func() error) error {
	st, end := t.Statement, t.End
	if c := v.current; c != nil && st.affects(c.name) {
		v.cancel()
	} else if c != nil && !t.Part && end.compare(c.at) > 0 {
		if err := v.scanCluster(ctx); err != nil {
			return err
		}
	}
	for name, r := range v.retries {
		if st.affects(name) {
			delete(v.retries, name)
		}
		r.written = r.written || t.writes(v.r.ch.Filter.Database(name.DB), name.Name)
	}
	err := apply()
	if err == nil && st != nil {
		err = v.reload(ctx)
	}
	if c := v.current; err == nil && c != nil && end.compare(c.at) == 0 {
		err = v.scanCluster(ctx)
	}
	return err
}

// scanCluster starts the cluster's side of the current comparison, after all submitted transactions. Further calls do nothing.
func (v *verifier) scanCluster(ctx context.Context) error {
	c := v.current
	if c.reached {
		return nil
	}
	if err := v.a.drain(ctx); err != nil {
		return err
	}
	low, _, _ := v.a.position()
	c.reached, c.exact = true, c.exact && low.Rows == 0 && low.compare(c.at) <= 0
	c.scanCluster(v.r.m.o.Gateway(), v.r.ch.Filter.Database(c.name.DB))
	return nil
}

// scans returns the channel that receives the result of each scan, for comparison.scanEnded.
func (v *verifier) scans() <-chan error {
	if v.current == nil {
		return nil
	}
	return v.current.results
}

func (v *verifier) cancel() {
	if v.current != nil {
		v.current.cancel()
		v.current = nil
	}
}

// busy reports whether a result is to be expected without the operator's help.
func (v *verifier) busy() bool {
	return slices.ContainsFunc(v.record.Tables, func(t unverifiedTable) bool {
		r := v.retries[t.Name]
		return v.isReady(t.Name) && (r == nil || r.mismatch != nil && r.attempts < decisiveAttempts)
	})
}

// isReady reports whether a table exists and has passed the drift check.
func (v *verifier) isReady(name schema.TableName) bool {
	return v.r.drift.local(name) != nil && !slices.Contains(v.r.drift.record.Unchecked, name)
}

// run advances the comparisons as far as it can without waiting. It returns an error that stops the channel if a table differs.
func (v *verifier) run(ctx context.Context) error {
	for {
		if v.current == nil {
			if err := v.startNext(ctx); err != nil || v.current == nil {
				return err
			}
		}
		c := v.current
		low, _, _ := v.a.position()
		if c.err == nil && v.r.drift.hasReached(low, c.at) {
			if err := v.scanCluster(ctx); err != nil {
				return err
			}
		}
		if c.err == nil && (c.remaining > 0 || !v.r.drift.hasReached(low, c.end)) {
			return nil
		}
		v.cancel()
		if err := v.conclude(ctx, c); err != nil || c.err != nil { // a series of failures must not hold up the channel
			return err
		}
	}
}

// startNext starts the comparison of the first table that is due. It forgets tables that were dropped or renamed.
func (v *verifier) startNext(ctx context.Context) error {
	low, _, _ := v.a.position()
	for _, t := range slices.Clone(v.record.Tables) {
		r := cmp.Or(v.retries[t.Name], new(retry))
		switch {
		case v.r.drift.local(t.Name) == nil && low.Seq > v.r.drift.start: // before, a resumed DDL job may still create the name
			if err := v.forget(ctx, t.Name); err != nil {
				return err
			}
		case v.isReady(t.Name) && !v.r.m.o.Now().Before(r.due):
			v.current = startComparison(ctx, v.r.ch, t.Name, r.mismatch != nil, v.r.m.o.Now())
			return v.a.drain(ctx) // the low-water mark then shows whether the channel is at the snapshot's position
		}
	}
	return nil
}

// conclude acts on a comparison that has ended.
func (v *verifier) conclude(ctx context.Context, c *comparison) error {
	r := cmp.Or(v.retries[c.name], new(retry))
	delete(v.retries, c.name)
	if c.err != nil {
		return v.postpone(ctx, c, &retry{attempts: r.attempts}, c.err.Error())
	}
	db := v.r.ch.Filter.Database(c.name.DB)
	difference := c.source.Compare(c.cluster, c.table.Columns)
	if difference == nil {
		v.r.m.o.Logger.Info("a replicated table equals the source's", "channel", v.r.ch.Name, "db", db, "table", c.name.Name)
		return v.forget(ctx, c.name)
	}
	// The position does not matter for a table that has not changed since before the pause between two attempts.
	unchanged := r.attempts+1 >= decisiveAttempts && r.mismatch != nil && !r.written && c.repeats(r.mismatch)
	if !c.exact && !unchanged {
		reason := "the checksums differ, possibly because of concurrent writes"
		if c.lockErr != nil {
			reason += ", and LOCK TABLES has failed at the source: " + c.lockErr.Error()
		}
		return v.postpone(ctx, c, &retry{attempts: r.attempts, mismatch: c}, reason)
	}
	message := fmt.Sprintf("Table %s.%s differs from the source's after DDL: %s", db, c.name.Name, difference.Text)
	channels, err := Channels(ctx, v.r.m.o.Client)
	if err != nil {
		return err
	}
	merges := func(ch *Channel) bool { return ch.Name != v.r.ch.Name && ch.Filter.HasTable(db, c.name.Name) }
	if c.cluster.Rows > c.source.Rows && slices.ContainsFunc(channels, merges) {
		return v.forget(ctx, c.name, message+"; it cannot be verified, because other channels may write to it")
	}
	if err := v.a.drain(ctx); err != nil {
		return err
	}
	v.record.put(c.name, difference.Text)
	v.record.Stopped = &unverifiedTable{c.name, message}
	return cmp.Or(v.store(ctx), error(&sqlerr.Error{Code: mysql.ErrBinlogUnsafeStatement, Message: message +
		". Correct its rows and START REPLICA to compare again, or first accept the difference with " +
		"SET GLOBAL sql_replica_skip_counter = 1"}))
}

// postpone schedules another attempt, and stores the reason for the channel's warnings.
func (v *verifier) postpone(ctx context.Context, c *comparison, r *retry, reason string) error {
	now := v.r.m.o.Now()
	r.due = now.Add(time.Duration(min(r.attempts, maxRetrySteps)) * (retryStep + now.Sub(c.started)))
	r.attempts++
	v.retries[c.name] = r
	v.r.m.o.Logger.Warn("a replicated table is not verified yet", "channel", v.r.ch.Name, "db", c.name.DB, "table", c.name.Name,
		"reason", reason)
	v.record.put(c.name, reason)
	return v.store(ctx)
}
