package backfill

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/storage/kvclient"
)

// conversion has all that a store needs to convert rows exactly as the job's gateway does.
type conversion struct {
	Job *catalog.Job       `json:"job"`
	Old schema.TableRecord `json:"old"`
	// Zone names the gateway's time zone, also if the job's is SYSTEM. It is empty for a fixed one. Offset is in seconds, at the
	// job's time.
	Zone   string `json:"zone"`
	Offset int    `json:"offset"`
	Strict bool   `json:"strict"`
	// These are the fields of expr.Context.
	Flags                 uint64 `json:"flags"`
	SQLMode               uint64 `json:"sql_mode"`
	DivPrecisionIncrement int    `json:"div_precision_increment"`
	MaxAllowedPacket      uint64 `json:"max_allowed_packet"`
	// MemoryLimit is that of the job in each process; 0 is none.
	MemoryLimit int64 `json:"memory_limit"`
}

// needsSession reports whether only the gateway can convert the job's rows.
func (c *Copier) needsSession() bool {
	return c.rows.assignsNumbers() || c.rows.computesDefaults || c.rows.volatile ||
		c.rows.compared != nil // a store would not return catalog.ErrKeysChange as such
}

func (c *Copier) conversion() *conversion {
	e, job := c.env.Plan.Expr, *c.job
	job.Query, job.Logged = "", nil
	_, offset := time.UnixMicro(job.Settings.Now).In(c.rows.zone).Zone()
	return &conversion{
		Job: &job, Old: schema.TableRecord{Table: c.rows.old.Schema}, Zone: c.rows.zone.String(), Offset: offset, Strict: c.env.Strict,
		Flags: e.Flags, SQLMode: e.SQLMode, DivPrecisionIncrement: e.DivPrecisionIncrement, MaxAllowedPacket: e.MaxAllowedPacket,
		MemoryLimit: c.space.Memory.Limit(),
	}
}

// now returns the job's time in its zone.
func (v *conversion) now() (now time.Time, err error) {
	zone := time.FixedZone("", v.Offset)
	if v.Zone != "" {
		if zone, err = sysvar.ParseZone(v.Zone); err != nil {
			return now, err
		}
	}
	now = time.UnixMicro(v.Job.Settings.Now).In(zone)
	if _, offset := now.Zone(); offset != v.Offset {
		return now, fmt.Errorf("time zone %q differs between the gateway and the store", v.Zone)
	}
	return now, nil
}

// newCopier returns a Copier without a session, which must not change the job.
func (v *conversion) newCopier(ctx context.Context, client *kvclient.Client, space dml.SortSpace) (*Copier, error) {
	if v.Job == nil || v.Job.Table == nil || v.Old.Table == nil {
		return nil, errors.New("a backfill needs a job and its tables")
	}
	now, err := v.now()
	if err != nil {
		return nil, err
	}
	vars := fixedClock(now)
	e := &expr.Context{
		Flags: v.Flags, SQLMode: v.SQLMode, Location: now.Location(), DivPrecisionIncrement: v.DivPrecisionIncrement,
		MaxAllowedPacket: v.MaxAllowedPacket, Warnings: new(expr.Warnings), Now: vars.Now, Err: ctx.Err,
	}
	env := &dml.Env{Plan: &bind.Context{Vars: vars, Expr: e}, Txn: client.BeginAt(v.Job.AsOf), Strict: v.Strict}
	c, err := NewCopier(env, client, v.Old.Table, v.Job, space)
	if err != nil {
		return nil, err
	}
	if c.needsSession() {
		return nil, errors.New("the job's rows can only be converted in a session")
	}
	c.Yield = context.Cause
	return c, nil
}

// fixedClock implements scalar.Vars with a time and no variables.
type fixedClock time.Time

func (fixedClock) SysVar(string, bool) (string, bool)                { return "", false }
func (fixedClock) UserVar(string) (d datum.Datum, _ *tipb.FieldType) { return d, nil }
func (fixedClock) Info(string) (d datum.Datum, ok bool)              { return d, false }
func (c fixedClock) Now() time.Time                                  { return time.Time(c) }
