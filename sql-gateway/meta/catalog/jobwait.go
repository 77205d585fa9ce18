package catalog

import (
	"context"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// excludeIdle is exclude for DDL statements. One that finds a job on a table waits for its end first, for as long as WithLockWait allows.
func (c *Catalog) excludeIdle(ctx context.Context, ids ...int64) (*exclusive, error) {
	bounded := ctx
	if wait, ok := ctx.Value(lockWaitKey{}).(lockWait); ok {
		var cancel context.CancelFunc
		bounded, cancel = context.WithTimeout(ctx, wait.max)
		defer cancel()
	}
	for {
		if err := c.awaitJobs(bounded, ids); err != nil {
			return nil, err
		}
		if err := c.awaitTableLocks(bounded, ids); err != nil {
			return nil, err
		}
		held, err := c.exclude(ctx, ids...)
		if err != nil || c.jobOn(ids) == 0 && !c.lockedAgain(ctx, ids) {
			return held, err
		}
		held.release(ctx)
	}
}

// jobOn is the job of one of the tables, 0 if none has any.
func (c *Catalog) jobOn(ids []int64) int64 {
	s := c.Current()
	for _, id := range ids {
		if t := s.ByID(id); t != nil && t.JobID != 0 {
			return t.JobID
		}
	}
	return 0
}

// jobPoll is how often the schema is looked at while a statement waits for a job.
const jobPoll = 20 * time.Millisecond

func (c *Catalog) awaitJobs(ctx context.Context, ids []int64) error {
	for {
		id := c.jobOn(ids)
		if id == 0 {
			return nil
		}
		if err := pause(ctx, jobPoll); err != nil {
			if isLockTimeout(err) {
				return errJobInTheWay(id)
			}
			return err
		}
	}
}

func errJobInTheWay(id int64) error {
	e := mysql.NewErr(mysql.ErrLockWaitTimeout)
	e.Message += " (the table is changed by DDL job " + strconv.FormatInt(id, 10) + ")"
	return e
}
